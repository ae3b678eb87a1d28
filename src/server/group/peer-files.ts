/** Reads from the other members' statuses what member-files.ts has to know of them. */
import type { Member } from '../../group/member.ts';
import { majorityOf, type Status, unescapedNames } from '../../group/status.ts';
import { type Digests, namesIn } from '../settings/items.ts';
import type { Majority } from '../settings/proposals.ts';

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

  /** Compares the members' files, also in the items of `former`. A witness whose file lacks an item abstains. */
  majorityFiles(digests: Digests, former: Digests): Majority {
    const own = this.#member.status();
    const files = [own, ...this.#others(own)].flatMap((status) => {
      const isSame = status?.filesDigest === own.filesDigest;
      const told = isSame ? digests : status?.fileDigests && unescapedNames(status.fileDigests);
      return told === undefined ? [] : [{ told, isWitness: status!.copyId === '' }];
    });
    const { members } = this.#member;
    return new Map(namesIn(former, ...files.map(({ told }) => told)).flatMap((name) => {
      const voters = files.filter(({ told, isWitness }) => told.has(name) || !isWitness);
      const needed = Math.min(majorityOf(members), files.length === members.length ? voters.length : Infinity);
      const votes = [...Map.groupBy(voters, ({ told }) => told.get(name))];
      return votes.filter(([, { length }]) => length >= needed).map(([digest]) => [name, digest]);
    }));
  }

  #others(own: Status): (Status | undefined)[] {
    return this.#member.members.filter((name) => name !== own.name).map((name) => this.#member.statusOf(name));
  }
}
