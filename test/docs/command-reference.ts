/** Makes docs/commands.md of the command table. `npm run docs:commands` writes it. */
import { writeFileSync } from 'node:fs';
import type { CommandRow } from '../../src/commands/table/command.ts';
import { rows, topLevelCount } from '../../src/commands/table/table.ts';

export const referencePath = new URL('../../docs/commands.md', import.meta.url);

const head = `# Commands

Every command, with its arguments and its cost. \`npm run docs:commands\` makes this page of the command table, from which \`COMMAND DOCS\` answers too.
[Compatibility](compatibility.md) lists where answers differ from Redis's.
`;

export function commandReference(): string {
  const listed = rows.slice(0, topLevelCount).flatMap<CommandRow>((row) => ('subcommands' in row && row.opaque !== true ? row.subcommands : [row]));
  const texts = listed.filter((row) => !('isInternal' in row)).map(({ text }) => text).toSorted((a, b) => (a.syntax < b.syntax ? -1 : 1));
  const groups = [...Map.groupBy(texts, ({ group }) => group)].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const sections = groups.map(([group, ofGroup]) =>
    `## ${group}\n\n${ofGroup.map(({ syntax, summary, complexity }) => `- \`${syntax}\`<br>${escaped(`${summary} ${complexity}`.trim())}\n`).join('')}`);
  return [head, `${groups.map(([group]) => `[${group}](#${group})`).join(' · ')}\n`, ...sections].join('\n');
}

function escaped(text: string): string {
  return text.replaceAll(/[*<]/g, '\\$&');
}

if (import.meta.main) writeFileSync(referencePath, commandReference());
