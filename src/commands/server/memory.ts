/** MEMORY: what keys and the server take. Memory is that of the shards' arenas unless a field says otherwise. */
import type { DoorCall } from '../call/door-call.ts';
import { memoryPrefixes } from './memory-prefixes.ts';
import { replyMemoryStats } from './memory-stats.ts';
import { memoryUsage } from './memory-usage.ts';
import { containerRow, doorRow, helpRow } from './family.ts';

const couldBeSlow = 'Depends on how much memory is allocated, could be slow';

export const memory = containerRow('memory', {
  since: '4.0.0', summary: 'Holds the commands about memory.', syntax: 'MEMORY', complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('doctor', {
      arity: 2, flags: [],
      since: '4.0.0', summary: 'Reports on the use of memory in words.', syntax: 'MEMORY DOCTOR',
      tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      execute: ({ server, reply }) => reply.verbatim('txt', server.observer.memoryReport()),
    }),
    helpRow('MEMORY', '4.0.0', [
      'DOCTOR',
      '    Return memory problems reports.',
      'MALLOC-STATS',
      '    Return internal statistics report from the memory allocator.',
      'PURGE',
      '    Attempt to purge dirty pages for reclamation by the allocator.',
      'STATS',
      '    Return information about the memory usage of the server.',
      'USAGE <key> [SAMPLES <count>]',
      '    Return memory in bytes used by <key> and its value. Nested values are',
      '    sampled up to <count> times (default: 5, 0 means sample all).',
    ]),
    doorRow('malloc-stats', {
      arity: 2, flags: [],
      since: '4.0.0', summary: 'Shows what the allocator holds.', syntax: 'MEMORY MALLOC-STATS', complexity: couldBeSlow,
      tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      execute: replyAllocators,
    }),
    memoryPrefixes,
    doorRow('purge', {
      arity: 2, flags: [],
      since: '4.0.0', summary: 'Asks the allocator to give memory back.', syntax: 'MEMORY PURGE', complexity: couldBeSlow,
      tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
      execute: purge,
    }),
    doorRow('stats', {
      arity: 2, flags: [],
      since: '4.0.0', summary: 'Shows figures of memory.', syntax: 'MEMORY STATS',
      tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
      execute: replyMemoryStats,
    }),
    memoryUsage,
  ],
});

function purge({ server, reply, mayTakeTime }: DoorCall): Promise<void> | void {
  const given = server.threads.giveBack();
  return mayTakeTime ? given.then(() => reply.ok()) : reply.ok();
}

function replyAllocators({ server, reply }: DoorCall): void {
  const lines = server.pool.keyspaces.map(({ shard, arena }) => {
    const purposes = Object.entries(arena.usedByPurpose()).map(([purpose, bytes]) => `${purpose} ${bytes}`).join(', ');
    return `shard ${shard}: ${arena.usedBytes} bytes in use (${purposes}), ${arena.reservedBytes} bytes of pages, ${arena.residentBytes} with free ones, at most ${arena.maxBytes}`;
  });
  reply.verbatim('txt', lines.map((line) => `${line}\n`).join(''));
}
