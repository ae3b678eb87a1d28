/** Adds the conditions among the arguments of EXEC to the client's transaction (commands/transactions/conditions.ts). */
import { keySlot } from '../../base/crc16.ts';
import { fullNames } from '../../commands/table/table.ts';
import { conditionWords } from '../../commands/transactions/conditions.ts';
import { wrongArity } from '../../protocol/errors.ts';
import { Request } from '../../protocol/request.ts';
import type { Session } from '../clients/session.ts';
import type { DoorServices } from '../door-services.ts';

export const conditionId = fullNames.indexOf('get');

/** Leaves `exec` without arguments. Returns the error if they are wrong or the client may not read a key, and else ''. */
export function addConditions(session: Session, exec: Request, { node }: DoorServices, shardCount: number): string {
  const transaction = session.transaction!;
  const wordAt = (i: number): Uint8Array => exec.bytes.subarray(exec.offset(i), exec.offset(i) + exec.length(i));
  transaction.asSent = exec.copy();
  for (let i = 1, count = 0; i < exec.argc; i += count) {
    count = conditionWords.get(exec.text(i).toLowerCase()) ?? Infinity;
    if (i + count > exec.argc) return wrongArity('exec');
    const condition = Request.of(conditionId, [wordAt(i), wordAt(i + 1), count === 3 ? wordAt(i + 2) : new Uint8Array(0)]);
    condition.slot = keySlot(exec.bytes, exec.offset(i + 1), exec.length(i + 1));
    const refusal = session.who.isRestricted ? node.access.refusalOf(session, condition) : '';
    if (refusal !== '') return refusal;
    transaction.addCondition(condition, session.modes.db, shardCount);
  }
  exec.argc = 1;
  return '';
}
