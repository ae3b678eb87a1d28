/** Compares what belongs to a whole server: libraries of functions, and search indexes. */
import { setTimeout } from 'node:timers/promises';
import { librariesOf } from './definitions.ts';
import { askForIndex } from './index-info.ts';
import { keyText } from './progress.ts';
import type { DatabaseMap } from './requests.ts';
import { ErrorReply } from './resp-reader.ts';
import type { Node, Side } from './side.ts';

export interface DefinitionFinding {
  readonly kind: 'library' | 'index';
  readonly name: string;
  readonly text: string;
}

interface Outcome {
  readonly findings: readonly DefinitionFinding[];
  /** What could not be compared. */
  readonly notes: readonly string[];
}

/** The parts of each library or index, by its name. A part that the server does not tell is undefined. */
type Listing = ReadonlyMap<string, Readonly<Record<string, string | undefined>>>;

const secondLookMs = 1000;
const shownBytesMax = 1000;

/** Looks twice if there are differences, since an import may be about to copy them. Throws CommandError. */
export async function compareDefinitions(source: Side, target: Side, databases: DatabaseMap): Promise<Outcome> {
  const first = await look(source, target, databases);
  if (first.findings.length === 0) return first;
  await setTimeout(secondLookMs);
  return await look(source, target, databases);
}

async function look(source: Side, target: Side, databases: DatabaseMap): Promise<Outcome> {
  const findings: DefinitionFinding[] = [];
  const notes = new Set<string>();
  const compareKind = (kind: DefinitionFinding['kind'], from: Listing, to: Listing): void => {
    // With chosen databases, the target's other libraries and indexes may be those of other imports.
    for (const name of new Set([...from.keys(), ...(databases === undefined ? to.keys() : [])])) {
      const text = differenceOf(from.get(name), to.get(name));
      const isKnown = findings.some((found) => found.kind === kind && found.name === name);
      if (text !== undefined && !isKnown) findings.push({ kind, name, text });
    }
  };
  const libraries = await listLibraries(source, source.nodes[0]!, notes);
  for (const node of target.nodes) {
    const copies = await listLibraries(target, node, notes);
    if (libraries && copies) compareKind('library', libraries, copies);
  }
  if (databases === undefined || databases.get(0) === 0) {
    const [indexes, copies] = [await listIndexes(source, notes), await listIndexes(target, notes)];
    if (indexes && copies) compareKind('index', indexes, copies);
  }
  return { findings, notes: [...notes] };
}

function differenceOf(from: ReturnType<Listing['get']>, to: ReturnType<Listing['get']>): string | undefined {
  if (from === undefined || to === undefined) return `only the ${from === undefined ? 'target' : 'source'} has it`;
  for (const [part, value] of Object.entries(from)) {
    const other = to[part];
    if (value === undefined || other === undefined || value === other) continue;
    if (part === 'code') return 'the code differs';
    const [inSource, inTarget] = [keyText(value, shownBytesMax), keyText(other, shownBytesMax)];
    return `${part}: ${inSource} in the source, and ${inTarget} in the target`;
  }
  return undefined;
}

async function listLibraries(side: Side, node: Node, notes: Set<string>): Promise<Listing | undefined> {
  const libraries = side.majorVersion < 7 ? new Map<string, string>() : await librariesOf(side, node);
  if (libraries === undefined) notes.add(`${side.name} does not allow FUNCTION LIST, so functions are not compared`);
  return libraries && new Map([...libraries].map(([name, code]) => [name, { code }]));
}

async function listIndexes(side: Side, notes: Set<string>): Promise<Listing | undefined> {
  const names = await side.ask(side.nodes[0]!, 0, ['FT._LIST']);
  if (names instanceof ErrorReply) {
    if (names.text.startsWith('ERR unknown command')) return new Map();
    notes.add(`${side.name} does not allow FT._LIST, so indexes are not compared`);
    return undefined;
  }
  return new Map(
    await Promise.all(
      (names as readonly string[]).map(async (name) => {
        const untold = new Set<string>();
        const { create, aliases, additions } = await askForIndex(side, name, (_, part) => untold.add(part));
        for (const part of untold)
          notes.add(`${side.name} does not tell the ${part} of its indexes, so they are not compared`);
        const synonyms = additions.flatMap(([, , group, ...words]) => words.map((word) => `${group}:${word}`));
        const listed = (part: string, words: readonly string[]) =>
          untold.has(part) ? undefined : words.toSorted().join(' ');
        const definition = create.slice(2).join(' ');
        return [
          name,
          { definition, aliases: listed('aliases', aliases), synonyms: listed('synonyms', synonyms) },
        ] as const;
      }),
    ),
  );
}
