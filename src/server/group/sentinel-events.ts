/** The events that a member publishes to its own subscribers, as a Sentinel does. */
import type { GroupObserver } from '../../commands/call/group.ts';
import { addressOf } from '../../group/status.ts';
import { Message } from '../../messages/message.ts';
import type { Host } from '../host.ts';

export type SentinelEvent = readonly [channel: string, text: string];

export function publish({ messages }: Pick<Host, 'messages'>, events: readonly SentinelEvent[]): void {
  for (const [channel, text] of events) messages.deliver(new Message().to(Buffer.from(channel)).of(Buffer.from(text)));
}

/** Returns the events for clients that were last told of the primary `before`, if of any. */
export function switchEvents(groupName: string, before: string | undefined, primary: string): SentinelEvent[] {
  if (before === undefined || before === '' || before === primary) return [];
  const [from, to] = [before, primary].map(addressOf).map(({ host, port }) => `${host} ${port}`);
  return [
    ['+switch-master', `${groupName} ${from} ${to}`],
    // Some clients, such as node-redis, look for the primary anew only at this message.
    ['+slave', `slave ${before} ${from} @ ${groupName} ${to}`],
  ];
}

/** Finds `+sdown` and `-sdown`, at which clients that read from replicas choose them anew. */
export class DownEvents {
  readonly #group: GroupObserver;
  /** The members that were silent at the last look, each as its role and name. Undefined before the first primary. */
  #down: ReadonlySet<string> | undefined;
  #primary: string | undefined;

  constructor(group: GroupObserver) {
    this.#group = group;
  }

  /** Called when a member has fallen silent or answers again, and after a new primary has been announced. */
  look(announced: string | undefined = this.#primary): SentinelEvent[] {
    this.#primary = announced;
    const { name: groupName, members } = this.#group.view();
    const primary = members.find(({ name }) => name === announced);
    if (primary === undefined) return [];
    const events: SentinelEvent[] = [];
    const primaryText = `${groupName} ${primary.host} ${primary.port}`;
    const before = this.#down;
    const down = new Set<string>();
    this.#down = down;
    for (const { name, host, port, role, isReachable } of members) {
      const texts = new Map<string, string>();
      if (name === primary.name) texts.set('master', primaryText);
      else if (role !== 'witness') texts.set('slave', `${name} ${host} ${port} @ ${primaryText}`);
      texts.set('sentinel', `${this.#group.lastHeard(name).runId || name} ${host} ${port} @ ${primaryText}`);
      for (const [kind, text] of texts) {
        if (!isReachable) down.add(`${kind} ${name}`);
        if (before?.has(`${kind} ${name}`) === isReachable) {
          events.push([isReachable ? '-sdown' : '+sdown', `${kind} ${text}`]);
        }
      }
    }
    return events;
  }
}
