"""A Celery task. Run as a program, this is its producer: see job-queue.ts."""
import os
import sys

from celery import Celery, exceptions

app = Celery("celery_jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task
def record(number):
    with open("completed", "a") as file:
        file.write(f"{number}\n")
    return number


def await_result(result, subscriber):
    try:
        return result.get(timeout=30)
    except exceptions.TimeoutError:
        if subscriber is not app.backend.result_consumer._pubsub and result.successful():
            raise RuntimeError("missed a stored result while reconnecting")
        raise


if __name__ == "__main__":
    for line in sys.stdin:
        try:
            subscriber = app.backend.result_consumer._pubsub
            results = {}
            for number in line.split():
                results[number] = record.delay(number)
                print("enqueued", number, flush=True)
            for number, result in results.items():
                assert await_result(result, subscriber) == number
        except Exception as error:
            print("error", repr(error), flush=True)
        print("ready", flush=True)
