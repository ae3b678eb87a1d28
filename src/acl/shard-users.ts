/** The users of the clients whose scripts a shard runs. It knows the rules of those users that are restricted. */
import type { Control } from '../channel/control.ts';
import { User } from './user.ts';
import { readUser } from './user-lines.ts';

type UserRules = Pick<Control, 'userOfClient' | 'userLines'>;

export class ShardUsers {
  readonly #rules: UserRules;
  readonly #users = new Map<number, User>();
  /** A user that may do nothing. It stands in for a user whose rules are not known. */
  readonly #stranger = new User('', false);
  /** The lines from which `#users` was made. */
  #lines: readonly string[] = [];

  constructor(rules: UserRules) {
    this.#rules = rules;
  }

  /** Returns the user of the client at this position among the door's sessions, or undefined if that user may do everything. */
  of(client: number): User | undefined {
    const number = this.#rules.userOfClient[client]!;
    if (number === 0) return undefined;
    if (this.#lines !== this.#rules.userLines.value) this.#read();
    return this.#users.get(number) ?? this.#stranger;
  }

  /** Returns the rules of the user that `of` has last returned, from which `ofLine` makes it in another thread. */
  lineOf(user: User): string {
    return this.#lines.find((line) => this.#users.get(Number.parseInt(line, 10)) === user) ?? '';
  }

  ofLine(line: string): User {
    return line === '' ? this.#stranger : readUser(line.split(' ').slice(2), false);
  }

  #read(): void {
    this.#lines = this.#rules.userLines.value;
    this.#users.clear();
    for (const line of this.#lines) this.#users.set(Number.parseInt(line, 10), this.ofLine(line));
  }
}

/** Gives shards the lines of users. Those for which there is no room are left out: without rules nothing is allowed. */
export function shareUserLines({ userLines }: UserRules, lines: readonly string[]): void {
  for (let count = lines.length; !userLines.set(lines.slice(0, count));) count = Math.floor(count * 0.9);
}
