/** Reads from the other members' statuses what member-files.ts has to know of them. */
import type { Member } from '../../group/member.ts';
import { majorityOf, type Status } from '../../group/status.ts';

/** Hosts of one size report slightly different amounts of memory. */
const sameMemoryShare = 0.98;

export class PeerFiles {
  readonly #member: Pick<Member, 'members' | 'status' | 'statusOf'>;

  constructor(member: Pick<Member, 'members' | 'status' | 'statusOf'>) {
    this.#member = member;
  }

  /** Whether another member that holds data may have less memory than this one. That of a witness says nothing about the data. */
  get hasSmallerMember(): boolean {
    const own = this.#member.status();
    const holders = this.#others(own).filter((status) => status !== undefined && status.copyId !== '');
    return own.copyId === '' || holders.some((status) => (status!.memoryBytes ?? 0) < sameMemoryShare * own.memoryBytes!);
  }

  get isLeading(): boolean {
    return this.#member.status().role === 'leading';
  }

  /** Whether all others have these files. A status from before the present settings may have outdated files. */
  allHaveFiles(digest: string): boolean {
    const own = this.#member.status();
    return this.#others(own)
      .every((other) => other?.filesDigest === digest && other.appliedSettings === own.appliedSettings);
  }

  /** Returns the ids of the changes that the files of a majority propose. */
  majorityProposals(): Set<string> {
    const own = this.#member.status();
    const votes = Map.groupBy([own, ...this.#others(own)].flatMap((status) => status?.proposals ?? []), (id) => id);
    const needed = majorityOf(this.#member.members);
    return new Set(votes.keys().filter((id) => votes.get(id)!.length >= needed));
  }

  /** Whether any member is known to have keys. */
  get areKeysHeld(): boolean {
    const own = this.#member.status();
    return [own, ...this.#others(own)].some((status) => status?.hasKeys === true);
  }

  #others(own: Status): (Status | undefined)[] {
    return this.#member.members.filter((name) => name !== own.name).map((name) => this.#member.statusOf(name));
  }
}
