/**
 * Has the target refuse the import's writes once a client has written to their database (channel/import-guards.ts).
 *
 * A server knows only of the writes that it has executed itself. So all members of a group are armed from the start,
 * and the import goes on with another primary only if the former one confirms that no client has written.
 */
import { LinkError, Refusal } from '../link-errors.ts';
import { CommandError } from '../usage.ts';
import { Link } from './link.ts';
import type { Progress } from './progress.ts';
import type { Node, Side } from './side.ts';

const tooOld = 'is of an older release, which cannot stop the import when a client writes to it';

export class ImportGuard {
  readonly #progress: Progress;
  readonly #databases = new Set<number>();
  /** The servers that were armed, and those of them that take the import's writes, by their run ids. */
  readonly #servers = new Map<string, Node>();
  #primaryIds: readonly string[] = [];

  constructor(progress: Progress) {
    this.#progress = progress;
  }

  /** Arms the databases that are not armed yet. Throws CommandError. */
  async arm(target: Side, databases: Iterable<number>): Promise<void> {
    await this.follow(target.nodes);
    const added = [...databases].filter((db) => !this.#databases.has(db));
    if (added.length === 0) return;
    for (const node of target.nodes) {
      const refusal = await target.retrying(() => refusalAt(node, 'ARM', added));
      if (refusal === undefined) this.#servers.set(runIdOf(node), node);
      else if (refusal.includes('unknown subcommand')) this.#progress.note(`${target.name} ${tooOld}`);
      else throw new CommandError(`${target.name} says: ${refusal}. Allow that, or add --merge`);
    }
    for (const node of await target.otherMembers()) {
      // A member that could not be armed refuses the import's writes if it becomes the primary.
      const isArmed = (await refusalAt(node, 'ARM', added).catch(() => '')) === undefined;
      if (isArmed) this.#servers.set(runIdOf(node), node);
    }
    for (const db of added) this.#databases.add(db);
    this.#primaryIds = target.nodes.map(runIdOf);
  }

  /** Throws CommandError if a client has written. The import's next write would too, but there may be none. */
  async check(target: Side): Promise<void> {
    const words = commandOf('CHECK', this.#databases);
    await Promise.all(target.nodes.map((node) => target.tryCall(node, 0, ...words)));
  }

  /** Takes the target's present primaries. Throws CommandError if a client may have written to a former one. */
  async follow(primaries: readonly Node[]): Promise<void> {
    const [formerIds, ids] = [this.#primaryIds, primaries.map(runIdOf)];
    if (formerIds.every((id) => ids.includes(id))) return;
    for (const [id, node] of this.#servers) {
      await refusalAt(node, 'CHECK', this.#databases).catch((error: unknown) => {
        if (!(error instanceof LinkError || error instanceof Refusal)) throw error;
        if (!formerIds.includes(id)) return;
        throw new CommandError(
          'the target has restarted or lost its primary, so nobody knows whether a client has written to it. ' +
            'If none has, --flush begins anew',
        );
      });
    }
    this.#primaryIds = ids;
  }
}

/** Resolves with the text of an error reply, or undefined. A tripped guard makes the link throw CommandError. */
async function refusalAt(node: Node, action: string, databases: Iterable<number>): Promise<string | undefined> {
  const link = await Link.open(node.address, { ...node.access, identity: { is: 'process', runId: runIdOf(node) } }, 0);
  try {
    await link.call(...commandOf(action, databases));
    return undefined;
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
