/**
 * Keeps Redis and Valkey replicas from diverging. They skip a command that they do not know, and tell their primary
 * nothing. So the stream stops before a command that not all of them know (command-needs.ts), while the replica is
 * asked at its own port. If it lacks the command its link ends, and it keeps the data from before.
 *
 * The question is the command without arguments. Redis answers "unknown command" or "wrong number of arguments" even
 * before a login.
 */
import { crypto } from '../../base/lazy-modules.ts';
import { replicaLacks } from '../../protocol/replication-errors.ts';
import type { Backlog } from '../../replication/backlog.ts';
import { loginWords } from '../../socket/node-connection.ts';
import type { Host } from '../host.ts';
import { NeedScanner } from './command-needs.ts';
import type { Feed } from './feed.ts';
import { PrimaryConnection } from './primary-connection.ts';
import type { Replica, StreamGuard } from './replica.ts';

export type AskingHost = Pick<Host, 'access' | 'clock' | 'config' | 'door' | 'logger'>;

/** A replica whose link was ended. */
interface Stopped {
  readonly need: string;
  readonly historyId: string;
  isBeingAsked: boolean;
}

const answerMsMax = 5000;

export class ForeignReplicas {
  readonly #host: AskingHost;
  readonly #feed: Feed;
  /** By the replica's address. */
  readonly #stopped = new Map<string, Stopped>();

  constructor(host: AskingHost, feed: Feed) {
    this.#host = host;
    this.#feed = feed;
  }

  /**
   * Returns an error for a replica that wants to go on where its link was ended. A full sync might bring a type at
   * which it exits, so it gets one only when it has given up that history. It is asked again in case of an upgrade.
   */
  refusalOf(replica: Replica, historyId: string | undefined): string | undefined {
    const stopped = this.#stopped.get(replica.name);
    if (stopped === undefined || stopped.historyId !== historyId) {
      this.#stopped.delete(replica.name);
      return undefined;
    }
    if (!stopped.isBeingAsked) void this.#askAgain(replica, stopped);
    return replicaLacks(stopped.need);
  }

  /** Returns undefined for a Tessera, which ends its link by itself, and for a tool, which has no port. */
  guardOf(replica: Replica): StreamGuard | undefined {
    if (replica.checksCommands || replica.syncName !== '' || replica.port === 0 || !replica.usesPsync) return undefined;
    const met = new Set<string>();
    let scanner: NeedScanner | undefined;
    let state: 'scanning' | 'asking' | 'unchecked' = 'scanning';
    const ask = async (need: string): Promise<void> => {
      state = 'asking';
      const knows = await this.#knows(replica, need).catch((error: Error) => this.#warnUnchecked(replica, need, error));
      if (knows === false) return this.#stop(replica, need);
      met.add(need);
      state = knows ? 'scanning' : 'unchecked';
      return this.#feed.pump();
    };
    return (backlog: Backlog, end: number) => {
      if (state === 'unchecked') return end;
      scanner ??= new NeedScanner(backlog, replica.position);
      const need = state === 'scanning' ? scanner.advance(end, met) : undefined;
      if (need !== undefined) void ask(need);
      return Math.min(end, scanner.position);
    };
  }

  #stop({ name, session }: Replica, need: string): void {
    if (this.#feed.replicaOf(session) === undefined) return;
    this.#stopped.set(name, { need, historyId: this.#feed.history.id, isBeingAsked: false });
    this.#host.logger.warning(
      `Ending the link of replica ${name}: it cannot apply the next write, which needs a server that has ${need}`,
    );
    this.#feed.remove(session);
    this.#host.door.closeNow(session);
  }

  #warnUnchecked({ name }: Replica, need: string, { message }: Error): undefined {
    this.#host.logger.warning(
      `Replica ${name} cannot be asked whether it has ${need} (${message}). It skips commands that it lacks`,
    );
    return undefined;
  }

  async #askAgain(replica: Replica, stopped: Stopped): Promise<void> {
    stopped.isBeingAsked = true;
    if (await this.#knows(replica, stopped.need).catch(() => false)) this.#stopped.delete(replica.name);
    stopped.isBeingAsked = false;
  }

  /** Rejects if the replica gives neither of the two answers. */
  async #knows(replica: Replica, command: string): Promise<boolean> {
    const { config, clock } = this.#host;
    const address = { host: replica.ip, port: replica.port };
    const connection = new PrimaryConnection(
      config.values,
      address,
      () => clock.now(),
      () => undefined,
    );
    const timer = setTimeout(() => connection.close('it does not answer'), answerMsMax).unref();
    try {
      await connection.connected();
      connection.send(command);
      let reply = await connection.line();
      const login = reply.startsWith('-NOAUTH') ? this.#loginOf(replica) : undefined;
      if (login !== undefined) {
        connection.sendAll([login, [command]]);
        await connection.line();
        reply = await connection.line();
      }
      if (reply.startsWith('-ERR unknown command')) return false;
      if (reply.startsWith('-ERR wrong number of arguments')) return true;
      throw new Error(`it answers ${JSON.stringify(reply.slice(0, 60))}`);
    } finally {
      clearTimeout(timer);
      connection.close('it has been asked');
    }
  }

  /** Valkey wants a login first. A replica may name any address, so it is told only a password of its own user here. */
  #loginOf({ session }: Replica): string[] | undefined {
    const { access, config } = this.#host;
    const words = loginWords(config.values);
    const digests = access.find(session.who.user)?.passwords;
    return words.length > 0 && digests?.has(crypto().hash('sha256', words.at(-1)!)) === true ? words : undefined;
  }
}
