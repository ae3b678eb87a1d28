/**
 * One client as CLIENT LIST and CLIENT INFO print it: `id=3 addr=127.0.0.1:40312 ... cmd=get ...`, the
 * fields of Redis in its order. `fd` is left out where the system does not tell it; redir is that of a client that never
 * redirects.
 */
import { bytesOfName } from '../../messages/subscriptions.ts';
import type { Client } from '../call/client.ts';
import type { AnyDoorCall } from '../call/door-call.ts';

/** Every letter that CLIENT LIST may show under `flags`, and that a filter may ask for. */
export const flagLetters = 'OSMPxbtRBdcuAUreTN';

/** The line of the client that asks with `call`. */
export function ownLine(call: AnyDoorCall): string {
  return clientLine(call.session, call.nowMs, requestInHand(call));
}

/** The line of a client that has not asked for it. */
export function clientLine(session: Client, nowMs: number, request = waitingRequest(session)): string {
  const { connection, who, modes, subscriptions, transaction } = session;
  const { input, output, descriptor } = connection;
  // Only Valkey has `capa`. It is shown only where it says something, so that all other lines are Redis's.
  const capabilities = clientCapabilities(session);
  return `id=${session.id} addr=${connection.peerAddress} laddr=${connection.localAddress}` +
    `${descriptor === undefined ? '' : ` fd=${descriptor}`} name=${who.name}` +
    ` age=${ageSeconds(session, nowMs)} idle=${idleSeconds(session, nowMs)} flags=${clientFlags(session)}` +
    `${capabilities && ` capa=${capabilities}`} db=${modes.db} sub=${subscriptions?.channels.size ?? 0}` +
    ` psub=${subscriptions?.patterns.size ?? 0} ssub=${subscriptions?.shardChannels.size ?? 0}` +
    ` multi=${transaction?.count ?? -1} watch=${session.watchedKeys.size} qbuf=${request.queryBytes}` +
    ` qbuf-free=${input.capacityBytes - input.length} argv-mem=${request.argumentBytes}` +
    ` multi-mem=${transaction?.byteLength ?? 0} rbs=${output.chunkBytes} rbp=${output.recentPeakBytes}` +
    ` obl=${output.collectedBytes} oll=${output.queuedChunks} omem=${output.queuedBytes + session.replies.earlyBytes}` +
    ` tot-mem=${clientBytes(session, request.argumentBytes)}` +
    ` events=${connection.reading ? 'r' : ''}${output.pendingBytes > 0 ? 'w' : ''}` +
    ` cmd=${session.lastCommandName ?? 'NULL'} user=${who.isPrimary ? '(superuser)' : who.user}` +
    ` redir=${modes.tracking?.redirectId ?? -1} resp=${modes.resp} lib-name=${who.libName} lib-ver=${who.libVersion}` +
    ` io-thread=${session.door ?? 0} tot-net-in=${connection.receivedBytes} tot-net-out=${output.writtenBytes}` +
    ` tot-cmds=${session.commandCount}`;
}

/** What a client has sent that is not answered, in bytes: all of it, and the arguments of the command whose turn it is. */
interface OpenRequest {
  readonly queryBytes: number;
  readonly argumentBytes: number;
}

/** Returns what the client that asks has sent. Its command is executed where it was read, outside of the client's own memory. */
function requestInHand(call: AnyDoorCall): OpenRequest {
  let queryBytes = lineBytes(call.argc);
  let argumentBytes = 0;
  for (let i = 0; i < call.argc; i++) {
    queryBytes += lineBytes(call.length(i)) + call.length(i) + 2;
    argumentBytes += call.length(i);
  }
  return { queryBytes, argumentBytes };
}

function lineBytes(number: number): number {
  return `*${number}\r\n`.length;
}

function waitingRequest({ connection, wait: { held } }: Client): OpenRequest {
  return { queryBytes: connection.input.length, argumentBytes: bytesOf(held) };
}

function bytesOf(held: Client['wait']['held']): number {
  // The words are pairs of offset and length.
  return held?.args.reduce((sum, word, i) => (i % 2 === 1 ? sum + word : sum), 0) ?? 0;
}

/** Returns the letters that CLIENT LIST shows under `flags`, or `N` if there are none. */
export function clientFlags(session: Client): string {
  const { who, modes } = session;
  const { tracking } = modes;
  const flags = (who.isReplica ? 'S' : '') +
    (who.isPrimary ? 'M' : '') +
    (session.transaction === undefined ? '' : 'x') +
    (session.wait.isBlocked ? 'b' : '') +
    (session.isWatchBroken ? 'd' : '') +
    (modes.isMonitor ? 'O' : '') +
    (session.subscriptions === undefined ? '' : 'P') +
    (tracking === undefined ? '' : `t${tracking.isBroken ? 'R' : ''}${tracking.isBroadcast ? 'B' : ''}`) +
    (session.closing ? 'c' : '') +
    (session.connection.kind === 'unix' ? 'U' : '') +
    (modes.readonlyMode ? 'r' : '') +
    (modes.noEvict ? 'e' : '') +
    (modes.noTouch ? 'T' : '');
  return flags === '' ? 'N' : flags;
}

/** Returns the letters of what CLIENT CAPA has told of the client. */
export function clientCapabilities(session: Client): string {
  return session.modes.redirects ? 'r' : '';
}

/** Returns the bytes that a client takes, without those that are kept for every one. */
export function clientBytes(client: Client, argumentBytes = bytesOf(client.wait.held)): number {
  const { connection: { input, output, heldBytes }, replies, transaction } = client;
  const requestBytes = heldBytes + input.capacityBytes + argumentBytes + (transaction?.memoryBytes ?? 0);
  return requestBytes + output.chunkBytes + output.queuedBytes + replies.earlyBytes + namesBytes(client);
}

/** Returns the bytes of what a client watches, is subscribed to, and tracks by prefix. */
function namesBytes({ watchedBytes, subscriptions, modes: { tracking } }: Client): number {
  const prefixBytes = tracking?.prefixes.reduce((sum, prefix) => sum + bytesOfName(prefix), 0) ?? 0;
  return watchedBytes + (subscriptions?.usedBytes ?? 0) + prefixBytes;
}

export function ageSeconds(session: Client, nowMs: number): number {
  return Math.floor((nowMs - session.who.createdMs) / 1000);
}

export function idleSeconds(session: Client, nowMs: number): number {
  return Math.max(0, Math.floor((nowMs - session.lastInteractionMs) / 1000));
}
