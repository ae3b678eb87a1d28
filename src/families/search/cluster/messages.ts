/**
 * What nodes ask each other: `_FT.PEER kind question`, where the question and the answer are JSON. A query travels as the client's
 * arguments, which each node parses and checks for itself.
 */
import type { Primary } from '../../../commands/call/peers.ts';
import type { Version } from '../definitions/version.ts';
import type { SearchNode } from '../node.ts';
import type { HitPage, SearchRequest, Statistics } from '../query-tree.ts';
import type { IndexFigures } from '../questions.ts';
import type { Dictionary, IndexDefinition } from '../schema.ts';
import type { SearchCall } from '../search-call.ts';
import { SearchError } from '../search-error.ts';
import type { Settings } from '../settings.ts';
import { onMain } from '../threads/link.ts';
import type { Holding } from './agreement.ts';

/** A question about a node's keys, with what the asking node takes for granted. */
export interface Part {
  readonly index: string;
  /** The name or alias that the client has used. */
  readonly name?: string;
  /** The definition's fingerprint. */
  readonly definition: string;
  /** The slots of the node that is asked. */
  readonly slots: string;
  readonly reader?: string | undefined;
}

export interface QueryPart extends Part {
  readonly command: 'search' | 'aggregate' | 'hybrid-text' | 'hybrid-vector' | 'spellcheck';
  readonly settings: Settings;
  readonly variant?: Variant | undefined;
  /** The query and its options. */
  readonly words: readonly string[];
  readonly statistics?: Statistics | undefined;
}

/** What is asked beyond the client's words. With `isBare` no values are read. */
export type Variant = Pick<SearchRequest, 'keys' | 'profile'> & { readonly isBare?: boolean };

export interface Change {
  /** The command with its name. */
  readonly words: readonly string[];
  readonly writer?: string | undefined;
  /** The address of the node that a client has sent it to. */
  readonly origin?: string | undefined;
}

/** The question and the answer of each kind. */
export interface Messages {
  holding: [object, Holding];
  apply: [Change, null];
  version: [Version, null];
  /** The milliseconds since the index was last used or added to. */
  idle: [{ readonly index: string }, number];
  /** Only for the first primary. It drops `idleIndex` if that is idle on all, and does nothing if the same primaries have agreed on `unlessAgreed`. */
  agree: [{ readonly change?: Change; readonly idleIndex?: string; readonly unlessAgreed?: Version }, readonly IndexDefinition[]];
  /** Only for the first primary, after an agreement. */
  dictionary: [{ readonly name: string }, Dictionary['words']];
  figures: [Part, IndexFigures];
  tags: [Part & { readonly field: string }, readonly string[]];
  survey: [QueryPart, Statistics];
  open: [QueryPart, { readonly id: number; readonly page: HitPage }];
  next: [{ readonly id: number }, HitPage];
  close: [{ readonly id: number }, null];
}

export type Kind = keyof Messages;
export type Answerer<Of extends Kind> = (node: SearchNode, question: Messages[Of][0]) => Promise<Messages[Of][1]>;

/** The errors of a node that does not share what a question takes for granted. The asking node tries again after them. */
export const definitionDiffers = 'TRYAGAIN The nodes differ in the definition of the index';
export const slotsDiffer = 'TRYAGAIN Slots have moved during the search';
const noPrimary = 'TRYAGAIN A node is no longer a primary';

const callPeer = onMain('peer', ({ indexes, signal }, primary: Primary, words: readonly string[], timeoutMs: number) => indexes.peers.call(primary, words, timeoutMs, signal));

/** A node that had lost its slots, and has since become a replica. Its keys and definitions are its primary's, so it is left out. */
export class FormerPrimary extends SearchError {
  readonly address: string;

  constructor(address: string) {
    super(noPrimary);
    this.address = address;
  }
}

/** Returns this node among the primaries. Throws if it is a replica. */
export function selfOf({ indexes }: SearchNode): Primary {
  const self = indexes.peers.primaries.find(({ isSelf }) => isSelf);
  if (self === undefined) throw new SearchError(noPrimary);
  return self;
}

/** Returns a function that asks a primary. This node answers for itself with `answerer`. */
export function asking<Of extends Kind>(kind: Of, answerer: Answerer<Of>) {
  return async (node: SearchNode, primary: Primary, question: Messages[Of][0], timeoutMs = 0): Promise<Messages[Of][1]> => {
    if (primary.isSelf) return answerer(node, question);
    const outcome = await callPeer(node, primary, ['_FT.PEER', kind, encode(question)], timeoutMs);
    if ('error' in outcome) {
      node.signal?.throwIfAborted();
      throw new SearchError(outcome.error.startsWith('ERR unknown command') ? `ERR Search needs all primaries to be Tesseras, and the node at ${primary.address} is none` : outcome.error);
    }
    const answer = JSON.parse(outcome.reply) as { value: Messages[Of][1] } | { refusal: string };
    if ('value' in answer) return answer.value;
    if (answer.refusal !== noPrimary) throw new SearchError(answer.refusal);
    throw primary.ranges.length === 0 ? new FormerPrimary(primary.address) : new SearchError(slotsDiffer);
  };
}

/** Writes infinity as a number that is too large, which JSON.parse reads as infinity. */
export function encode(value: unknown): string {
  const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };
  return JSON.stringify(value, (_, each: unknown) => (each === Infinity ? rawJSON('1e999') : each === -Infinity ? rawJSON('-1e999') : each));
}

/** Whether this node alone has all keys. */
export function isAlone({ indexes }: SearchNode): boolean {
  return indexes.peers.primaries.every(({ isSelf }) => isSelf);
}

/** Whether other nodes take part in a client's command. Two transactions that each lock their node would wait for each other. */
export function needsPeers(call: SearchCall): boolean {
  if (isAlone(call.server)) return false;
  if (call.isAlone) throw new SearchError('ERR Search commands are not allowed in a transaction in a cluster of several primaries');
  return true;
}

/** Waits for all, so that nothing is under way when the first failure is thrown. */
export async function allOf<Value>(promises: readonly Promise<Value>[]): Promise<Value[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
