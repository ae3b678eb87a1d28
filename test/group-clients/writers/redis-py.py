"""Writes with redis-py. writers.ts describes the arguments and the output."""
import itertools
import sys
import time

from redis import Redis, RedisError, Sentinel

mode, ports, key = sys.argv[1:]
addresses = [('127.0.0.1', int(port)) for port in ports.split(',')]
client = Redis(*addresses[0]) if mode == 'address' else Sentinel(addresses).master_for('mymaster')
for i in itertools.count():
    try:
        client.rpush(key, i)
        print('ok', i, flush=True)
    except RedisError as error:
        print('error', error, flush=True)
    time.sleep(0.025)
