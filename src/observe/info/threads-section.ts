/** Writes the section `threads` of INFO, where Redis tells how each of its threads serves clients. The main thread is the first of them. */
import { Counter } from '../../channel/shard-stats.ts';
import type { Field, InfoContext } from './section.ts';

export function threadFields({ source: { doors, door, stats } }: InfoContext): readonly Field[] {
  const counts = doors.links.map(({ connectionCount }) => connectionCount);
  const ownCount = Math.max(0, counts.reduce((left, count) => left - count, door.sessions.count));
  return [stats, ...doors.stats].map((one, i): Field =>
    [`io_thread_${i}`, `clients=${i === 0 ? ownCount : counts[i - 1]},reads=${one.get(Counter.socketReads)},writes=${one.get(Counter.socketWrites)}`]);
}
