/** The errors that commands end with. */

/** The arguments make no sense. The message is shown with a hint at --help, and the exit code is 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';

  /** A word in quotes may be a URL in the wrong place, so its login is left out. */
  constructor(message: string, options?: ErrorOptions) {
    super(message.replace(/'(\w+:\/\/|(?=[^' ]*:)).*@/s, "'$1***@"), options);
  }
}

/** The command cannot do what was asked for. The message is shown as it is, and the exit code is 1. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
}

/** Returns the message of an error that the user can act on, and the stack of any other, which is a bug. */
export function failureText(error: unknown): string {
  const isKnown =
    error instanceof CommandError || error instanceof UsageError || (error as NodeJS.ErrnoException).code !== undefined;
  return isKnown ? (error as Error).message : String((error as Error).stack);
}
