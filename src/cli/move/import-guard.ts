/**
 * Has the target refuse the import's writes once a client has written to their database (channel/import-guards.ts).
 *
 * A server knows only of the writes that it has executed itself. So all members of a group are armed from the start,
 * and the import goes on with another primary only if the former one confirms that no client has written, and the ids
 * of their replication histories show that no third one has led in between.
 */
import { fieldsOf } from '../../health/info-fields.ts';
import { LinkError, Refusal } from '../link-errors.ts';
import { CommandError } from '../usage.ts';
import { Link } from './link.ts';
import type { Progress } from './progress.ts';
import type { Node, Side } from './side.ts';

const tooOld = 'is of an older release, which cannot stop the import when a client writes to it';
const unknown = 'unknown subcommand';

export class ImportGuard {
  readonly #progress: Progress;
  readonly #databases = new Set<number>();
  /** The servers that take the import's writes, as they were when they were accepted. */
  #primaries: readonly Node[] = [];
  /** The run ids of the servers that have no guards. */
  readonly #unguarded = new Set<string>();
  /** Several links may notice a failover at once, and one must not resume what another has claimed. */
  #followed: Promise<unknown> = Promise.resolve();

  constructor(progress: Progress) {
    this.#progress = progress;
  }

  /** Arms the databases that are not armed yet. Throws CommandError. */
  async arm(target: Side, databases: Iterable<number>): Promise<void> {
    await this.follow(target.nodes).catch((error: unknown) => {
      // The guards refuse the import's writes until the failover has been followed.
      if (!(error instanceof LinkError)) throw error;
    });
    const added = [...databases].filter((db) => !this.#databases.has(db));
    if (added.length === 0) return;
    for (const node of target.nodes) {
      const reply = await target.retrying(() => replyAt(node, commandOf('ARM', added)));
      if (reply.includes(unknown)) {
        this.#unguarded.add(runIdOf(node));
        this.#progress.note(`${target.name} ${tooOld}`);
      } else if (reply !== 'OK') throw new CommandError(`${target.name} says: ${reply}. Allow that, or add --merge`);
    }
    // A member that could not be armed refuses the import's writes if it becomes the primary.
    for (const node of await target.otherMembers()) await replyAt(node, commandOf('ARM', added)).catch(() => '');
    for (const db of added) this.#databases.add(db);
  }

  /** Throws CommandError if a client has written. The import's next write would too, but there may be none. */
  async check(target: Side): Promise<void> {
    const words = commandOf('CHECK', this.#databases);
    const checkOver = async (link: Link): Promise<void> => {
      if ((await link.tryCall(...words)) !== 'SUSPENDED') return;
      link.close();
      throw new LinkError('its primary has changed');
    };
    await Promise.all(target.nodes.map((node) => target.use(node, 0, checkOver)));
  }

  /**
   * Takes the target's present primaries. Throws CommandError if a client may have written to a former one, and
   * LinkError if a failover is not complete.
   */
  follow(primaries: readonly Node[]): Promise<void> {
    // The side changes the address of a group's node.
    const copies = primaries.map((node) => ({ ...node }));
    const followed = this.#followed.then(() => this.#take(copies));
    this.#followed = followed.catch(() => undefined);
    return followed;
  }

  async #take(primaries: readonly Node[]): Promise<void> {
    if (this.#databases.size > 0) for (const former of this.#primaries) await this.#handOver(former, primaries);
    this.#primaries = primaries;
  }

  async #handOver(former: Node, primaries: readonly Node[]): Promise<void> {
    const same = primaries.find((node) => runIdOf(node) === runIdOf(former));
    if (same !== undefined && historyOf(same) === historyOf(former)) return;
    if (primaries.some((node) => [historyOf(former), formerHistoryOf(former)].includes(historyOf(node)))) {
      throw new LinkError('its primary is changing');
    }
    const successor = primaries.find((node) => formerHistoryOf(node) === historyOf(former));
    if (!this.#unguarded.has(runIdOf(former))) {
      const reply = await replyAt(former, commandOf('CHECK', this.#databases)).catch((error: unknown) => {
        throw error instanceof LinkError || error instanceof Refusal ? doubt('restarted or lost its primary') : error;
      });
      // A primary also begins a new history without a change of role, as for its first replica.
      const hasStayed = same !== undefined && reply === 'OK';
      if (successor === undefined && !hasStayed) throw doubt('changed its primaries in a way that was not followed');
    }
    if (successor !== undefined) await this.#resume(successor);
  }

  async #resume(primary: Node): Promise<void> {
    const claim = await replyAt(primary, commandOf('CLAIM', this.#databases));
    if (claim.includes(unknown)) this.#unguarded.add(runIdOf(primary));
    if (claim !== 'SUSPENDED') return;
    // The claim has to be one of the history that has been judged.
    const info = fieldsOf(await replyAt(primary, ['INFO', 'replication']));
    const isSame = historyOf({ info }) === historyOf(primary);
    if (!isSame || (await replyAt(primary, commandOf('RESUME', this.#databases))) !== 'OK') {
      throw new LinkError('its primary is changing');
    }
  }
}

function doubt(event: string): CommandError {
  return new CommandError(
    `the target has ${event}, so nobody knows whether a client has written to it. If none has, --flush begins anew`,
  );
}

/** Resolves with the text of the reply, which may be an error. A tripped guard makes the link throw CommandError. */
async function replyAt(node: Node, words: readonly string[]): Promise<string> {
  const link = await Link.open(node.address, { ...node.access, identity: { is: 'process', runId: runIdOf(node) } }, 0);
  try {
    return (await link.call(...words)) as string;
  } catch (error) {
    if (error instanceof Refusal) return error.message;
    throw error;
  } finally {
    link.close();
  }
}

function commandOf(action: string, databases: Iterable<number>): string[] {
  return ['CLIENT', 'IMPORT-GUARD', action, ...Array.from(databases, String)];
}

function runIdOf({ info }: Node): string {
  return info.get('run_id')!;
}

function historyOf({ info }: Pick<Node, 'info'>): string {
  return info.get('master_replid')!;
}

function formerHistoryOf({ info }: Node): string {
  return info.get('master_replid2')!;
}
