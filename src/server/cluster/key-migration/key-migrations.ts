/**
 * Moves keys to other servers for MIGRATE. The caller has locked the keys in the door, so they stay as they are from
 * DUMP to DEL, except that they may expire, while the shards go on with everything else.
 *
 *   DUMP here -> RESTORE there -> its replies -> BLESS there, for keys with a mark -> DEL here of those that were taken
 *
 * Whatever fails, a key is deleted here only when the other server has said that it has it; when that is not known, it
 * stays here, and its copy there may be replaced by the next attempt, as in Redis. Other than in Redis, AUTH and SELECT
 * are answered before any key is sent, so none gets into a wrong database, and a key whose reply came is deleted even
 * if the rest of the request could not be written.
 */
import { join } from 'node:path';
import { isDefect } from '../../../base/assert.ts';
import { keySlot } from '../../../base/crc16.ts';
import { Setting } from '../../../channel/control.ts';
import { idQuestion, otherIdText, withholdsId } from '../../../protocol/node-identity.ts';
import { HOLDS } from '../../../cluster/slot-table.ts';
import type { MigrateOutcome, MigrateRequest } from '../../../commands/call/moves.ts';
import { flagsOf } from '../../../commands/table/table.ts';
import * as clusterErrors from '../../../protocol/cluster-errors.ts';
import type { Session } from '../../../door/clients/session.ts';
import { SlotAnswer, SlotInput, decideSlot, isHeldBack, slotErrorText } from '../../../door/slot-decision.ts';
import { encodeRequest } from '../../../protocol/encode-request.ts';
import { readOnlyReplica } from '../../../protocol/replication-errors.ts';
import { InternalClient } from '../../doors/internal-client.ts';
import type { Host } from '../../host.ts';
import { DumpedPayloads, type Payload } from './dumped-payloads.ts';
import { addressOf, Target } from './target.ts';
import { TargetPool } from './target-pool.ts';

/** What is needed of the node. */
type Surroundings = Pick<Host, 'config' | 'clock' | 'door' | 'cluster' | 'group' | 'pool' | 'replication'>;

interface DumpedKey {
  readonly key: Uint8Array;
  /** Milliseconds since 1970, or -1. */
  readonly expiryMs: number;
  /** Returns the parts of the payload, as a bulk string. */
  readonly readPayload: () => Iterable<Uint8Array>;
  readonly isBlessed: boolean;
}

/** The outcome of one attempt to send the keys. */
interface Attempt {
  readonly accepted: readonly Uint8Array[];
  /** The text of an error reply; '' if there was none. */
  readonly error: string;
  /** Whether the connection failed before any reply came, so that another connection may succeed. */
  readonly mayRetry: boolean;
}

export class KeyMigrations {
  readonly #server: Surroundings;
  readonly #pool = new TargetPool();
  readonly #busy = new Set<Target>();
  #isStopped = false;

  constructor(server: Surroundings) {
    this.#server = server;
  }

  /**
   * Returns why this client cannot move the keys, or '' if it can. Their slot is judged as for a client that has sent ASKING and
   * whose keys are all here: keys of a slot that is migrating or importing can be moved wherever it belongs, and missing keys do
   * not matter.
   */
  refusal(session: Session, id: number, keys: readonly Uint8Array[]): string {
    const { door } = this.#server;
    const slots = keys.map((key) => keySlot(key, 0, key.length));
    const [slot] = slots;
    if (door.situations === undefined || slot === undefined) return door.writeRefusal;
    const hold = door.situations[slot]! & HOLDS;
    if (hold !== 0 && isHeldBack(hold, flagsOf[id]!)) return clusterErrors.handingOver;
    const crosses = slots.some((other) => other !== slot);
    const kind = crosses ? SlotInput.crossSlot : keys.length > 1 ? SlotInput.manyKeys : SlotInput.oneKey;
    const answer = decideSlot(door.slotInput(session, flagsOf[id]!, slot) | kind | SlotInput.asking | SlotInput.allPresent);
    return answer === SlotAnswer.serve ? door.writeRefusal : slotErrorText(answer, slot, door.services.endpointOf(session, slot, answer));
  }

  async move(db: number, request: MigrateRequest): Promise<MigrateOutcome> {
    if (request.keys.length === 0) return { kind: 'no-key' };
    const client = new InternalClient(this.#server.door, { db, keepsErrors: true });
    const payloads = new DumpedPayloads(join(this.#server.config.values.dir, `temp-${process.pid}.migrate`));
    try {
      checked(await client.execute(encodeRequest('EXISTS', ...request.keys)));
      this.#server.door.locks.closeToWaiters(request.keys.map((key) => keySlot(key, 0, key.length)));
      const dumped = await dump(client, request.keys, payloads);
      if (dumped.length === 0) return { kind: 'no-key' };
      // A primary that has been replaced must not overwrite what clients have since written at the target.
      if (await this.#server.cluster?.term?.commit() === false) return { kind: 'failed', text: clusterErrors.notCommitted };
      const { group, replication: { sync } } = this.#server;
      if (group !== undefined && !await sync.commit(undefined)) return { kind: 'failed', text: readOnlyReplica };
      let attempt = await this.#attempt(request, dumped);
      if (attempt.mayRetry) attempt = await this.#attempt(request, dumped);
      const { accepted, error } = attempt;
      // A replica that deleted keys by itself would differ from its primary, and yet count as in sync.
      if (sync.isOn && sync.primary === undefined) return { kind: 'failed', text: readOnlyReplica };
      if (!request.copies && accepted.length > 0) {
        this.#server.pool.control.settings[Setting.openSlotsAreUnused] = 0;
        checked(await client.execute(encodeRequest('DEL', ...accepted)));
      }
      return error === '' ? { kind: 'moved' } : { kind: 'failed', text: error };
    } catch (error) {
      if (isDefect(error)) throw error;
      return { kind: 'failed', text: (error as Error).message };
    } finally {
      client.close();
      payloads.close();
    }
  }

  beforeSetSlot(): void {
    if (!this.#hasOpenSlots()) this.#server.pool.control.settings[Setting.openSlotsAreUnused] = this.#unusedMark();
  }

  /** A node that has restarted or was promoted with open slots cannot know, and has no mark for its epoch. */
  get mayHaveMovedKeys(): boolean {
    const { settings } = this.#server.pool.control;
    return this.#hasOpenSlots() && settings[Setting.openSlotsAreUnused] !== this.#unusedMark();
  }

  get cachedCount(): number {
    return this.#pool.size;
  }

  everySecond(nowMs: number): void {
    this.#pool.closeOld(nowMs);
  }

  /** Closes the connections to other servers, which ends all waiting for them. */
  stop(): void {
    this.#isStopped = true;
    for (const target of this.#busy) target.close();
  }

  #hasOpenSlots(): boolean {
    const state = this.#server.cluster?.state;
    return state !== undefined && state.migratingTo.size + state.importingFrom.size > 0;
  }

  #unusedMark(): number {
    return 1 + Number(this.#server.cluster!.myself.configEpoch);
  }

  async #attempt(request: MigrateRequest, dumped: readonly DumpedKey[]): Promise<Attempt> {
    const { host, port, timeoutMs } = request;
    const { config: { values }, clock } = this.#server;
    const target = this.#pool.take(addressOf(host, port)) ?? (await Target.open({ values, clock }, host, port, timeoutMs));
    if (target === undefined || target === false) {
      return { accepted: [], error: target === false ? clusterErrors.migrateWriting : clusterErrors.migrateConnecting, mayRetry: false };
    }
    this.#busy.add(target);
    if (this.#isStopped) target.close();
    try {
      const failed = (await prepare(target, request)) ?? (await this.#checkDestination(target, request));
      return failed ?? (await this.#bless(target, request, dumped, await this.#send(target, request, dumped)));
    } catch (error) {
      // Replies may still come that nobody waits for.
      target.close();
      throw error;
    } finally {
      this.#busy.delete(target);
      if (target.isOpen) this.#pool.give(target, this.#server.clock.now());
    }
  }

  /** If the keys go to the address of the node to which their slot is migrating, that node has to be the one there. */
  async #checkDestination(target: Target, { keys: [key], timeoutMs }: MigrateRequest): Promise<Attempt | undefined> {
    const state = this.#server.cluster?.state;
    const node = state?.nodes.get(state.migratingTo.get(keySlot(key!, 0, key!.length)) ?? '');
    if (node === undefined || node.id === target.nodeId) return undefined;
    if (![node.port, node.tlsPort].some((port) => target.address === addressOf(node.ip, `${port}`))) return undefined;
    const { replies: [reply], failure, isTimeout } = await target.exchange(encodeRequest(...idQuestion), 1, timeoutMs);
    const answer = reply instanceof Error ? reply.message : String(reply);
    if (answer === node.id || withholdsId(answer)) {
      target.nodeId = node.id;
      return undefined;
    }
    target.close();
    if (failure !== '') return { accepted: [], error: clusterErrors.migrateReading, mayRetry: !isTimeout };
    const text = reply instanceof Error ? answer : `ERR ${otherIdText(answer, node.id)}`;
    return { accepted: [], error: clusterErrors.targetError(text), mayRetry: false };
  }

  async #send(target: Target, { replaces, timeoutMs }: MigrateRequest, dumped: readonly DumpedKey[]): Promise<Attempt> {
    const { clock, cluster } = this.#server;
    const word = cluster === undefined ? 'RESTORE' : 'RESTORE-ASKING';
    const options = replaces ? ['REPLACE'] : [];
    const nowMs = Math.floor(clock.now());
    const alive = dumped.filter(({ expiryMs }) => expiryMs < 0 || expiryMs >= nowMs);
    if (alive.length === 0) return { accepted: [], error: '', mayRetry: false };
    const commands = restoreCommands(alive, { word, options, nowMs });
    const { replies, failure, isTimeout } = await target.exchange(commands, alive.length, timeoutMs);
    const accepted = alive.filter((_, i) => replies[i] === 'OK').map(({ key }) => key);
    const refusal = replies.find((reply) => reply instanceof Error);
    const isStrange = replies.some((reply) => reply !== 'OK' && !(reply instanceof Error));
    if (refusal !== undefined) target.db = '';
    if (failure !== '' || isStrange) target.close();
    const text = failure === 'writing' ? clusterErrors.migrateWriting : failure === 'reading' || isStrange ? clusterErrors.migrateReading : '';
    return {
      accepted, error: refusal === undefined ? text : clusterErrors.targetError(refusal.message),
      mayRetry: failure !== '' && replies.length === 0 && !isTimeout,
    };
  }

  /**
   * Gives the keys that the target has taken their marks against eviction, which no payload has. A key whose mark
   * fails stays here, unless the target has no BLESS at all.
   */
  async #bless(target: Target, request: MigrateRequest, dumped: readonly DumpedKey[], sent: Attempt): Promise<Attempt> {
    const taken = new Set(sent.accepted);
    const keys = dumped.filter(({ key, isBlessed }) => isBlessed && taken.has(key)).map(({ key }) => key);
    if (keys.length === 0) return sent;
    const asking = this.#server.cluster === undefined ? [] : [encodeRequest('ASKING')];
    const commands = keys.flatMap((key) => [...asking, encodeRequest('BLESS', 'SET', key, 'NO-EVICT')]);
    const { replies } = target.isOpen
      ? await target.exchange(Buffer.concat(commands), commands.length, request.timeoutMs)
      : { replies: [] };
    if (replies.length < commands.length) target.close();
    const step = asking.length + 1;
    let { error } = sent;
    for (const [i, key] of keys.entries()) {
      const reply = replies[i * step + asking.length];
      if (typeof reply === 'number' || isUnknownCommand(reply)) continue;
      taken.delete(key);
      const refusal = replies.slice(i * step, (i + 1) * step).find((each) => each instanceof Error);
      error ||= refusal === undefined ? clusterErrors.migrateReading : clusterErrors.targetError(refusal.message);
    }
    return { accepted: [...taken], error, mayRetry: false };
  }
}

/** Returns those keys that exist, with their values, expiries and marks. */
async function dump(
  client: InternalClient,
  keys: readonly Uint8Array[],
  payloads: DumpedPayloads,
): Promise<DumpedKey[]> {
  const requests = keys.flatMap((key) => [encodeRequest('PEXPIRETIME', key), encodeRequest('BLESS', 'GET', key)]);
  const replies = await client.executeAll(Buffer.concat(requests));
  await client.executeInto(Buffer.concat(keys.map((key) => encodeRequest('DUMP', key))), payloads.take);
  return keys.flatMap((key, i) => {
    const [expiryMs, marks] = replies.slice(i * 2, i * 2 + 2);
    const payload = checked(payloads.replies[i]) as Payload | null;
    // BLESS GET fails for a key that does not exist.
    if (payload === null) return [];
    const isBlessed = (checked(marks) as unknown[]).length > 0;
    return [{ key, expiryMs: checked(expiryMs) as number, readPayload: () => payloads.read(payload), isBlessed }];
  });
}

/** Returns the bytes of a command `word` for each key, with `options` behind its payload. */
function* restoreCommands(
  keys: readonly DumpedKey[],
  { word, options, nowMs }: { readonly word: string; readonly options: readonly string[]; readonly nowMs: number },
): Generator<Uint8Array> {
  const tail = Buffer.from(options.map(bulkOf).join(''));
  for (const { key, expiryMs, readPayload } of keys) {
    const ttlMs = expiryMs < 0 ? 0 : Math.max(1, expiryMs - nowMs);
    yield Buffer.from(`*${4 + options.length}\r\n${bulkOf(word)}$${key.length}\r\n`);
    yield key;
    yield Buffer.from(`\r\n${bulkOf(String(ttlMs))}`);
    yield* readPayload();
    yield tail;
  }
}

function bulkOf(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

function isUnknownCommand(reply: unknown): boolean {
  return reply instanceof Error && reply.message.startsWith('ERR unknown command');
}

function checked(reply: unknown): unknown {
  if (reply instanceof Error) throw new Error(reply.message);
  return reply;
}

/** Authenticates and selects the database, where needed. Returns what failed, or undefined. */
async function prepare(target: Target, { credentials, db, timeoutMs }: MigrateRequest): Promise<Attempt | undefined> {
  const requests = [
    ...(credentials.length === 0 ? [] : [encodeRequest('AUTH', ...credentials)]),
    ...(target.db === db ? [] : [encodeRequest('SELECT', db)]),
  ];
  if (requests.length === 0) return undefined;
  const { replies, failure, isTimeout } = await target.exchange(Buffer.concat(requests), requests.length, timeoutMs);
  const refusal = replies.find((reply) => reply instanceof Error);
  target.db = failure === '' && refusal === undefined ? db : '';
  if (failure !== '') target.close();
  if (refusal !== undefined) return { accepted: [], error: clusterErrors.targetError(refusal.message), mayRetry: false };
  if (failure === '') return undefined;
  return { accepted: [], error: failure === 'writing' ? clusterErrors.migrateWriting : clusterErrors.migrateReading, mayRetry: !isTimeout };
}
