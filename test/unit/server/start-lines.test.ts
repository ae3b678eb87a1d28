import { expect, test } from 'vitest';
import { listeningLine, pageLine, setupLines } from '../../../src/server/start-lines.ts';
import { listenPlan, type PlannedPort } from '../../../src/socket/listen-plan.ts';

test('no more cores are promised than the host has', () => {
  expect(setupLines({ dir: '/d', 'io-threads': 16, shards: 3 }, 4)).toContain(
    'Cores: of 4 available, up to 4 for clients (io-threads 16) and up to 3 for long commands (shards 3)',
  );
});

test('each kind of socket is named', () => {
  expect(listeningLine(listenPlan({ bind: ['-::1'], port: 1, 'tls-port': 2, unixsocket: '/s' }))).toBe(
    'Listening on [::1]:1, [::1]:2 (TLS), unix:/s',
  );
});

test.each([
  [['*', '-::*'], false, 'http://127.0.0.1:80/ (bound to 0.0.0.0:80, [::]:80)'],
  [['::1'], true, 'https://[::1]:80/'],
  [[], false, 'off (set http-port)'],
])("the page's URL with bind %j", (bind, isTls, text) => {
  const ports = listenPlan({ bind, port: 80, 'tls-port': 0, unixsocket: '' }) as PlannedPort[];
  expect(pageLine(ports, isTls)).toBe(`Live page: ${text}`);
});
