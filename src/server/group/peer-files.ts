/** Reads from the other members' statuses what member-files.ts has to know of them. */
import type { Member } from '../../group/member.ts';
import type { Status } from '../../group/status.ts';

/** Hosts of one size report slightly different amounts of memory. */
const sameMemoryShare = 0.98;

export class PeerFiles {
  readonly #member: Pick<Member, 'members' | 'primary' | 'status' | 'statusOf'>;

  constructor(member: Pick<Member, 'members' | 'primary' | 'status' | 'statusOf'>) {
    this.#member = member;
  }

  /** False while the primary is of a release without GROUP DECLARE. */
  get primaryTakesFiles(): boolean {
    const { primary } = this.#member;
    return primary === undefined || primary.filesDigest !== undefined;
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

  #others(own: Status): (Status | undefined)[] {
    return this.#member.members.filter((name) => name !== own.name).map((name) => this.#member.statusOf(name));
  }
}
