/** Asks the members of a group how they see it. Everything comes from INFO. */
import { type GroupState, groupStateOf } from '../../health/group-state.ts';
import { type Health, healthOf } from '../../health/health.ts';
import { type Fields, fieldsOf } from '../../health/info-fields.ts';
import { type Access, type Address, withClient } from '../connect.ts';

export interface Answer {
  readonly group: GroupState;
  readonly health: Health;
  readonly info: Fields;
}

/** Rejects if the server does not answer, or is in no group. */
export async function askGroup(address: Address, access: Access): Promise<Answer> {
  const text = await withClient(address, access, (client) => client.text('INFO'));
  const info = fieldsOf(text);
  const group = groupStateOf(info);
  if (group === undefined) throw new NoMemberError('it is not a member of a group');
  return { group, health: healthOf({ info: text }), info };
}

export class NoMemberError extends Error {
  override readonly name = 'NoMemberError';
}
