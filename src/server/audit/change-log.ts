/** Leaves a log line and an event for each of the commands of audit/changes.ts. A flood of one command is summed up, and hides no other. */
import { shortText } from '../../audit/changes.ts';
import type { Node } from '../../commands/call/node.ts';
import { fullNames } from '../../commands/table/table.ts';
import type { ClientLabel } from '../../door/clients/label.ts';

/** The calls of one command within one period. */
interface Period {
  count: number;
  /** Some of those who have sent the ones that are summed up. */
  readonly senders: Set<string>;
}

const [periodSeconds, linesPerPeriod] = [10, 10];
const sendersMax = 5;
const eventsMax = 50;

export class ChangeLog {
  /** The newest comes first. */
  readonly recent: { readonly atMs: number; readonly text: string }[] = [];
  readonly #host: Pick<Node, 'clock' | 'logger'>;
  readonly #periods = new Map<string, Period>();

  constructor(host: Pick<Node, 'clock' | 'logger'>) {
    this.#host = host;
  }

  /** `details` is text that is safe to show. */
  note(id: number, details: readonly string[], label: ClientLabel | undefined): void {
    const command = fullNames[id]!.replace('|', ' ').toUpperCase();
    const period = this.#periods.get(command) ?? this.#begin(command, 0);
    if (++period.count <= linesPerPeriod) this.#tell(`${[command, ...details].join(' ')} by ${senderOf(label)}`);
    else if (period.senders.size <= sendersMax) period.senders.add(senderOf(label));
  }

  /** Tells the sums that are due, before the process ends. */
  flush(): void {
    for (const [command, period] of this.#periods) this.#sumUp(command, period);
  }

  #begin(command: string, count: number): Period {
    const period = { count, senders: new Set<string>() };
    this.#periods.set(command, period);
    setTimeout(() => {
      // A flood that goes on gets only sums.
      if (period.count > 2 * linesPerPeriod) this.#begin(command, linesPerPeriod);
      else this.#periods.delete(command);
      this.#sumUp(command, period);
    }, periodSeconds * 1000).unref();
    return period;
  }

  #sumUp(command: string, { count, senders }: Period): void {
    if (senders.size === 0) return;
    const named = [...senders].slice(0, sendersMax).join(', ') + (senders.size > sendersMax ? ' and others' : '');
    this.#tell(`${count - linesPerPeriod} more ${command} within ${periodSeconds} s by ${named}`);
    senders.clear();
  }

  #tell(text: string): void {
    this.#host.logger.notice(text);
    this.recent.unshift({ atMs: this.#host.clock.now(), text: `${text}.` });
    this.recent.splice(eventsMax);
  }
}

function senderOf(label: ClientLabel | undefined): string {
  if (label === undefined) return 'a client that has gone';
  return `user ${shortText(label.user)} at ${shortText(label.address)}${label.name === '' ? '' : ` (${shortText(label.name)})`}`;
}
