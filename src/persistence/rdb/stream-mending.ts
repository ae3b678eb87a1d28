/**
 * Makes a stream anew out of nodes that contradict themselves: counts that are wrong, nodes or entries out of order, or an entry with
 * an id below its node's, as redis-server leaves it after XSETID. Only what entries say themselves counts.
 */
import type { Streams } from '../../keyspace/streams/streams.ts';
import { EntryFlag } from '../../structures/stream-entry.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { NewEntry } from '../../structures/stream-nodes.ts';
import { expectFormat } from './bad-format.ts';
import type { RdbReader } from './rdb-reader.ts';
import { StreamNodeReader } from './stream-node-reader.ts';

interface Entry {
  readonly id: StreamId;
  /** Fields and values in turn. */
  readonly words: readonly Buffer[];
}

const elements = new StreamNodeReader();
const added = new NewEntry();

/** Reads a count and that many nodes, and adds their entries to the stream, which has none. */
export function readEntries(reader: RdbReader, streams: Streams, head: number): void {
  const places: { readonly id: StreamId; readonly at: number }[] = [];
  for (let left = reader.count(); left > 0; left--) {
    const id = new StreamId();
    id.loadBytes(reader.string(), 0);
    places.push({ id, at: reader.offset });
    reader.readText();
  }
  const end = reader.offset;
  places.sort((a, b) => a.id.compare(b.id));
  let waiting: Entry[] = [];
  for (const [i, { id, at }] of places.entries()) {
    expectFormat(i === 0 || id.compare(places[i - 1]!.id) !== 0, 'a node of a stream is there once');
    // Entries wait until a node begins behind all of them, so that those of nodes that overlap come into one order.
    if (waiting.every((entry) => entry.id.compare(id) < 0)) {
      addAll(streams, head, waiting);
      waiting = [];
    }
    reader.seek(at);
    waiting.push(...entriesOf(reader.listpack(), id));
  }
  addAll(streams, head, waiting);
  reader.seek(end);
}

function entriesOf(listpack: Uint8Array, nodeId: StreamId): Entry[] {
  elements.open(listpack);
  // The numbers of entries that are there and that were deleted.
  elements.pass(2);
  const masterFields = textsOf(elements.count());
  elements.pass(1);
  const entries: Entry[] = [];
  while (!elements.isAtEnd) {
    const flags = elements.count();
    const id = new StreamId();
    elements.readId(nodeId, id);
    const isSame = (flags & EntryFlag.sameFields) !== 0;
    const words = isSame ? masterFields.flatMap((field) => [field, elements.text()]) : textsOf(elements.count() * 2);
    // The length of the entry.
    elements.pass(1);
    if ((flags & EntryFlag.deleted) === 0) entries.push({ id, words });
  }
  return entries;
}

function textsOf(count: number): Buffer[] {
  const texts: Buffer[] = [];
  for (let left = count; left > 0; left--) texts.push(elements.text());
  return texts;
}

/** Adds entries in the order of their ids. */
function addAll(streams: Streams, head: number, entries: Entry[]): void {
  const last = new StreamId();
  streams.lastLiveId(head, last);
  for (const { id, words } of entries.toSorted((a, b) => a.id.compare(b.id))) {
    expectFormat(id.compare(last) > 0, 'an entry of a stream is there once');
    last.copy(id);
    const bytes = Buffer.concat(words);
    const offsets = [0];
    for (const word of words) offsets.push(offsets.at(-1)! + word.length);
    const source = { bytes, offset: (i: number) => offsets[i]!, length: (i: number) => words[i]!.length };
    streams.add(head, added.of(id, source, 0, words.length / 2), bytes.length);
  }
}
