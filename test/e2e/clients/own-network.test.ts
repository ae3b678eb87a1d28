/**
 * Runs the tests that listen on wildcards and on other addresses than the loopback ones (test/own-network). They have a network of their own,
 * which nobody else reaches.
 */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { outsideAddress } from '../../own-network/outside-address.ts';

const root = new URL('../../..', import.meta.url).pathname;
const timeoutMs = 600_000;
const setUp = `ip link set lo up && ip addr add ${outsideAddress}/32 dev lo`;

/** Executes shell commands in a new network. */
function inOwnNetwork(commands: string, env = process.env): ReturnType<typeof spawnSync> {
  const words = ['--user', '--map-root-user', '--net', 'sh', '-c', `${setUp} && ${commands}`];
  return spawnSync('unshare', words, { cwd: root, encoding: 'utf8', timeout: timeoutMs, env });
}

test.runIf(inOwnNetwork('true').status === 0)('the tests with a network of their own pass', { timeout: timeoutMs }, () => {
  const { stdout, stderr } = inOwnNetwork(
    'exec node node_modules/vitest/vitest.mjs run --config test/vitest.config.ts test/own-network', { ...process.env, OWN_NETWORK: 'yes', NO_COLOR: '1' },
  );
  expect(`${stdout}${stderr}`).toMatch(/Test Files +3 passed \(3\)/);
});
