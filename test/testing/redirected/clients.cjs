/**
 * Tests of an application that names a server of its own, at APPLICATION_PORT, which no client may reach. They run in vitest and in jest
 * (redirect.test.ts), and close no client. `mailer` is a package with its own copy of ioredis.
 */
const { once } = require('node:events');
const { connect } = require('node:net');
const mailer = require('mailer');
const { sharedServer, startServer } = require('tessera-testing');

const port = Number(process.env.APPLICATION_PORT);
const at = { host: '127.0.0.1', port };

class OwnConnector {
  check() { return true; }
  async connect() { return connect(at); }
  disconnect() {}
}

module.exports = function defineTests(Redis) {
  const ways = {
    'a host and a port': () => new Redis(port, at.host),
    'a URL with a login': () => new Redis(`redis://joe:secret@127.0.0.1:${port}`),
    'a URL with TLS': () => new Redis(`rediss://:secret@127.0.0.1:${port}`),
    'a unix socket': () => new Redis(process.env.APPLICATION_SOCKET),
    'Sentinels': () => new Redis({ sentinels: [at], name: 'shop' }),
    'a connector of its own': () => new Redis({ ...at, Connector: OwnConnector }),
    'lazyConnect': () => new Redis({ ...at, lazyConnect: true }),
    'createClient()': () => Redis.createClient(at),
    'duplicate()': () => new Redis(at).duplicate().duplicate({ port }),
    'a subclass': () => new (class extends Redis {})(at),
    'a deep import': () => new (require('ioredis/built/Redis').default)(at),
    'a package': () => mailer.connect(at),
  };
  test.each(Object.keys(ways))('a client with %s uses the server of the file', async (way) => {
    await ways[way]().set('way', way);
    expect(await (await sharedServer()).command('GET', 'way')).toBe(way);
  });

  const clusterWays = {
    'a login': () => new Redis.Cluster([at], { redisOptions: { username: 'joe', password: 'secret', tls: {} } }),
    'URLs': () => new Redis.Cluster([`redis://127.0.0.1:${port}`], { slotsRefreshInterval: 100 }),
    'natMap': () => new Redis.Cluster([at], { natMap: () => at }),
    'duplicate()': () => new Redis.Cluster([at]).duplicate([at]),
    'a package': () => mailer.connectCluster([at]),
  };
  test.each(Object.keys(clusterWays))('a cluster with %s uses the cluster of the file', async (way) => {
    await clusterWays[way]().set('way', way);
    expect(await (await sharedServer('cluster')).command('GET', 'way')).toBe(way);
  });

  test('monitors, subscribers and blocked clients are served, and stay open', async () => {
    const redis = new Redis({ ...at, password: 'secret' });
    const [monitor, subscriber, worker] = [await redis.monitor(), redis.duplicate(), redis.duplicate()];
    await subscriber.subscribe('news');
    const [seen, heard, job] = [once(monitor, 'monitor'), once(subscriber, 'message'), worker.blpop('jobs', 0)];
    await redis.multi().publish('news', 'open').rpush('jobs', 'first').exec();
    await seen;
    expect([await heard, await job]).toEqual([['news', 'open'], ['jobs', 'first']]);
    expect(redis.options).toMatchObject({ port, password: 'secret' });
    void worker.blpop('jobs', 0);
  });

  test('a client of a server that the test has started connects to that one', async () => {
    const server = await startServer({ requirepass: 'secret' });
    const redis = new Redis(server.url, { data: { own: 'yes' } });
    expect(await redis.duplicate().multi().get('own').get('way').exec()).toEqual([[null, 'yes'], [null, null]]);
    expect(await (await sharedServer()).command('GET', 'own')).toBe(null);
    const failed = once(redis, 'close');
    redis.disconnect();
    await failed;
  });
};
