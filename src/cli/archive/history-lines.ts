/** Writes the history of a key for people, with the command that brings the key back. */
import { mainLine } from '../../archive/objects.ts';
import { nameText, patternText } from '../../base/name-text.ts';
import { plural } from '../amounts.ts';
import { exactPattern } from '../key-arguments.ts';
import { tableLines } from '../table.ts';
import type { HistoryQuestion, Place } from './archive-arguments.ts';
import { type DatedChange, type History, isRemoval } from './history.ts';

const columns = ['time', 'change', 'command', 'moment before'].map((title) => ({ title }));

export function historyLines(place: Place, { key, db }: HistoryQuestion, { spans, changes, omittedCount, otherDatabases }: History): string[] {
  const rows = changes.map(({ time, kind, command, count, before }) => [time, kind, count === 1 ? command : `${command} × ${count}`, before]);
  const undone = new Set([changes.findLast(isRemoval), changes.at(-1)].filter((change) => change !== undefined));
  return [
    `${nameText(key)} in database ${db}`,
    ...spans.map(({ line, from, to }) => `  read from ${from} to ${to}${line === mainLine ? '' : ` in shard ${line}`}`),
    '',
    ...(rows.length === 0 ? ['It has not changed in that time, or no key has that name.']
      : tableLines(columns, rows, Infinity, (_, text) => text)),
    ...(omittedCount === 0 ? [] : [`  and ${plural(omittedCount, 'earlier line')}, which a higher --limit shows`]),
    ...(otherDatabases.length === 0 ? [] : ['', `Database ${otherDatabases.join(', ')} has had such a key too (--db). A restore covers all.`]),
    ...[...undone].flatMap((change) => ['', `As it was before the ${change.command} of ${change.time}:`, `  ${restoreCommand(place, key, change)}`]),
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
