/** Makes the effects of one command a transaction from the moment that it finds out that it has several. */
import type { Call } from '../../commands/call/call.ts';

const transaction = { isOpen: false };

export function beginEffects(call: Call): void {
  if (transaction.isOpen) return;
  transaction.isOpen = true;
  call.effects.beginTransaction();
}

/** Ends the transaction, if there is one. code.ts calls it behind every handler. */
export function endEffects(call: Call): void {
  if (!transaction.isOpen) return;
  transaction.isOpen = false;
  call.effects.endTransaction();
}
