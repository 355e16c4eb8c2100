import t from 'tap';
import { compiledUrl } from '../../checkout.ts';
import { isWritten } from '../../support/written.ts';
import { reportCalls } from '../call-reports.ts';
import type { Delay } from '../machine/sim-options.ts';
import type { Words } from '../sim-client.ts';
import { type Call, CallRecorder, walk } from '../walk.ts';

const recorder = new CallRecorder();
reportCalls(recorder);
// Only compiled modules report, and only if they are loaded from here on.
const { SimCluster } = await import(compiledUrl('test/sim/sim-cluster.ts'));
const { Simulation } = await import(compiledUrl('test/sim/machine/sim-world.ts'));

/** No randomness in a walk. */
const STEADY: Delay = { minimum: 0.2, mean: 0, spikeChance: 0, spike: 0 };
/** Milliseconds until a node has finished with the last command. */
const PAUSE = 1000;
/** Milliseconds in which all periodic work happens. */
const IDLE_TIME = 20_000;
const SET: Words = ['SET', 'key', 'value'];
const GET: Words = ['GET', 'key'];

const simulation = new Simulation({
  seed: 1,
  network: { latency: STEADY, splitChance: 0 },
  disk: { sync: STEADY },
});
const cluster = new SimCluster(simulation, 1);
cluster.form();
const client = cluster.client();

function ask(...commands: Words[]): void {
  let answers = 0;
  for (const words of commands) client.send(words, () => answers++);
  cluster.until('all is answered', () => answers === commands.length);
}

function checkpoint(): void {
  ask(['BGSAVE']);
  const snapshots = cluster.node(0).server?.node.replica?.snapshots;
  cluster.until('the checkpoint is there', () => snapshots?.checkpoints.isBusy === false);
}

function rest(milliseconds: number): void {
  simulation.run(simulation.now + milliseconds);
}

/** Records the last of several runs: the first ones may have something to set up. */
function record(prepare: () => void, act: () => void): Call[] {
  let calls: Call[] = [];
  for (let i = 0; i < 3; i++) {
    prepare();
    rest(PAUSE);
    calls = recorder.record(act);
  }
  return calls;
}

const nothing = (): void => {};
const WALKS: Readonly<Record<string, readonly [title: string, calls: Call[]]>> = {
  set: ['SET key value', record(nothing, () => ask(SET))],
  get: ['GET key', record(nothing, () => ask(GET))],
  exec: [
    'EXEC of SET and GET',
    record(
      () => ask(['MULTI'], SET, GET),
      () => ask(['EXEC']),
    ),
  ],
  checkpoint: ['A checkpoint', record(() => ask(SET), checkpoint)],
};
rest(PAUSE);
const idle = recorder.record(() => rest(IDLE_TIME));

for (const [name, [title, calls]] of Object.entries(WALKS)) {
  t.test(`${title} runs through the files that its walk names`, (t) => {
    isWritten(t, `test/sim/walks/${name}.txt`, `${walk(title, calls, idle)}\n`);
    t.end();
  });
}
