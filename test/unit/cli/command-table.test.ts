/** What all commands have in common: help, errors, redis-cli's options, and completion. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { commands } from '../../../src/cli/commands.ts';
import { coreTypeNames } from '../../../src/cli/data/requests.ts';
import { listArguments } from '../../../src/cli/line/command.ts';
import { complete, scripts } from '../../../src/cli/line/completion.ts';
import { asksForHelp, findCommand } from '../../../src/cli/line/parse.ts';
import { ValueType } from '../../../src/keyspace/entry.ts';
import { requestOf, runLine } from '../../support/command-line.ts';

test.each(commands)('the row of $name is consistent, and its help has every option', async (command) => {
  const all = listArguments(command.arguments);
  const shorts = all.flatMap(({ short }) => short ?? []);
  const named = all.flatMap(({ needs = [], excludes = [], replacedBy = [] }) => [needs, excludes, replacedBy].flat());
  expect(shorts).toEqual([...new Set(shorts)]);
  expect(named.filter((name) => !(name in command.arguments))).toEqual([]);
  const { code, output } = await runLine(`${command.name} -h`);
  expect(code).toBe(0);
  for (const { name } of listArguments(command.arguments, 'option')) expect(output).toContain(` --${name}`);
  expect(output).not.toMatch(/.{101}/);
});

test.each([
  ['--help', '[/path'],
  ['help', '[/path'],
  ['help me', '[/path'],
  ['help keys', 'keys SERVER'],
  ['help group add', 'group add SERVER MEMBER'],
  ['--help me', '[/path'],
  ['-h', '[/path'],
  ['-h status', '[/path'],
  ['cluster help', 'cluster create'],
  ['group -h', 'group create'],
  ['archive --help', 'archive list'],
  ['restore help', 'restore ARCHIVE'],
  ['keys :1 -h --delete', 'keys SERVER'],
  ['-h me please', '[/path'],
  ['group -h status', 'group create'],
  ['group create -h -p 7000', 'group create'],
  ['compare :1 -h 127.0.0.1', 'compare'],
  ['status -h 127.0.0.1:1', 'status'],
  ['status :1 -h me', 'status'],
  ['group status --dir d -h me', 'group status'],
  ['restore file:///a --output f -h me', 'restore'],
  ['group add --wrong --help', 'group add SERVER MEMBER'],
])('%s prints help', async (line, usage) => {
  expect(await runLine(line)).toEqual({
    code: 0,
    errors: '',
    output: expect.stringContaining(`Usage: tessera ${usage}`),
  });
});

test.each([
  ['cluster', 'what to do is missing'],
  ['group rebalance :1', "there is no 'rebalance'"],
  ['cluster statsu', "did you mean 'status'?"],
  ['keys :1 --macth a', `unknown option '--macth'; did you mean '--match'?\n"tessera keys --help" tells how.`],
  ['keys :1 --match --delete', '--match needs a value'],
  ['keys :1 --match a --delete=no', '--delete takes no value'],
  ['keys :1 --constructor', 'unknown option'],
  ['status -h -p 1', '-h needs a value'],
  ['status -h 127.0.0.1:1 -p 1', '-h takes a host name'],
  ['status -h ', '-h takes a host name'],
  ['status -h 127.0.0.1 --jsno', 'unknown option'],
  ['archive list file:///a --db 1', "unknown option '--db'"],
  ['status 127.0.0.1 -p 1', 'since --port stands for SERVER'],
  ['group status --dir d -p 1', '--dir and --port exclude each other'],
  ['restore file:///a --output f -p 1', '--output and --port exclude each other'],
  ['-h 127.0.0.1 -p 1', '-h needs a command'],
])('%s is refused', async (line, reason) => {
  expect(await runLine(line)).toEqual({ code: 2, output: '', errors: expect.stringContaining(reason) });
});

test('a word that is no command is a configuration file, unless it looks mistyped', async () => {
  expect(await runLine('production --dir status')).toEqual({ code: undefined, output: '', errors: '' });
  expect(await runLine('statsu')).toMatchObject({ code: 1, errors: expect.stringContaining("did you mean 'status'?") });
});

test('a mistyped command after -h ADDRESS is an error', async () => {
  expect(await runLine('-h 127.0.0.1 statsu')).toMatchObject({ code: 2, output: '' });
});

test.each([
  'status %',
  '% status',
  'doctor %',
  'memory %',
  'keys %',
  'check %',
  'backup % f',
  '% group add a:1',
  'cluster remove % a b',
])('-h and -p name the server in: %s', (line) => {
  for (const [options, address] of [
    ['-h db -p 7', 'db:7'],
    ['-p 7', ':7'],
    ['-h keys', 'keys'],
    ['-h ::1 -p 7', '[::1]:7'],
  ]) {
    const { command, words } = findCommand(commands, line.replace('%', options!).split(' '))!;
    expect(asksForHelp(words, command)).toBe(false);
    const usual = line.replace(/^% ((?:group )?\w+)/, '$1 %').replace('%', `${address} --tls`);
    expect(requestOf(line.replace('%', `${options} --tls`).split(' '))).toEqual(requestOf(usual.split(' ')));
  }
});

test.each([
  ['re', ['restore', 'rewind']],
  ['group st', ['stop', 'start', 'status']],
  ['keys host : 1 --d', ['--db', '--delete']],
  ['cluster rebalance --by ', ['memory', 'load', 'keys', 'slots']],
  ['group create -n ', ['3', '5']],
  ['group create --dir ', []],
  ['group create d -- --appendo', ['--appendonly']],
  ['my.conf --appendo', ['--appendonly']],
  ['completion z', ['zsh']],
])('completes "%s"', (line, words) => {
  expect(complete(commands, line.split(' '))).toEqual(words);
});

test("bash's script passes the words up to the cursor, and gets their completions", async () => {
  const typing =
    'tessera() { echo "$@"; }; COMP_WORDS=(tessera keys --he x) COMP_CWORD=2; _tessera; echo "${COMPREPLY[@]}"';
  const asked = execFileSync('bash', ['-c', `${scripts.bash}\n${typing}`], { encoding: 'utf8' });
  expect(await runLine(asked.trim())).toEqual({ code: 0, output: '--help\n', errors: '' });
});

test('--type knows the types of the keyspace', () => {
  expect(coreTypeNames).toEqual(Object.keys(ValueType).filter((name) => name !== 'module'));
});
