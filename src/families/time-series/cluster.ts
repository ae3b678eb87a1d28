/**
 * Queries by label in a cluster. The main thread asks every primary for its part, with `_TS.PEER`, and makes the reply
 * of all parts. Each primary checks, before and after its shards have executed that command, that it has the slots
 * which the asking node expects, and none that moves key by key. So the parts cover every key once, or the client gets
 * an error.
 *
 *   _TS.PEER <the query's arguments> <its name> <database> <slots>
 */
import { callAt } from '../../base/clock.ts';
import { SlotAccess } from '../../channel/control.ts';
import type { Call } from '../../commands/call/call.ts';
import type { DoorCall } from '../../commands/call/door-call.ts';
import { attemptsMax, type Primary, retryStepMs, slotsOf } from '../../commands/call/peers.ts';
import { syntax } from '../../protocol/errors.ts';
import * as errors from './errors.ts';
import { reject, Rejection } from './errors.ts';
import { type Findings, type Form, type Found, replyFindings } from './findings.ts';
import { finders } from './queries.ts';

type Server = DoorCall['server'];
/** The rows are Float64s in Base64: for each its time, the number of its values, and those. */
type SentSeries = readonly [key: string, labels: readonly string[], rows: string];
type Part = { readonly form: Form; readonly series: readonly SentSeries[] } | { readonly refusal: string };

const peerCommand = '_TS.PEER';
/** A part is one string, of up to 270 MB. */
const partNumbersMax = 25_000_000;
/** The main thread does other work after so many rows, of which a series counts for some. */
const [rowsAtOnce, rowsOfSeries] = [20_000, 10];

/** Answers from this node's series, which have to be all. */
export function queryHere(call: Call, name: string): void {
  const findings = finders[name]!(call);
  const { slotAccess } = call.control;
  if (slotAccess.includes(SlotAccess.none) || slotAccess.includes(SlotAccess.down)) reject(errors.needsPeers);
  for (const steps = replyFindings(call.reply, findings); steps.next().done !== true;);
}

export async function queryAll(call: DoorCall, name: string): Promise<void> {
  const { server, session } = call;
  const words = [peerCommand, ...wordsOf(call).slice(1), name, String(session.modes.db)];
  for (let attempt = 1; ; attempt++) {
    const { peers } = server.indexes;
    if (peers.lacksSlots || peers.primaries.every(({ ranges }) => ranges.length === 0))
      return call.fail(errors.clusterDown);
    const parts = await Promise.all(peers.primaries.map((primary) => ask(server, primary, words)));
    const refusal = parts.find((part) => 'refusal' in part)?.refusal;
    if (refusal === undefined) return await replyParts(call, parts as Extract<Part, { form: Form }>[]);
    if (refusal !== errors.slotsMoved || attempt === attemptsMax) {
      return call.fail(refusal.replace(`'${peerCommand.toLowerCase()}'`, `'${name}'`));
    }
    await pause(server, attempt * retryStepMs);
  }
}

/** Answers `_TS.PEER` on the main thread. */
export async function answerPeer(call: DoorCall): Promise<void> {
  const db = call.int(call.argc - 2);
  if (!(db >= 0 && db < call.server.config.values.databases)) return call.fail(syntax);
  return call.reply.bulkLatin1(await ownPart(call.server, wordsOf(call)));
}

/** Answers it in the shards. */
export function replyPart(call: Call): void {
  call.argc -= 2;
  const name = call.takeLast();
  if (!Object.hasOwn(finders, name)) reject(syntax);
  call.reply.bulkLatin1(JSON.stringify(partOf(call, name)));
}

function partOf(call: Call, name: string): Part {
  let numberCount = 0;
  const sent = ({ key, labels, read }: Found): SentSeries => {
    const numbers: number[] = [];
    read((time, values) => {
      if ((numberCount += 2 + values.length) > partNumbersMax) reject(errors.partTooLarge);
      numbers.push(time, values.length, ...values);
    });
    return [key, labels, Buffer.from(Float64Array.from(numbers).buffer).toString('base64')];
  };
  try {
    const { form, found } = finders[name]!(call);
    return { form, series: found.map(sent) };
  } catch (error) {
    if (!(error instanceof Rejection)) throw error;
    return { refusal: error.text };
  }
}

async function ask(server: Server, primary: Primary, query: readonly string[]): Promise<Part> {
  const words = [...query, slotsOf(primary)];
  const outcome = primary.isSelf
    ? { reply: await ownPart(server, words) }
    : await server.indexes.peers.call(primary, words, 0);
  if ('reply' in outcome) return JSON.parse(outcome.reply) as Part;
  return {
    refusal: outcome.error.startsWith('ERR unknown command') ? errors.unfitPeer(primary.address) : outcome.error,
  };
}

async function ownPart({ indexes }: Server, words: readonly string[]): Promise<string> {
  const hasSlots = (): boolean =>
    !indexes.peers.hasMovingKeys && slotsOf(indexes.peers.primaries.find(({ isSelf }) => isSelf)) === words.at(-1);
  const moved = JSON.stringify({ refusal: errors.slotsMoved });
  if (!hasSlots()) return moved;
  const part = await indexes.execute([words], Number(words.at(-2))).then(
    (reply) => (reply as Buffer).toString('latin1'),
    ({ message }: Error) => JSON.stringify({ refusal: message }),
  );
  return hasSlots() ? part : moved;
}

async function replyParts({ server, reply }: DoorCall, parts: readonly Extract<Part, { form: Form }>[]): Promise<void> {
  // Nodes of rc.5 answer while MIGRATE moves keys, and a key may then be on two of them.
  const byKey = new Map(parts.flatMap(({ series }) => series.map((each) => [each[0], each])));
  const findings: Findings = {
    form: parts[0]!.form,
    found: [...byKey.keys()].toSorted().map((key) => received(byKey.get(key)!)),
  };
  let rowCount = 0;
  for (const count of replyFindings(reply, findings)) {
    if ((rowCount += count + rowsOfSeries) < rowsAtOnce) continue;
    rowCount = 0;
    await pause(server, 0);
  }
}

function received([key, labels, rows]: SentSeries): Found {
  const read: Found['read'] = (sink) => {
    const numbers = new Float64Array(new Uint8Array(Buffer.from(rows, 'base64')).buffer);
    let count = 0;
    for (let at = 0; at < numbers.length; at += 2 + numbers[at + 1]!, count++) {
      sink(numbers[at]!, [...numbers.subarray(at + 2, at + 2 + numbers[at + 1]!)]);
    }
    return count;
  };
  return { key, labels, read };
}

function wordsOf(call: DoorCall): string[] {
  return Array.from({ length: call.argc }, (_, i) => call.latin1(i));
}

function pause({ clock }: Server, ms: number): Promise<void> {
  return new Promise((resolve) => void callAt(clock, clock.now() + ms, resolve));
}
