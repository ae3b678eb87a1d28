/**
 * Names the sources in the stack of an error. The program runs from a few bundled files, each of which has a source map beside it. They
 * are read here, when an error is told, so that they cost nothing before.
 */
import { readProgramFile } from './program-files.ts';

/** Files of the archive go by .mjs (program-files.ts). */
const place = /(file:\/\/\S+)\.m?js:(\d+):(\d+)/g;

/** Returns the stack with the places in sources. Those of files without a map stay as they are. */
export function sourceStack(stack: string): string {
  return stack.replaceAll(place, (text, stem: string, line: string, column: string) =>
    sourcePlace(`${stem}.js`, Number(line), Number(column)) ?? text);
}

function sourcePlace(url: string, line: number, column: number): string | undefined {
  try {
    const { SourceMap } = process.getBuiltinModule('node:module');
    const map = new SourceMap(JSON.parse(readProgramFile(new URL(`${url}.map`)).toString()));
    const entry = map.findEntry(line - 1, column - 1);
    return 'originalSource' in entry ? `${new URL(entry.originalSource, url).href}:${entry.originalLine + 1}:${entry.originalColumn + 1}` : undefined;
  } catch {
    return undefined;
  }
}
