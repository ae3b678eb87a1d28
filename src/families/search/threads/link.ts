/**
 * Calls between the main thread and the search thread. Both load the same code, so a function is known to both by the name that `remote` gives it.
 * Arguments and results are plain data. All letters of a turn go in one message.
 */
import type { MessagePort } from 'node:worker_threads';
import { lookAtAlarms } from '../../../base/clock.ts';
import type { Indexes } from '../../../commands/call/indexes.ts';
import type { Peers } from '../../../commands/call/peers.ts';
import type { Answer } from '../questions.ts';
import { SearchError } from '../search-error.ts';

/** The node as both threads have it. */
export interface SearchNode {
  readonly indexes: Pick<Indexes, 'control' | 'clock'> & { readonly peers: PeersView; readonly main?: Link };
  /** Ends what shards and other nodes are doing for a query. Its reason is a SearchError. */
  readonly signal?: AbortSignal | undefined;
}

export type PeersView = Omit<Peers, 'call'>;
export type MainNode = SearchNode & { readonly indexes: Indexes };

interface Call {
  /** 0 asks for no answer. */
  readonly id: number;
  readonly name: string;
  readonly words: unknown[];
  readonly mayAbort?: true;
}

type Letter = Call | ({ readonly id: number } & ({ readonly abort: string } | Answer));

const functions = new Map<string, (node: never, ...words: never) => unknown>();

/** Returns a function that has the thread at the other end of a link execute `work`. */
export function remote<Words extends unknown[], Result, Node extends SearchNode = SearchNode>(name: string, work: (node: Node, ...words: Words) => Promise<Result>) {
  functions.set(name, work);
  return (link: Link, signal: AbortSignal | undefined, ...words: Words) => link.call(name, words, signal) as Promise<Result>;
}

/** Returns `work` as a function that the main thread executes, whichever thread calls it. */
export function onMain<Words extends unknown[], Result>(name: string, work: (node: MainNode, ...words: Words) => Promise<Result>) {
  const call = remote(name, work);
  return (node: SearchNode, ...words: Words): Promise<Result> => (node.indexes.main === undefined ? work(node as MainNode, ...words) : call(node.indexes.main, node.signal, ...words));
}

/** As `onMain`, for what nobody waits for. It is done before the results of all that follows arrive. */
export function noteOnMain<Words extends unknown[]>(name: string, note: (node: SearchNode, ...words: Words) => void) {
  functions.set(name, note);
  return (node: SearchNode, ...words: Words): void => (node.indexes.main === undefined ? note(node, ...words) : node.indexes.main.post({ id: 0, name, words }));
}

export class Link {
  /** May return a call that comes first in the message which is leaving. */
  headOfMessage: (() => Call | undefined) | undefined;
  readonly #port: MessagePort;
  readonly #indexes: () => SearchNode['indexes'];
  /** The calls of this end, and those of the other, by their ids. */
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  readonly #running = new Map<number, AbortController>();
  #letters: Letter[] = [];
  #callCount = 0;

  constructor(port: MessagePort, indexes: () => SearchNode['indexes']) {
    this.#port = port;
    this.#indexes = indexes;
    port.on('message', (letters: readonly Letter[]) => {
      lookAtAlarms();
      for (const letter of letters) this.#read(letter);
    });
  }

  async call(name: string, words: unknown[], signal: AbortSignal | undefined): Promise<unknown> {
    const id = ++this.#callCount;
    const answered = new Promise<Answer>((resolve) => { this.#waiting.set(id, resolve); });
    this.post({ id, name, words, ...(signal && { mayAbort: true }) });
    return valueOf(await cancelledBy(signal, answered, () => this.post({ id, abort: (signal!.reason as Error).message })));
  }

  post(letter: Letter): void {
    if (this.#letters.push(letter) === 1) setImmediate(() => this.#send());
  }

  /** Fails the calls of both ends. */
  fail(error: SearchError): void {
    for (const answer of this.#waiting.values()) answer({ refusal: error.message });
    for (const controller of this.#running.values()) controller.abort(error);
    this.#port.close();
  }

  #send(): void {
    const letters = this.#letters;
    this.#letters = [];
    try {
      const head = this.headOfMessage?.();
      this.#port.postMessage(head === undefined ? letters : [head, ...letters]);
    } catch (defect) {
      for (const letter of letters) this.#refuse(letter, defect);
    }
  }

  /** Fails the call that waits for a letter which could not be sent. */
  #refuse(letter: Letter, defect: unknown): void {
    if ('name' in letter && letter.id !== 0) this.#read({ id: letter.id, defect });
    else if (!('name' in letter || 'abort' in letter)) this.post({ id: letter.id, defect: new Error(String(defect)) });
  }

  #read(letter: Letter): void {
    if ('name' in letter) return void this.#execute(letter);
    if ('abort' in letter) return this.#running.get(letter.id)?.abort(new SearchError(letter.abort));
    this.#waiting.get(letter.id)!(letter);
    return void this.#waiting.delete(letter.id);
  }

  async #execute({ id, name, words, mayAbort }: Call): Promise<void> {
    const signal = mayAbort && this.#running.set(id, new AbortController()).get(id)!.signal;
    const work = functions.get(name) as (node: SearchNode, ...all: unknown[]) => Promise<unknown>;
    const outcome = work({ indexes: this.#indexes(), signal }, ...words);
    if (id === 0) return;
    const answer = await outcome.then((value): Answer => ({ value }), (error: unknown) => (error instanceof SearchError ? { refusal: error.message } : { defect: error }));
    this.#running.delete(id);
    this.post({ id, ...answer });
  }
}

export function valueOf(answer: Answer): unknown {
  if ('value' in answer) return answer.value;
  throw 'refusal' in answer ? new SearchError(answer.refusal) : answer.defect;
}

/** Waits for `outcome`, and calls `cancel` if the signal is aborted before that. */
export async function cancelledBy<Value>(signal: AbortSignal | undefined, outcome: Promise<Value>, cancel: () => void): Promise<Value> {
  if (signal?.aborted === true) cancel();
  signal?.addEventListener('abort', cancel);
  try {
    return await outcome;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}
