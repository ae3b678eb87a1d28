/**
 * The filters of CLIENT LIST and CLIENT KILL: `TYPE normal IDLE 60 NOT-USER default`. All must hold.
 * Each but SKIPME, MAXAGE and IDLE has a NOT- form, which holds for the other clients. ID and NOT-ID
 * take as many ids as follow.
 */
import * as errors from '../../protocol/errors.ts';
import type { Client } from '../call/client.ts';
import type { AnyDoorCall } from '../call/door-call.ts';
import type { ClientFilter } from '../call/doors.ts';
import { ageSeconds, clientCapabilities, clientFlags, flagLetters, idleSeconds } from './client-line.ts';

/** What LIST and KILL take for an id, and what they answer to anything else. */
export interface IdRule {
  readonly least: number;
  readonly error: string;
  /** Whether behind the first id any other word is read as a filter, known or not. */
  readonly endsAtAnyWord: boolean;
}

/** Returns the test of a filter. What does not depend on the client is done once, since there may be thousands. */
export function testOf({ ids, tests }: ClientFilter, nowMs: number): (session: Client) => boolean {
  const wanted = ids === undefined ? undefined : new Set(ids);
  const holds = tests.map(({ name }) => conditions.get(name)!.holds);
  return (session) => {
    if (wanted?.has(session.id) === false) return false;
    for (let i = 0; i < tests.length; i++) {
      if (holds[i]!(session, tests[i]!.value, nowMs) === tests[i]!.excludes) return false;
    }
    return true;
  };
}

/** Reads the arguments from the third on. Returns undefined after an error reply. */
export function readClientFilter(call: AnyDoorCall, idRule: IdRule): ClientFilter | undefined {
  const filter: ClientFilter = { ids: undefined, skipsMe: undefined, tests: [] };
  let at = 2;
  while (at < call.argc) {
    const outcome = readOne(call, at, filter, idRule);
    if (typeof outcome === 'string') {
      call.fail(outcome);
      return undefined;
    }
    at = outcome;
  }
  return filter;
}

/** A filter as it is read: its value, and the call that it is from. */
interface Asked {
  readonly call: AnyDoorCall;
  /** The argument index of the value. */
  readonly at: number;
  readonly value: string;
  readonly excludes: boolean;
}

interface Condition {
  /** Returns the text of an error if the filter's value is wrong. */
  readonly refusal?: (asked: Asked) => string | undefined;
  readonly holds: (session: Client, value: string, nowMs: number) => boolean;
  readonly hasNoOpposite?: true;
}
const clientTypes: Readonly<Record<string, string>> = {
  normal: 'normal', pubsub: 'pubsub', master: 'master', primary: 'master', slave: 'replica', replica: 'replica',
};

const conditions = new Map<string, Condition>(Object.entries({
  id: { holds: ({ id }, value) => id === Number(value) },
  type: {
    refusal: ({ value }) => (Object.hasOwn(clientTypes, value.toLowerCase()) ? undefined : errors.unknownClientType(value)),
    holds: (session, value) => clientTypes[value.toLowerCase()] === typeOf(session),
  },
  user: {
    refusal: ({ call, value }) => (call.server.access.find(value) === undefined ? errors.noSuchUser(value) : undefined),
    holds: ({ who }, value) => who.user === value,
  },
  addr: { holds: ({ connection }, value) => connection.peerAddress === value },
  laddr: { holds: ({ connection }, value) => connection.localAddress === value },
  ip: { holds: ({ connection }, value) => hostOf(connection.peerAddress) === value },
  name: { holds: ({ who: { name } }, value) => name === value && name !== '' },
  'lib-name': { holds: ({ who: { libName } }, value) => libName === value && libName !== '' },
  'lib-ver': { holds: ({ who: { libVersion } }, value) => libVersion === value && libVersion !== '' },
  db: { refusal: refusalOfDb, holds: ({ modes: { db } }, value) => db === Number(value) },
  flags: hasLetters('flags', flagLetters, clientFlags),
  capa: hasLetters('capa', 'r', clientCapabilities),
  maxage: hasLeastSeconds('maxage', ageSeconds),
  idle: hasLeastSeconds('idle', idleSeconds),
} satisfies Record<string, Condition>));

/** The index behind the filter at `at`, or the text of an error. */
function readOne(call: AnyDoorCall, at: number, filter: ClientFilter, idRule: IdRule): number | string {
  const { excludes, name } = wordAt(call, at);
  if (at + 1 === call.argc) return errors.syntax;
  if (name === 'id') return readIds(call, at + 1, filter, idRule, excludes);
  const value = call.latin1(at + 1);
  if (name === 'skipme' && !excludes) {
    if (!/^(yes|no)$/i.test(value)) return errors.syntax;
    filter.skipsMe = value.toLowerCase() === 'yes';
    return at + 2;
  }
  const condition = conditions.get(name);
  if (condition === undefined || (excludes && condition.hasNoOpposite)) return errors.syntax;
  const refusal = condition.refusal?.({ call, at: at + 1, value, excludes });
  if (refusal !== undefined) return refusal;
  filter.tests.push({ name, value, excludes });
  return at + 2;
}

function wordAt(call: AnyDoorCall, at: number): { readonly excludes: boolean; readonly name: string } {
  const word = call.latin1(at).toLowerCase();
  const excludes = word.startsWith('not-');
  return { excludes, name: excludes ? word.slice('not-'.length) : word };
}

/** Reads the ids of a filter, one at least. The list ends at the next filter. */
function readIds(call: AnyDoorCall, first: number, filter: ClientFilter, { least, error, endsAtAnyWord }: IdRule, excludes: boolean): number | string {
  const ids: number[] = [];
  let at = first;
  for (; at < call.argc; at++) {
    const id = call.int(at);
    if (Number.isNaN(id) && at > first && (endsAtAnyWord || isFilter(call, at))) break;
    if (Number.isNaN(id) || id < least) return error;
    ids.push(id);
  }
  if (excludes) for (const id of ids) filter.tests.push({ name: 'id', value: String(id), excludes });
  else filter.ids = [...(filter.ids ?? []), ...ids];
  return at;
}

function isFilter(call: AnyDoorCall, at: number): boolean {
  const { name } = wordAt(call, at);
  return at + 1 < call.argc && (name === 'skipme' || conditions.has(name));
}

function typeOf({ who: { isPrimary, isReplica }, subscriptions }: Client): string {
  if (isPrimary) return 'master';
  if (isReplica) return 'replica';
  return subscriptions === undefined ? 'normal' : 'pubsub';
}

function refusalOfDb({ call, at, excludes }: Asked): string | undefined {
  const name = excludes ? 'NOT-DB' : 'DB';
  const wanted = call.int(at);
  if (Number.isNaN(wanted)) return errors.namedNotInteger(name);
  const { databases } = call.server.config.values;
  return wanted < 0 || wanted >= databases ? errors.filterDbOutOfRange(name, databases - 1) : undefined;
}

function hasLetters(what: string, known: string, lettersOf: (session: Client) => string): Condition {
  return {
    refusal: ({ value, excludes }) =>
      ([...value].every((letter) => known.includes(letter)) ? undefined : errors.filterUnknownLetters(what, excludes ? `NOT-${what.toUpperCase()}` : 'provided', value)),
    holds: (session, value) => [...value].every((letter) => lettersOf(session).includes(letter)),
  };
}

function hasLeastSeconds(name: string, secondsOf: (session: Client, nowMs: number) => number): Condition {
  return {
    refusal({ call, at }) {
      if (Number.isNaN(call.int(at))) return errors.namedNotInteger(name);
      return call.int(at) <= 0 ? errors.filterNotPositive(name) : undefined;
    },
    holds: (session, value, nowMs) => secondsOf(session, nowMs) >= Number(value),
    hasNoOpposite: true,
  };
}

/** Returns the host of an address: `::1` of `[::1]:6379`. */
function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1');
}
