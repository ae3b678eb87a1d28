/** Has other members execute a command, each time on a connection of its own. They execute it themselves, and pass it on to nobody. */
import { memberUser } from '../../commands/acl/access.ts';
import type { Words } from '../../commands/call/group.ts';
import { Link, type Loss, noPassword } from '../../forward/link.ts';
import { contentOf } from '../../forward/replies.ts';
import type { Member } from '../../group/member.ts';
import { addressOf, addressText, parseStatus, type Status } from '../../group/status.ts';
import { encodeWords } from '../../protocol/encode-request.ts';
import { connectToNode, loginWords } from '../../socket/node-connection.ts';
import { after } from '../doors/forwarding.ts';
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'clock' | 'config'>;

export class MemberCalls {
  readonly me: string;
  readonly #host: Surroundings;
  readonly #member: Member;
  readonly #prepared = new Map<string, Link>();

  constructor(host: Surroundings, me: string, member: Member) {
    this.#host = host;
    this.me = me;
    this.#member = member;
  }

  /** Returns the command with which this member logs in at another; no words if there is no password. */
  loginAt(name: string): string[] {
    return this.keyLoginAt(name) ?? loginWords(this.#host.config.values);
  }

  keyLoginAt(name: string): string[] | undefined {
    return keyLogin(this.#member.statusOf(name), this.#member.kept?.roster.settings?.key);
  }

  /** Resolves with the replies of the other members that answer in time. */
  async askOthers(
    words: Words, timeoutMs: number, address?: string, mayAsk?: (name: string) => Promise<boolean>,
  ): Promise<Buffer[]> {
    const isMeant = (name: string): boolean => address === undefined || address === addressText(name);
    const names = this.#member.members.filter((name) => name !== this.me && isMeant(name) && this.#member.statusOf(name) !== undefined);
    const ask = async (name: string): Promise<Buffer | Loss | undefined> =>
      (mayAsk === undefined || await mayAsk(name) ? await this.call(name, words, timeoutMs) : undefined);
    return (await Promise.all(names.map(ask))).filter((reply) => reply instanceof Uint8Array);
  }

  async call(name: string, words: Words, timeoutMs: number): Promise<Buffer | Loss> {
    const result = await this.callAll(name, [words], timeoutMs);
    return Array.isArray(result) ? result[0]! : result;
  }

  async callAll(name: string, commands: readonly Words[], timeoutMs: number): Promise<Buffer[] | Loss> {
    const prepared = this.#prepared.get(name);
    this.#prepared.delete(name);
    const link = prepared?.isOpen === true ? prepared : this.#open(name);
    // The time counts from the last progress, since a call takes three round trips.
    const look = (): void => {
      if (link.silentMs >= timeoutMs) link.close();
      else cancel = after(timeoutMs - link.silentMs, look);
    };
    let cancel = after(timeoutMs, look);
    const result = await link.call(Buffer.concat(commands.map(encodeWords)), commands.length);
    cancel();
    link.close();
    return result;
  }

  /** Connects to the members that answer, so that the next call to each takes one round trip. */
  prepare(): void {
    this.closePrepared();
    const names = this.#member.members.filter((name) => this.#member.statusOf(name) !== undefined);
    for (const name of names) this.#prepared.set(name, this.#open(name));
  }

  closePrepared(): void {
    for (const link of this.#prepared.values()) link.close();
    this.#prepared.clear();
  }

  #open(name: string): Link {
    const { values } = this.#host.config;
    const login = this.loginAt(name);
    const link = new Link({
      soon: setImmediate, onClose() {}, uptimeMs: () => this.#host.clock.uptimeMs(),
      connect: ({ host, port }, onConnected) => connectToNode({ ...values, 'tls-cluster': values['tls-replication'] }, host, port, onConnected),
    }, { ...addressOf(name), address: name, isUp: true }, 0);
    const isMeant = (reply: Buffer): boolean => {
      const status = parseStatus(contentOf(reply).toString('latin1'));
      return status?.name === name && this.#member.belongs(status);
    };
    const logins = login.length > 0 ? [{ words: login, tolerates: noPassword }] : [];
    link.open([...logins, { words: ['GROUP', 'TELL'], isMeant }]);
    return link;
  }
}

/** Returns the login with the group's key if a member has told that it accepts one. */
export function keyLogin(status: Status | undefined, key: string | undefined): string[] | undefined {
  return key !== undefined && (status?.appliedSettings ?? '') !== '' ? ['AUTH', memberUser, key] : undefined;
}
