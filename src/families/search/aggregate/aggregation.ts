/** A running aggregation, whose rows are read at once or through a cursor. */
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import { jsonTexts, maps, toText, type Value, withDoubles } from '../expression/values.ts';
import { addContent, endResult, label, writeResults } from '../query/results-reply.ts';
import type { Work } from '../query/work.ts';
import type { HitSource } from '../query-tree.ts';
import { timeoutReached } from '../search-error.ts';
import type { AggregatePlan } from './aggregate-plan.ts';
import { type Batches, type Row, rowBytes } from './row.ts';
import type { Run } from './steps.ts';

export class Aggregation {
  isDone = false;
  readonly #plan: AggregatePlan;
  readonly #source: HitSource;
  readonly #run: Run;
  readonly #output: Batches;
  /** The rest of the last batch. */
  #pending: Row[] = [];

  constructor(plan: AggregatePlan, source: HitSource, work: Work) {
    this.#plan = plan;
    this.#source = source;
    this.#run = { work, total: 0, filteredCount: 0 };
    this.#output = plan.steps.reduce((input, step) => step(input, this.#run), this.#rowsOfHits());
  }

  /** Returns the next `count` rows, the rest, or those that a cursor has had time for. Closes the aggregation after its last row and after an error. */
  async read(count: number): Promise<Row[]> {
    const { work } = this.#run;
    const rows: Row[] = [];
    let bytes = 0;
    work.restart(this.#plan.time.timeoutMs);
    const isShort = (): boolean => work.isOver && this.#plan.cursor !== undefined && rows.length > 0;
    try {
      while (rows.length < count && !this.isDone && !isShort()) {
        if (this.#pending.length === 0) this.#pending = (await this.#output.next()).value ?? this.close() ?? [];
        for (const row of this.#pending.splice(0, count - rows.length)) {
          const added = rowBytes(row);
          work.hold(added);
          bytes += added;
          rows.push(row);
        }
      }
    } catch (error) {
      this.close();
      throw error;
    }
    work.release(bytes);
    return rows;
  }

  readAll(): Promise<Row[]> {
    return this.read(this.#plan.rowsMax).finally(() => this.isDone || this.close());
  }

  get work(): Work {
    return this.#run.work;
  }

  /** The total of FT.HYBRID. That of FT.AGGREGATE also counts what a FILTER drops. */
  get passedCount(): number {
    return this.#run.total - this.#run.filteredCount;
  }

  write(reply: ReplyWriter, rows: readonly Row[], total = this.#run.total): Promise<void> {
    const { work } = this.#run;
    return writeResults(reply, { total, results: rows, elementsEach: 1, write: (row) => this.#writeRow(reply, row) }, work);
  }

  close(): undefined {
    this.isDone = true;
    this.#source.close();
    this.#run.work.end();
  }

  async* #rowsOfHits(): Batches {
    for (;;) {
      const { total, hits, isLast } = await this.#source.next();
      this.#run.total = total;
      yield hits.map((hit) => this.#plan.properties.rowOf(hit));
      if (isLast) return;
      if (this.#run.work.isOver && this.#plan.cursor === undefined) return void this.#run.work.warnings.add(timeoutReached);
    }
  }

  /** Writes the properties of a row as a map. */
  writeFields(reply: ReplyWriter, { values, content }: Row): void {
    const fields = new Map<string, Value>();
    for (const [name, position] of this.#plan.properties.positions) if (values[position] !== undefined) fields.set(name, values[position]);
    addContent(fields, content);
    reply.map(fields.size);
    for (const [name, value] of fields) {
      reply.bulkLatin1(name);
      writeValue(reply, value);
    }
  }

  #writeRow(reply: ReplyWriter, row: Row): void {
    if (reply.resp === 3) reply.map(2);
    label(reply, 'extra_attributes');
    this.writeFields(reply, row);
    endResult(reply);
  }
}

function writeValue(reply: ReplyWriter, value: Value): void {
  if (value === null) return reply.nil();
  if (typeof value !== 'object') return reply.bulkLatin1(toText(value));
  if (jsonTexts.has(value)) return reply.bulkLatin1(jsonTexts.get(value)!);
  if (maps.has(value)) reply.map(value.length / 2);
  else reply.array(value.length);
  return value.forEach((element) => (typeof element === 'number' && withDoubles.has(value) ? reply.double(element) : writeValue(reply, element)));
}
