import { expect, test } from 'vitest';
import { identityGreetings } from '../../../src/forward/identity.ts';

const peer = { host: 'host', port: 1, address: 'host:1', isUp: true };
const infoOf = (id: string): Buffer => Buffer.from(`$22\r\n# Server\r\nrun_id:${id}\r\n\r\n`);

test("a group's primary is known by its run id, and not asked where the group's key shows who it is", () => {
  const [greeting] = identityGreetings({ ...peer, runId: 'abc' });
  expect(['abc', 'abd'].map((id) => greeting!.isMeant!(infoOf(id)))).toEqual([true, false]);
  expect(identityGreetings(peer)).toEqual([]);
});
