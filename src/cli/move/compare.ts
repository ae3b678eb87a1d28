/** `tessera compare`: looks up each key of the source in the target, and each key of the target in the source. */
import { formatCount, formatKeys, plural } from '../amounts.ts';
import { paintParts } from '../table.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { compareDefinitions, type DefinitionFinding } from './compare-definitions.ts';
import { DatabasePair, type Finding } from './database-pair.ts';
import type { CompareRequest } from './requests.ts';
import { durationText, keyText, Progress } from './progress.ts';
import { Side } from './side.ts';
import { digestingSink } from './value-difference.ts';

interface Difference {
  readonly kind: (Finding | DefinitionFinding)['kind'];
  readonly text: string;
  readonly db: number;
  readonly targetDb: number;
  /** The key, or the name of the library or index, as redis-cli reads it, in quotes. */
  readonly key: string;
}

/** Resolves with whether the sides are equal. Throws CommandError. */
export async function compare(request: CompareRequest, terminal: Terminal): Promise<boolean> {
  const progress = new Progress(terminal, request.asJson);
  const options = { patienceMs: request.patienceMs, openSink: digestingSink, onBreak: (text: string) => progress.say(text) };
  const source = await Side.open(request.source, options);
  let target: Side | undefined;
  try {
    target = await Side.open(request.target, options);
    const startMs = performance.now();
    const databases = request.databases ?? new Map([...source.databases.keys(), ...target.databases.keys()].toSorted((a, b) => a - b).map((db) => [db, db]));
    if (source.overlaps(target) && [...databases].every(([db, targetDb]) => db === targetDb)) throw new CommandError('the source and the target are the same');
    const result = new Result(request, progress, [...databases.keys()].reduce((sum, db) => sum + (source.databases.get(db)?.keys ?? 0), 0));
    for (const dbs of databases) await new DatabasePair({ ...request, looksAgain: true }, [source, target], dbs, result).compare();
    const { findings, notes } = await compareDefinitions(source, target, request.databases);
    for (const { name, ...finding } of findings) result.add([0, 0], name, finding);
    for (const note of notes) progress.note(note);
    await Promise.all([source.checkLayout(), target.checkLayout()]);
    const { keyCount, counts, differences, differenceCount } = result;
    const took = `${plural(keyCount, 'key')} compared in ${durationText(performance.now() - startMs)}`;
    const facts = { isEqual: differenceCount === 0, keys: keyCount, differenceCount, counts, differences, notes };
    if (request.asJson) terminal.say(JSON.stringify({ isOk: true, ...facts }));
    else if (differenceCount === 0) progress.succeed(`Equal: ${took}.`);
    else terminal.say(paintParts([['red', '✗'], ` ${result.summary}; ${took}.`], terminal.paint));
    return differenceCount === 0;
  } finally {
    source.close();
    target?.close();
  }
}

class Result {
  keyCount = 0;
  differenceCount = 0;
  readonly counts = { missing: 0, extra: 0, type: 0, value: 0, expiry: 0, library: 0, index: 0 };
  readonly differences: Difference[] = [];
  readonly progress: Progress;
  readonly #request: CompareRequest;
  readonly #total: number;

  constructor(request: CompareRequest, progress: Progress, total: number) {
    this.#request = request;
    this.progress = progress;
    this.#total = total;
  }

  get summary(): string {
    const kinds = Object.entries(this.counts).filter(([, count]) => count > 0).map(([kind, count]) => `${kind} ${count}`).join(', ');
    const rest = this.differenceCount > this.differences.length ? `, of which --show names ${this.differences.length}` : '';
    return `${plural(this.differenceCount, 'difference')} (${kinds})${rest}`;
  }

  countKeys(count: number): void {
    this.keyCount += count;
    this.progress.show(this.keyCount / this.#total, `${formatCount(this.keyCount)} of ${formatKeys(this.#total)}`);
  }

  add([db, targetDb]: readonly [number, number], key: string, finding: Pick<Difference, 'kind' | 'text'>): void {
    this.counts[finding.kind]++;
    if (this.differenceCount++ >= this.#request.shownMax) return;
    this.differences.push({ db, targetDb, key: keyText(key, 2 ** 16), ...finding });
    const place = finding.kind === 'library' ? '' : `db ${db}  `;
    if (!this.#request.asJson) this.progress.say(`${finding.kind.padEnd(7)}  ${place}${keyText(key)}: ${finding.text}`);
  }
}
