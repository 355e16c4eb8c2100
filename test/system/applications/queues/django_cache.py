"""Django's cache, used like a producer of job-queue.ts. A job is a round of calls with several keys."""
import os
import sys

from django.conf import settings

# A database of its own, because clear() flushes it.
settings.configure(CACHES={"default": {
    "BACKEND": "django_redis.cache.RedisCache", "LOCATION": os.environ["REDIS_URL"] + "/1"}})

from django.core.cache import cache


def use(number):
    values = {f"page:{number}:{i}": i for i in range(8)}
    keys = list(values)
    cache.set_many(values)
    assert cache.get_many(keys) == values
    assert cache.incr(keys[1]) == 2
    assert cache.delete_many(keys[:4]) == 4
    if number % 5 == 0:
        cache.clear()
    else:
        assert cache.delete_pattern("page:*") == 4
    assert cache.get_many(keys) == {}
    with open("completed", "a") as file:
        file.write(f"{number}\n")


for line in sys.stdin:
    for number in line.split():
        try:
            use(int(number))
            print("enqueued", number, flush=True)
        except Exception as error:
            print("error", repr(error), flush=True)
    print("ready", flush=True)
