"""Appends numbers to lists with redis-py's cluster client until its input ends, and prints each call."""
import json
import select
import sys
import time

from redis.cluster import ClusterNode, RedisCluster

client = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", int(port)) for port in sys.argv[2:]])
number = 0
while not select.select([sys.stdin], [], [], 0.01)[0]:
    number += 1
    start = time.time() * 1000
    try:
        client.rpush(f"redis-py:{number % int(sys.argv[1])}", number)
        error = None
    except Exception as failure:
        error = repr(failure)
    print(json.dumps({"number": number, "start": start, "end": time.time() * 1000, "error": error}), flush=True)
