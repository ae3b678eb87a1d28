/**
 * Writes the section `throttling` of INFO, which only this server has: how often connections and commands came faster than
 * allowed, and their sources, the worst first.
 */
import { Figure } from '../../channel/door-figures.ts';
import type { ObservedTasks } from './info-source.ts';
import type { Field, InfoContext } from './section.ts';

const shownCount = 10;

export function throttlingTask({ source }: Pick<InfoContext, 'source'>): 'throttled' | undefined {
  const { door: { throttle }, doors } = source;
  return doors.figures.sum(Figure.throttledCount) + throttle.connectionCount === 0 ? undefined : 'throttled';
}

export function throttlingFields({ source: { door: { throttle }, doors } }: InfoContext, parts: ReturnType<ObservedTasks['throttled']>): readonly Field[] {
  const commandCount = doors.figures.sum(Figure.throttledCount);
  const worst = Array.from(Map.groupBy(parts, ({ kind, name }) => `${kind}=${name}`), ([party, ofDoors]) => ({
    party, connections: ofDoors.reduce((sum, part) => sum + part.connectionCount, 0), commands: ofDoors.reduce((sum, part) => sum + part.commandCount, 0),
  })).toSorted((a, b) => b.connections + b.commands - a.connections - a.commands).slice(0, shownCount);
  return [
    ['throttled_connections', throttle.connectionCount],
    ['throttled_commands', commandCount],
    ...worst.map(({ party, connections, commands }, index): Field => [`throttled${index}`, `connections=${connections},commands=${commands},${party}`]),
  ];
}
