/** Asks the members of a group how they see it. */
import { type GroupState, groupStateOf } from '../../health/group-state.ts';
import { type Health, healthOf } from '../../health/health.ts';
import { type Fields, fieldsOf } from '../../health/info-fields.ts';
import { type Access, type Address, withClient } from '../connect.ts';
import { askSettings } from './differences.ts';

export interface Answer {
  readonly group: GroupState;
  readonly health: Health;
  readonly info: Fields;
  readonly settings?: ReadonlyMap<string, string>;
}

/** Rejects if the server does not answer, or is in no group. */
export async function askGroup(address: Address, access: Access): Promise<Answer> {
  // With `all`, a member that presents itself as the primary tells its own role.
  const [text, settings] = await withClient(address, access, async (client) =>
    [await client.text('INFO', 'all'), await askSettings(client)] as const);
  const info = fieldsOf(text);
  const group = groupStateOf(info);
  if (group === undefined) throw new NoMemberError('it is not a member of a group');
  return { group, health: healthOf({ info: text }), info, settings };
}

export class NoMemberError extends Error {
  override readonly name = 'NoMemberError';
}
