/** Writes the parts of docs/cli.md that follow from the command table: `npm run docs:commands`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { commands, sections } from '../../src/cli/commands.ts';
import { ownHelp, synopsis } from '../../src/cli/line/help.ts';

export const cliPagePath = new URL('../../docs/cli.md', import.meta.url);

export function cliPage(): string {
  const parts: Record<string, string[]> = {
    commands: sections.map((section) => {
      const rows = section.commands.map((command) => `| \`${synopsis(command)}\` | ${command.summary} |`);
      return [`| [${section.title}](${section.page}) | |`, '|---|---|', ...rows].join('\n');
    }),
    options: commands.map((command) => `\`\`\`text\n${ownHelp(command)}\n\`\`\``),
  };
  return readFileSync(cliPagePath, 'utf8').replaceAll(
    /(<!-- (\w+) from src\/cli\/commands.ts -->)[^]*?(<!-- end -->)/g,
    (_, start: string, name: string, end: string) => [start, ...parts[name]!, end].join('\n\n'),
  );
}

if (import.meta.main) writeFileSync(cliPagePath, cliPage());
