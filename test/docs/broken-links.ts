/** Checks the relative links of Markdown pages, in a checkout or in a package. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const link = /\]\((?!\w+:)([^)# ]*)(?:#([^) ]*))?(?: "[^"]*")?\)/g;

/** Returns the links that lead to no file below `root`, or to no heading. */
export function brokenLinks(root: string): string[] {
  return globSync(['*.md', 'docs/**/*.md', 'bench/results/*.md'], { cwd: root }).flatMap((page) => {
    const prose = readFileSync(join(root, page), 'utf8').replaceAll(/```[^]*?```|`[^`\n]*`/g, '');
    return Array.from(prose.matchAll(link))
      .filter(([, file, anchor]) => {
        const path = join(root, file === '' ? page : join(dirname(page), file!));
        return !existsSync(path) || (anchor !== undefined && !anchorsOf(path).includes(anchor));
      })
      .map(([text]) => `${page}: ${text}`);
  });
}

function anchorsOf(path: string): string[] {
  const titles =
    readFileSync(path, 'utf8')
      .toLowerCase()
      .match(/(?<=^#+ ).*/gm) ?? [];
  return titles.map((title) => title.replaceAll(/[^\w -]/g, '').replaceAll(' ', '-'));
}
