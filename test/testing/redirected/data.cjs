/** The option `data`. These tests pass on ioredis-mock too (redirect.test.ts). */
const at = { host: '127.0.0.1', port: Number(process.env.APPLICATION_PORT) };

module.exports = function defineTests(Redis) {
  const application = new Redis(at);
  let redis;

  beforeEach(async () => {
    await application.ping();
    redis = new Redis({
      ...at,
      keyPrefix: 'shop:',
      data: {
        text: 'open', number: 5, bytes: Buffer.from([0, 255]), hash: { name: 'lamp' }, list: ['a', 'b'], set: new Set(['x']),
        ranks: new Map([['joe', { score: 2, value: 'joe' }], ['ann', { score: 1.5, value: 'ann' }]]),
        stream: [['1-0', ['article', 'lamp']], ['2-0', ['article', 'chair']]],
      },
    });
  });

  test.each([1, 2])('data of every type is there under the prefix, whatever the last test did (%i)', async () => {
    expect(await application.get('shop:text')).toBe('open');
    expect(await redis.incr('number')).toBe(6);
    expect([...await redis.getBuffer('bytes')]).toEqual([0, 255]);
    expect(await redis.hgetall('hash')).toEqual({ name: 'lamp' });
    expect(await redis.lrange('list', 0, -1)).toEqual(['a', 'b']);
    expect(await redis.smembers('set')).toEqual(['x']);
    expect(await redis.zmscore('ranks', 'ann', 'joe', 'kim')).toEqual(['1.5', '2', null]);
    expect(await redis.xrange('stream', '-', '+')).toEqual([['1-0', ['article', 'lamp']], ['2-0', ['article', 'chair']]]);
    await Promise.all([redis.set('text', 'closed'), redis.hset('hash', 'price', 3), redis.sadd('set', 'y'), redis.zadd('ranks', 0, 'kim')]);
  });

  test('data goes to the database of its client, even a lazy one', async () => {
    void new Redis({ ...at, db: 2, lazyConnect: true, data: { lazy: 'yes' } });
    expect([await application.get('lazy'), await new Redis({ ...at, db: 2 }).get('lazy')]).toEqual([null, 'yes']);
  });

  test('long and empty collections', async () => {
    redis = new Redis({ ...at, keyPrefix: 'shop:', data: { long: Array.from({ length: 200_000 }, String), list: [], hash: {} } });
    expect([await redis.llen('long'), await redis.llen('list'), await redis.hlen('hash')]).toEqual([200_000, 0, 0]);
  });

  test('a cluster takes data among the options for its nodes', async () => {
    const cluster = new Redis.Cluster([at], { redisOptions: { ...at, data: { a: '1', b: ['x'] } } });
    expect([await cluster.incr('a'), await cluster.llen('b')]).toEqual([2, 1]);
  });
};
