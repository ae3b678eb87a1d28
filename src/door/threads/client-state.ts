/** What moves with a client between its door and the main thread. All of it is plain data. */
import { Request } from '../../protocol/request.ts';
import type { SavedModes } from '../clients/modes.ts';
import type { Session } from '../clients/session.ts';
import { Home } from '../transactions/transaction.ts';

/** What only the main thread changes. */
export interface KnownClient {
  readonly id: number;
  readonly createdMs: number;
  readonly user: string;
  readonly name: string;
  readonly libName: string;
  readonly libVersion: string;
}

/** What is left of a request in another thread. */
export type RequestData = Pick<Request, 'id' | 'slot' | 'argc' | 'args' | 'bytes'>;

export interface ClientState {
  readonly modes: SavedModes;
  readonly lastCommand: number;
  readonly commandCount: number;
  readonly lastInteractionMs: number;
  readonly watchedShards: ReadonlySet<number>;
  readonly watchedKeys: ReadonlySet<string>;
  /** The commands since MULTI, and the CommandFlag bits of all of them. */
  readonly transaction: { readonly commands: readonly RequestData[]; readonly flags: number; readonly isBroken: boolean } | undefined;
}

export function identityOf({ id, who: { createdMs, user, name, libName, libVersion } }: Session): KnownClient {
  return { id, createdMs, user, name, libName, libVersion };
}

/** Takes the state out of a session all of whose commands are answered. */
export function takeState(session: Session): ClientState {
  const { modes, lastCommand, commandCount, lastInteractionMs, watchedShards, watchedKeys, transaction } = session;
  const state = {
    modes: modes.save(), lastCommand, commandCount, lastInteractionMs, watchedShards, watchedKeys,
    transaction: transaction && {
      commands: transaction.commands.map((command) => command.copy()), flags: transaction.whole().flags, isBroken: transaction.isBroken,
    },
  };
  session.forgetWatches();
  session.endTransaction();
  return state;
}

export function putState(session: Session, state: ClientState, shardCount: number): void {
  session.modes.restore(state.modes);
  session.lastCommand = state.lastCommand;
  session.commandCount = state.commandCount;
  session.lastInteractionMs = state.lastInteractionMs;
  if (state.watchedShards.size > 0) session.watchShards(state.watchedShards);
  for (const key of state.watchedKeys) session.watch(key);
  if (state.transaction === undefined) return;
  session.beginTransaction();
  const transaction = session.transaction!;
  transaction.isBroken = state.transaction.isBroken;
  // The rules may have changed since the commands were queued.
  transaction.rulesVersion = -1;
  for (const command of state.transaction.commands) {
    const request = Object.assign(new Request(), command);
    transaction.add(request, state.transaction.flags, Home.severalOrUnknown, session.modes.db, shardCount);
  }
}
