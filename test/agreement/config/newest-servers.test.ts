/** What the newest installed Redis and Valkey show in CONFIG GET * starts Tessera as a configuration file. */
import { expect, onTestFinished, test } from 'vitest';
import { findOption } from '../../../src/config/options.ts';
import { newestOf } from '../../support/redis-binary.ts';
import { asMap } from '../../support/resp-reply.ts';
import { connect, startProgram } from '../../support/start-server.ts';
import { loadText } from '../../unit/config/support.ts';

test.each([newestOf('redis'), newestOf('valkey')].filter((each) => each !== undefined))(
  '$name',
  async ({ command }) => {
    const server = await startProgram(command);
    onTestFinished(() => server.kill());
    const client = await connect(server);
    const values = [...asMap(await client.call('CONFIG', 'GET', '*'))] as [string, string][];
    client.close();
    expect(values.length).toBeGreaterThan(150);
    expect(values.map(([name]) => name).filter((name) => findOption(name) === undefined)).toEqual([]);
    const lines = values.filter(([, value]) => value !== '').map(([name, value]) => `${name} ${JSON.stringify(value)}`);
    expect(loadText(lines.join('\n')).config.values.port).toBe(server.address.port);
  },
);
