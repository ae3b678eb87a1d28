/** Why a write is refused that could not be saved. */
import type { LogControl } from '../../effects/log-control.ts';
import { errnoText } from '../../base/errno-text.ts';
import * as errors from '../../protocol/errors.ts';

/** Returns the error with which writes are refused while they cannot be saved. */
export function unsavedError({ refusal }: LogControl): string {
  return errors.misconfAof(errnoText(refusal));
}
