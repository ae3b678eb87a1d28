import { expect, test } from 'vitest';
import { serverStatusOf } from '../../../src/cli/status/server-status.ts';

test.each([
  [0.89, []],
  [0.95, ['memory is nearly full']],
])('at a fullness of %d status is well, and warns of %j', (fullness, warnings) => {
  const info = `role:master\r\nloading:0\r\nmaxmemory_policy:noeviction\r\nmaxmemory_fullness:${fullness}\r\n`;
  expect(serverStatusOf('', info)).toMatchObject({ isWell: true, warnings });
});
