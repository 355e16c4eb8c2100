/** A BullMQ worker, or with the argument `produce` its producer: see job-queue.ts. */
import { appendFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { Queue, Worker } from 'bullmq';

const connection = { url: process.env['REDIS_URL'] ?? '' };

if (process.argv[2] === 'produce') {
  const queue = new Queue('jobs', { connection });
  for await (const line of createInterface({ input: process.stdin })) {
    for (const number of line.split(' ')) {
      await queue.add('record', { number }).then(
        () => console.log(`enqueued ${number}`),
        (error) => console.log(`error ${error}`),
      );
    }
    console.log('ready');
  }
  await queue.close();
} else {
  new Worker('jobs', (job) => appendFile('completed', `${job.data.number}\n`), { connection });
}
