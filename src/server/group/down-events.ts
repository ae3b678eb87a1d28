/** Publishes `+sdown` and `-sdown` as a Sentinel does. Clients that read from replicas choose them anew at these. */
import type { GroupObserver } from '../../commands/call/group.ts';

export class DownEvents {
  readonly #group: GroupObserver;
  readonly #publish: (channel: string, text: string) => void;
  /** The members that were silent at the last look, each as its role and name. Undefined before the first primary. */
  #down: ReadonlySet<string> | undefined;
  #primary: string | undefined;

  constructor(group: GroupObserver, publish: (channel: string, text: string) => void) {
    this.#group = group;
    this.#publish = publish;
  }

  /** Called when a member has fallen silent or answers again, and after a new primary has been announced. */
  look(announced = this.#primary): void {
    this.#primary = announced;
    const { name: groupName, members } = this.#group.view();
    const primary = members.find(({ name }) => name === announced);
    if (primary === undefined) return;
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
          this.#publish(isReachable ? '-sdown' : '+sdown', `${kind} ${text}`);
        }
      }
    }
  }
}
