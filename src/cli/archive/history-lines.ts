/** Writes the history of a key for people, with the command that brings the key back. */
import { mainLine } from '../../archive/objects.ts';
import { nameText, patternText } from '../../base/name-text.ts';
import { plural } from '../amounts.ts';
import { exactPattern } from '../key-arguments.ts';
import { tableLines } from '../table.ts';
import type { HistoryQuestion, Place } from './requests.ts';
import { type DatedChange, type History, isRemoval } from './history.ts';

const columns = ['time', 'change', 'command', 'moment before'].map((title) => ({ title }));

export function historyLines(place: Place, { key, db }: HistoryQuestion, { spans, changes, omittedCount, otherDatabases }: History): string[] {
  const rows = changes.map(({ time, kind, command, count, before }) => [time, kind, count === 1 ? command : `${command} × ${count}`, before]);
  const undone = new Set([changes.findLast(isRemoval), changes.at(-1)].filter((change) => change !== undefined));
  // Flushes and swaps are listed for any name, whether or not the database had such a key.
  const isNamed = changes.some(({ kind }) => kind !== 'flushed' && kind !== 'swapped');
  const others = otherDatabases.join(', ');
  const hint = isNamed ? `Database ${others} has had such a key too (--db). A restore covers all.`
    : `Database ${others} has had such a key. For its changes and their restore, add --db ${otherDatabases[0]}.`;
  const doubt = `No command of that time names the key in database ${db}, so it may not have existed there.`;
  return [
    `${nameText(key)} in database ${db}`,
    ...spans.map(({ line, from, to }) => `  read from ${from} to ${to}${line === mainLine ? '' : ` in replica set ${line}`}`),
    '',
    ...(rows.length === 0 ? ['It has not changed in that time, or no key has that name.']
      : tableLines(columns, rows, Infinity, (_, text) => text)),
    ...(omittedCount === 0 ? [] : [`  and ${plural(omittedCount, 'earlier line')}, which a higher --limit shows`]),
    ...(isNamed || rows.length === 0 ? [] : ['', doubt]),
    ...[...undone].flatMap((change) => ['', `As it was before the ${change.command} of ${change.time}:`, `  ${restoreCommand(place, key, change)}`]),
    ...(otherDatabases.length === 0 ? [] : ['', hint]),
  ];
}

export function restoreCommand({ url, endpoint, region, keyFile, usesInstanceMetadata }: Place, key: string, { before }: DatedChange): string {
  const options = {
    'archive-endpoint': endpoint, 'archive-region': region, 'archive-key-file': keyFile,
    'archive-instance-metadata': usesInstanceMetadata ? 'yes' : '',
  };
  const given = Object.entries(options).flatMap(([name, value]) => (value === '' ? [] : [`--${name}`, value]));
  const pattern = patternText(exactPattern(key));
  return ['tessera', 'restore', url, ...given, '--at', before, '--match', pattern, '--replace', '--into', 'HOST:PORT'].map(shellWord).join(' ');
}

function shellWord(word: string): string {
  return /^[\w.:/@-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
