/**
 * An address is no identity: a node may have been replaced there, or have swapped it with another. So a connection to
 * an address that a node has told, or that was used before, first has the server prove that it is the one meant.
 * This uses only commands that the caller needs anyway, or that it can do without, since users may have few rights.
 */
import { type GroupMember, groupStateOf } from '../health/group-state.ts';
import { fieldsOf } from '../health/info-fields.ts';
import { membersOf } from '../health/members.ts';
import { WrongNode } from './link-errors.ts';

export type Identity =
  /** One node of a cluster, also after its restart. */
  | { readonly is: 'node'; readonly id: string }
  /** Any node of the cluster in which one of these nodes serves slots. */
  | { readonly is: 'in cluster'; readonly ids: readonly string[] }
  /** A member of the group that has these members: the one with the name, if there is a name. */
  | { readonly is: 'in group'; readonly members: readonly string[]; readonly name: string | undefined }
  /** One run of a server. */
  | { readonly is: 'process'; readonly runId: string };

/** A row of CLUSTER SLOTS. The primary is the first of the nodes. */
export type SlotRow = readonly [first: number, last: number, primary: SlotNode, ...replicas: SlotNode[]];
type SlotNode = readonly [host: string | null, port: number, id: string];

/** Sends a command. Rejects with the text of an error reply. */
type Ask = (...words: readonly string[]) => Promise<unknown>;

/** Rejects with WrongNode if the server is another one. A server that refuses to tell passes. */
export async function expectIdentity(identity: Identity | undefined, ask: Ask): Promise<void> {
  if (identity !== undefined && !(await fits(identity, ask))) throw new WrongNode();
}

/** Without a name, any member will do. */
export function inGroup(members: readonly GroupMember[], name?: string): Identity {
  return { is: 'in group', members: members.map(({ address }) => address), name };
}

export function inCluster(rows: readonly SlotRow[]): Identity {
  return { is: 'in cluster', ids: idsIn(rows) };
}

function idsIn(rows: readonly SlotRow[]): string[] {
  return rows.flatMap(([, , ...nodes]) => nodes.map(([, , id]) => String(id)));
}

async function fits(identity: Identity, ask: Ask): Promise<boolean> {
  if (identity.is === 'node') {
    const id = await askIfAllowed(ask, 'CLUSTER', 'MYID');
    if (id !== undefined) return String(id) === identity.id;
    const lines = await askIfAllowed(ask, 'CLUSTER', 'NODES');
    if (lines === undefined) return await fits({ is: 'in cluster', ids: [identity.id] }, ask);
    return membersOf(String(lines)).find(({ flags }) => flags.includes('myself'))?.id === identity.id;
  }
  if (identity.is === 'in cluster') {
    const rows = (await askIfAllowed(ask, 'CLUSTER', 'SLOTS')) as readonly SlotRow[] | undefined;
    return rows === undefined || idsIn(rows).some((id) => identity.ids.includes(id));
  }
  const text = await askIfAllowed(ask, 'INFO', identity.is === 'process' ? 'server' : 'group');
  if (text === undefined) return true;
  const info = fieldsOf(String(text));
  if (identity.is === 'process') return info.get('run_id') === identity.runId;
  const group = groupStateOf(info);
  if (group === undefined || group.myself !== (identity.name ?? group.myself)) return false;
  // A member is named after its address, so only the other members tell one group from another.
  const others = identity.members.filter((name) => name !== group.myself);
  return others.length === 0 || group.members.some(({ address }) => others.includes(address));
}

/** Resolves with undefined if the user may not send the command, or the server does not know it. */
async function askIfAllowed(ask: Ask, ...words: readonly string[]): Promise<unknown> {
  return await ask(...words).catch((error: Error) => {
    if (error.message.includes('cluster support disabled')) throw new WrongNode();
    if (!/^(NOPERM|ERR) /.test(error.message) || error.message.includes('max number of clients')) throw error;
  });
}
