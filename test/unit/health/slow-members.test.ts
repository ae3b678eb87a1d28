import { expect, test } from 'vitest';
import { findLag, healthOf } from '../../../src/health/health.ts';

function infoWith(replica: string, witness = ''): string {
  return [
    'group_state:following',
    'group_myself:b',
    'group_primary:a',
    'member0:address=a,role=primary,reachable=1,in_sync=1',
    `member1:address=b,role=replica,reachable=1,lag_bytes=0,${replica}`,
    `member2:address=c,role=witness,reachable=1,in_sync=0${witness}`,
  ].join('\r\n');
}

const summariesOf = (info: string): string[] => healthOf({ info }).problems.map(({ summary }) => summary);

test('slow links and disks are named, and fail no health check', () => {
  const info = infoWith('in_sync=1,slow_link_ms=400', ',slow_disk_ms=600');
  expect(summariesOf(info)).toEqual([
    'the link to the replica b is slow: an answer takes 400 ms',
    'the disk of the witness c is slow: a sync takes 600 ms',
  ]);
  expect([healthOf({ info }).isWell, findLag({ info })]).toEqual([true, undefined]);
});

test('a replica that is out of sync is said to be so because of its link, unless it is meant to be far away', () => {
  expect(healthOf({ info: infoWith('in_sync=0,slow_link_ms=400') }).problems).toMatchObject([
    { code: 'slow-link', detail: expect.stringContaining('Writes go on without it') },
    { code: 'member-not-in-sync' },
  ]);
  expect(summariesOf(infoWith('eligible=0,in_sync=0,slow_link_ms=400'))).toEqual([]);
});
