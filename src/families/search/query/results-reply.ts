/** The frame that the replies of FT.SEARCH and FT.AGGREGATE share. */
import type { ReplyWriter } from '../../../protocol/reply-writer.ts';
import type { Work } from './work.ts';

/** A query that is ready to be written. Only one with a cursor may still fail, before it has written anything. */
export interface Answer {
  readonly work: Work;
  /** Has to be called. */
  write(): Promise<void>;
}

export interface Results<Result> {
  readonly total: number;
  readonly results: readonly Result[];
  /** The number of elements that each result has in RESP2, where they are not nested. */
  readonly elementsEach: number;
  write(result: Result): void;
}

/** Never throws SearchError, so that no error follows half a reply. */
export async function writeResults<Result>(reply: ReplyWriter, { total, results, elementsEach, write }: Results<Result>, work: Work): Promise<void> {
  work.restart(0);
  work.signal = undefined;
  if (reply.resp === 2) {
    reply.array(1 + results.length * elementsEach);
    reply.integer(total);
  } else {
    reply.map(5);
    reply.simple('attributes');
    reply.array(0);
    reply.simple('format');
    reply.simple('STRING');
    reply.simple('results');
    reply.array(results.length);
  }
  for (const result of results) {
    write(result);
    if (work.isDue) await work.pause();
  }
  if (reply.resp === 2) return;
  reply.simple('total_results');
  reply.integer(total);
  reply.simple('warning');
  writeWarnings(reply, work);
}

export function writeWarnings(reply: ReplyWriter, { warnings }: Work): void {
  reply.array(warnings.size);
  for (const warning of warnings) reply.simple(warning);
}

/** Writes the key of a result's member, which RESP2 does not have. */
export function label(reply: ReplyWriter, name: string): void {
  if (reply.resp === 3) reply.simple(name);
}

/** Writes the member with which each result ends in RESP3. */
export function endResult(reply: ReplyWriter): void {
  if (reply.resp === 2) return;
  reply.simple('values');
  reply.array(0);
}

/** Adds the names and values of a document's content to those that a result has already. */
export function addContent<Value>(fields: Map<string, Value | string>, content: readonly string[] = []): void {
  for (let i = 0; i < content.length; i += 2) if (!fields.has(content[i]!)) fields.set(content[i]!, content[i + 1]!);
}
