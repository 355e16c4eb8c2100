"""An RQ job. Run as a program, this is its producer: see job-queue.ts."""
import os
import sys

from redis import Redis
from rq import Queue


def record(number):
    with open("completed", "a") as file:
        file.write(f"{number}\n")


if __name__ == "__main__":
    queue = Queue(connection=Redis.from_url(os.environ["REDIS_URL"]))
    for line in sys.stdin:
        for number in line.split():
            try:
                queue.enqueue("rq_jobs.record", number)
                print("enqueued", number, flush=True)
            except Exception as error:
                print("error", repr(error), flush=True)
        print("ready", flush=True)
