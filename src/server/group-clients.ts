/** Has a member of a group serve any client: its doors pass commands on to the primary (src/forward/group), and announces a new one as a Sentinel does. */
import { setTimeout as delay } from 'node:timers/promises';
import { randomHexId } from '../base/random-hex.ts';
import type { Group, GroupView, MemberView } from '../commands/call/group.ts';
import type { Standing } from '../door/threads/forwarding-view.ts';
import type { Peer } from '../forward/router.ts';
import { Message } from '../messages/message.ts';
import { encodeWords } from '../protocol/encode-request.ts';
import { memberStops, primaryUnreachable } from '../protocol/forward-errors.ts';
import type { DoorForwarding } from './forwarding.ts';
import type { Host } from './host.ts';
import { runInternally } from './internal-client.ts';

type Surroundings = Pick<Host, 'door' | 'doors' | 'clock' | 'messages'>;

/** The longest time for which a member that stops goes on passing commands to the new primary. */
const drainMsMax = 500;
/** The time without forwarded commands after which the other members are taken to have turned to the new primary. */
const quietMs = 50;

export class GroupClients {
  readonly #host: Surroundings;
  /** The forwarding of the main thread's own door. */
  readonly #own: DoorForwarding;
  readonly #memberId = randomHexId();
  readonly #stopFollowing: () => void;
  /** The last primary that was announced, and the last that was given the scripts, with its epoch. */
  #announced: MemberView | undefined;
  #prepared = '';
  #changeCount = 0;

  constructor(host: Surroundings, group: Pick<Group, 'view' | 'onChange'>, own: DoorForwarding) {
    this.#host = host;
    this.#own = own;
    this.#stopFollowing = group.onChange(() => this.#follow(group));
    this.#follow(group);
  }

  /** Resolves when the commands that have come before the member handed over are answered. */
  async drain(): Promise<void> {
    const { doors, clock } = this.#host;
    const sentCount = (): number => doors.each('forwardedCount').reduce((sum, count) => sum + count, 0);
    const endMs = clock.uptimeMs() + drainMsMax;
    let busyMs = clock.uptimeMs();
    while (this.#own.group!.takesAllData && clock.uptimeMs() < Math.min(endMs, busyMs + quietMs)) {
      const before = sentCount();
      await delay(5);
      if (sentCount() !== before) busyMs = clock.uptimeMs();
    }
  }

  stop(): void {
    this.#stopFollowing();
    this.#changeCount++;
    this.#tell({ kind: 'failing', error: memberStops }, new Set());
  }

  #tell(standing: Standing, reachable: ReadonlySet<string>, isPrimary = false): void {
    this.#host.doors.each('followGroup', { standing, reachable, isPrimary, memberId: this.#memberId });
  }

  #follow(group: Pick<Group, 'view'>): void {
    const view = group.view();
    const { state, primary, trouble, epoch } = view;
    const reachable = new Set(view.members.filter(({ isReachable }) => isReachable).map(addressOf));
    const change = ++this.#changeCount;
    if (primary === undefined || (state !== 'leading' && state !== 'following')) {
      return this.#tell({ kind: state === 'no-majority' ? 'failing' : 'waiting', error: trouble }, reachable);
    }
    this.#announce(view, primary);
    const peer: Peer = { host: primary.host, port: primary.port, address: addressOf(primary), isUp: true };
    const standing: Standing = state === 'leading' ? { kind: 'leading' } : { kind: 'following', primary: peer };
    const term = `${epoch} ${primary.name}`;
    // The member's own scripts are those of the time when it was the primary.
    const texts = term === this.#prepared ? [] : [...new Set([...(state === 'leading' ? [] : this.#host.door.scripts.texts()), ...this.#host.doors.each('forwardedScripts').flat()])];
    const serve = (): void => {
      if (change !== this.#changeCount) return;
      this.#prepared = term;
      this.#tell(standing, reachable, state === 'leading');
    };
    if (texts.length === 0) return serve();
    this.#tell({ kind: 'waiting', error: primaryUnreachable(peer.address) }, reachable, state === 'leading');
    return void this.#load(texts, state === 'leading' ? undefined : peer).then(serve);
  }

  /** Loads scripts into another member, or into this one. A script that cannot be loaded is left to its clients, who get NOSCRIPT. */
  async #load(texts: readonly string[], peer: Peer | undefined): Promise<void> {
    const commands = texts.map((text) => ['SCRIPT', 'LOAD', Buffer.from(text, 'latin1')]);
    if (peer === undefined) await Promise.allSettled(commands.map((words) => runInternally(this.#host.door, ...words)));
    else await this.#own.group!.links.call(peer, commands.map(encodeWords));
  }

  #announce({ name }: GroupView, primary: MemberView): void {
    const before = this.#announced;
    this.#announced = primary;
    if (before === undefined || before.name === primary.name) return;
    const tell = (channel: string, text: string): void => void this.#host.messages.deliver(new Message().to(Buffer.from(channel)).of(Buffer.from(text)));
    tell('+switch-master', `${name} ${before.host} ${before.port} ${primary.host} ${primary.port}`);
    // Some clients, such as node-redis, look for the primary anew only at this message.
    tell('+slave', `slave ${before.name} ${before.host} ${before.port} @ ${name} ${primary.host} ${primary.port}`);
  }
}

function addressOf({ host, port }: MemberView): string {
  return `${host}:${port}`;
}
