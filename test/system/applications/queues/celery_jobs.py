"""A Celery task. Run as a program, this is its producer: see job-queue.ts."""
import os
import sys

from celery import Celery

app = Celery("celery_jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task
def record(number):
    with open("completed", "a") as file:
        file.write(f"{number}\n")
    return number


if __name__ == "__main__":
    for line in sys.stdin:
        try:
            results = {}
            for number in line.split():
                results[number] = record.delay(number)
                print("enqueued", number, flush=True)
            for number, result in results.items():
                assert result.get(timeout=30) == number
        except Exception as error:
            print("error", repr(error), flush=True)
        print("ready", flush=True)
