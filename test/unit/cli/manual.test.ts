/** docs/cli.md against the commands that the program has. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { archiveUsage } from '../../../src/cli/archive/archive-arguments.ts';
import { clusterUsage, groupUsage } from '../../../src/cli/usage.ts';
import { usageText } from '../../../src/config/version.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const found = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), (match) => match[1]!);
const commands = [...new Set(found(read('src/main.ts'), /words\[0\] === '(\w+)'/g))];
const usages: Record<string, string> = { archive: archiveUsage, cluster: clusterUsage, group: groupUsage };

function formsOf(command: string): string[] {
  const actions = found(usages[command] ?? '', /^(?:Usage:)? +tessera \w+ ([a-z]+(?: \| [a-z]+)*)/gm).flatMap((list) => list.split(' | '));
  return actions.length === 0 ? [command] : actions.map((action) => `${command} ${action}`);
}

test('the page names every command, and no other', () => {
  expect(new Set(found(read('docs/cli.md'), /`tessera ([a-z]+(?: [a-z]+)?) [^a-z]/g))).toEqual(new Set(commands.flatMap(formsOf)));
});

test.each(commands)("--help and the image's entry point know %s", (command) => {
  expect(usageText).toMatch(new RegExp(`tessera [a-z|]*${command}[a-z|]* --help`));
  expect(read('container/entrypoint.sh')).toContain(`| ${command}`);
});
