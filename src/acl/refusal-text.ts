/** Returns the error for a client whose command was refused. */
import { rows } from '../commands/table/table.ts';
import * as errors from '../protocol/acl-errors.ts';
import type { Request } from '../protocol/request.ts';
import { Denial } from './judge.ts';

export function refusalText(denial: Denial, user: string, command: string, request: Request): string {
  if (denial === Denial.command) return errors.forbiddenCommand(user, command);
  if (denial === Denial.key) return errors.forbiddenKey;
  if (denial === Denial.channel) return errors.forbiddenChannel;
  if (denial === Denial.database) return errors.forbiddenDatabase;
  return errors.forbiddenPattern(rows[request.id]!.patternOptionOf!(request)!);
}
