/**
 * Tells why the server does not listen as configured. `lines` are for the log, in the words that supervisors and the test suites
 * of Redis look for; `message` is the reason for CONFIG SET.
 */
import type { Logger } from '../base/logger.ts';
import { systemReason } from '../config/system-reason.ts';
import { isSkippable } from './bind-address.ts';
import type { PlannedSocket } from './listen-plan.ts';

export class ListenError extends Error {
  override readonly name = 'ListenError';
  readonly lines: readonly string[];

  constructor(message: string, lines: readonly string[], options?: ErrorOptions) {
    super(message, options);
    this.lines = lines;
  }
}

/** Resolves with what `listen` opens, or with undefined if the host lacks an address that is optional. Rejects with ListenError. */
export async function listenOrSkip<Open>(planned: PlannedSocket, logger: Logger, listen: () => Promise<Open>): Promise<Open | undefined> {
  const message = 'Unable to listen on this port. Check server logs.';
  try {
    return await listen();
  } catch (cause) {
    const error = cause as NodeJS.ErrnoException;
    if (error.code === undefined) throw error;
    if (planned.kind === 'unix') throw new ListenError(message, [`Failed opening Unix socket: ${reason(error)}: ${planned.path}`], { cause });
    const { address, port, kind } = planned;
    const line = `Warning: Could not create server TCP listening socket ${address.text}:${port}: ${reason(error)}`;
    if (!isSkippable(address, error.code)) throw new ListenError(message, [line, `Failed listening on port ${port} (${kind}), aborting.`], { cause });
    return void logger.warning(line);
  }
}

/** The C library's words for names that cannot be resolved. */
const resolverReasons: Readonly<Record<string, string>> = {
  EAI_AGAIN: 'Temporary failure in name resolution',
  ENOTFOUND: 'Name or service not known',
};

/**
 * Returns the reason in the form of Redis, which names the call that failed. It is nearly always bind, which Node's system layer
 * does together with other calls.
 */
function reason(error: NodeJS.ErrnoException): string {
  if (error.syscall === 'getaddrinfo') return resolverReasons[error.code ?? ''] ?? systemReason(error);
  return `${error.syscall === 'chmod' ? 'chmod' : 'bind'}: ${systemReason(error)}`;
}
