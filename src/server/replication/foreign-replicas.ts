/**
 * Keeps Redis and Valkey replicas from diverging. They skip a command that they do not know, and tell their primary
 * nothing. So the stream stops before a command that not all of them know (command-needs.ts), while the replica is
 * asked at its own port. If it lacks the command its link ends, and it keeps the data from before. So it is if it
 * cannot be asked, unless its greeting has told enough (told-commands.ts).
 *
 * The question is the command without arguments. Redis answers "unknown command" or "wrong number of arguments" even
 * before a login.
 */
import { crypto } from '../../base/lazy-modules.ts';
import { replicaLacks, replicaNotAsked } from '../../protocol/replication-errors.ts';
import type { Backlog } from '../../replication/backlog.ts';
import { loginWords } from '../../socket/node-connection.ts';
import type { Host } from '../host.ts';
import { needs, NeedScanner } from './command-needs.ts';
import type { Feed } from './feed.ts';
import { valkeyVersion } from './greeting.ts';
import { PrimaryConnection } from './primary-connection.ts';
import type { Replica, StreamGuard } from './replica.ts';
import { toldCommands } from './told-commands.ts';

export type AskingHost = Pick<Host, 'access' | 'clock' | 'config' | 'door' | 'logger'>;

/** A replica whose link was ended. */
interface Stopped {
  readonly need: string;
  readonly historyId: string;
  /** The error that it gets when it comes again. */
  refusal: string;
  isBeingAsked: boolean;
}

/** Whether a replica has a command, or the reason why it could not be asked. */
type Answer = boolean | Error;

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
   * which it exits, so it gets one only when it has given up that history. It is asked again, since it may have
   * been upgraded, or may answer by now.
   */
  refusalOf(replica: Replica, historyId: string | undefined): string | undefined {
    const stopped = this.#stopped.get(replica.name);
    if (stopped === undefined || stopped.historyId !== historyId) {
      this.#stopped.delete(replica.name);
      return undefined;
    }
    if (!stopped.isBeingAsked) void this.#askAgain(replica, stopped);
    return stopped.refusal;
  }

  /** Returns undefined for a Tessera, which ends its link by itself, and for a tool, which greets unlike a server. */
  guardOf(replica: Replica): StreamGuard | undefined {
    const isServer = replica.usesPsync && replica.knowsNewIds && replica.hasToldPort;
    if (replica.checksCommands || replica.syncName !== '' || !isServer) return undefined;
    const met = new Set<string>();
    let scanner: NeedScanner | undefined;
    let isAsking = false;
    const ask = async (need: string): Promise<void> => {
      isAsking = true;
      const answer = await this.#ask(replica, need);
      if (answer === true) met.add(need);
      if (answer instanceof Error) for (const command of toldCommands(replica)) met.add(command);
      if (!met.has(need)) return this.#stop(replica, need, answer);
      isAsking = false;
      return this.#feed.pump();
    };
    return (backlog: Backlog, end: number) => {
      scanner ??= new NeedScanner(backlog, replica.position);
      const need = isAsking ? undefined : scanner.advance(end, met);
      if (need !== undefined) void ask(need);
      return Math.min(end, scanner.position);
    };
  }

  #stop({ name, session }: Replica, need: string, answer: Answer): void {
    if (this.#feed.replicaOf(session) === undefined) return;
    const refusal = refusalFor(need, answer);
    this.#stopped.set(name, { need, historyId: this.#feed.history.id, refusal, isBeingAsked: false });
    const reason =
      answer instanceof Error
        ? `the next write needs ${need}, and it cannot be asked whether it has that (${answer.message}). ` +
          'It goes on once it answers at that address: check its replica-announce-ip, replica-announce-port and ' +
          'protected-mode. A Valkey has to accept the masterauth or requirepass of this server'
        : `it cannot apply the next write, which needs a server that has ${need}. Upgrade it. Or delete what it ` +
          'cannot hold, and send it REPLICAOF NO ONE and then REPLICAOF';
    this.#host.logger.warning(`Ending the link of replica ${name}: ${reason}`);
    this.#feed.remove(session);
    this.#host.door.closeNow(session);
  }

  async #askAgain(replica: Replica, stopped: Stopped): Promise<void> {
    const { need } = stopped;
    stopped.isBeingAsked = true;
    const answer = await this.#ask(replica, need);
    stopped.isBeingAsked = false;
    stopped.refusal = refusalFor(need, answer);
    const hasIt = answer instanceof Error ? toldCommands(replica).includes(need) : answer;
    if (hasIt) this.#stopped.delete(replica.name);
  }

  async #ask(replica: Replica, command: string): Promise<Answer> {
    if (replica.port === 0) return new Error('it announces no port');
    const { config, clock } = this.#host;
    // A replica announces its port for TLS if its link uses TLS.
    const address = { host: replica.ip, port: replica.port, overTls: replica.session.connection.kind === 'tls' };
    let connection: PrimaryConnection | undefined;
    const timer = setTimeout(() => connection?.close('it does not answer'), answerMsMax).unref();
    try {
      connection = new PrimaryConnection(
        config.values,
        address,
        () => clock.now(),
        () => undefined,
      );
      await connection.connected();
      if (!(await this.#knows(connection, replica, command))) return false;
      // Behind a tunnel or a NAT the address may lead back to this server. An older Tessera greets as a Valkey.
      const isOther =
        replica.valkeyVersion !== valkeyVersion && (await this.#knows(connection, replica, needs.tessera));
      return isOther ? new Error('a Tessera answers at its address') : true;
    } catch (error) {
      return error as Error;
    } finally {
      clearTimeout(timer);
      connection?.close('it has been asked');
    }
  }

  /** Rejects if the replica gives neither of the two answers. */
  async #knows(connection: PrimaryConnection, replica: Replica, command: string): Promise<boolean> {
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
  }

  /** Valkey wants a login first. A replica may name any address, so it is told only a password of its own user here. */
  #loginOf({ session }: Replica): string[] | undefined {
    const { access, config } = this.#host;
    const words = loginWords(config.values);
    const digests = access.find(session.who.user)?.passwords;
    return words.length > 0 && digests?.has(crypto().hash('sha256', words.at(-1)!)) === true ? words : undefined;
  }
}

function refusalFor(need: string, answer: Answer): string {
  return answer instanceof Error ? replicaNotAsked(need) : replicaLacks(need);
}
