/** A connection for copying keys: it carries many commands at a time, and fails when the server cannot serve for now. */
import { type Access, type Address, authWords, openSocket } from '../connect.ts';
import { Connection } from '../connection.ts';
import { expectIdentity } from '../identity.ts';
import { LinkError, Refusal } from '../link-errors.ts';
import { CommandError } from '../usage.ts';
import { bytesOf, commandText, ErrorReply, type Sink, type Value } from './resp-reader.ts';

const passingErrors =
  /^(?:LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|MOVED|ASK|REDIRECT|READONLY|NOREPLICAS|NOSYNCREPLICAS) /;
const guardError = 'IMPORTGUARD ';
const connectMsMax = 10_000;
export const silenceMsMax = 60_000;
/** The name that CLIENT LIST shows. */
export const clientName = 'tessera-move';

export class Link extends Connection {
  /** Called with each message of a subscription. */
  onMessage: ((message: readonly Value[]) => void) | undefined;
  /** Whether MOVED and ASK are replies like others. */
  givesRedirects = false;

  /** Resolves with a link that is logged in and has selected the database. Rejects with LinkError or Refusal. */
  static async open(address: Address, access: Access, db: number, openSink?: (byteLength: number) => Sink): Promise<Link> {
    const link = new Link(openSocket(address, access).setTimeout(connectMsMax), openSink);
    try {
      if (access.login !== undefined) await link.call(...authWords(access.login).map(bytesOf));
      await expectIdentity(access.identity, (...words) => link.call(...words));
      // Reading every key would otherwise make a cache forget which ones are in use. Servers before Redis 7.2 refuse NO-TOUCH.
      await link.ask([['CLIENT', 'SETNAME', clientName], ['CLIENT', 'NO-TOUCH', 'ON']]);
      if (db !== 0) await link.call('SELECT', String(db));
    } catch (error) {
      link.close();
      throw error;
    }
    link.socket.setTimeout(silenceMsMax);
    return link;
  }

  /** What is sent in one turn of the event loop leaves in one write. */
  override send(commands: string | Buffer, count: number): Promise<Value[]> {
    if (this.socket.writableCorked === 0 && commands.length < 4096) {
      this.socket.cork();
      setImmediate(() => this.socket.uncork());
    }
    return super.send(commands, count);
  }

  ask(commands: readonly (readonly string[])[]): Promise<Value[]> {
    return this.send(commands.map(commandText).join(''), commands.length);
  }

  /** Rejects with Refusal in the place of an error reply. */
  async call(...words: readonly string[]): Promise<Value> {
    const [reply] = await this.ask([words]);
    if (reply instanceof ErrorReply) throw new Refusal(reply.text);
    return reply!;
  }

  /** Resolves with undefined in the place of an error reply. */
  async tryCall(...words: readonly string[]): Promise<Value | undefined> {
    const [reply] = await this.ask([words]);
    return reply instanceof ErrorReply ? undefined : reply;
  }

  protected override take(value: Value): void {
    if (value instanceof ErrorReply && value.text.startsWith(guardError)) {
      const reason = value.text.slice(guardError.length);
      const advice = 'It may be incomplete: --merge copies over what it has, and --flush begins anew';
      return this.fail(new CommandError(`the target says that ${reason}, so nothing more is copied. ${advice}`));
    }
    const isPassing = value instanceof ErrorReply && passingErrors.test(value.text);
    if (isPassing && !(this.givesRedirects && redirectOf(value) !== undefined)) return this.fail(new LinkError(value.text));
    if (this.onMessage !== undefined && Array.isArray(value) && (value[0] === 'message' || value[0] === 'pmessage')) return this.onMessage(value as Value[]);
    return super.take(value);
  }
}

/** Returns the address that a MOVED or an ASK names. */
export function redirectOf(reply: Value): string | undefined {
  return reply instanceof ErrorReply ? /^(?:MOVED|ASK) \d+ (\S+)$/.exec(reply.text)?.[1] : undefined;
}
