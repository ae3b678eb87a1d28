/**
 * The limits of what a request may claim before anything is allocated for it. All parsers of a server share one object, so that
 * CONFIG SET takes effect at once.
 */
export interface RequestLimits {
  /** The length of the longest argument (`proto-max-bulk-len`). */
  maxBulkBytes: number;
  /** The greatest number of arguments of a command. */
  maxArguments: number;
  /** The length of the longest line, at least 8. A line is an inline command, or the text up to the CR of a '*' or a '$'. */
  maxInlineBytes: number;
}

/** The most bytes of a command or a transaction, since arguments have int32 offsets. */
export const MAX_COMMAND_BYTES = 0x7fff_ffff;

/** A client that has not logged in may send enough for AUTH or HELLO, and no more. */
export const MAX_ARGUMENTS_BEFORE_AUTH = 10;
export const MAX_BULK_BYTES_BEFORE_AUTH = 16_384;

/**
 * The limits for the node's own clients. They are wide, since what was stored once must be loaded again, whatever the
 * configuration says now.
 */
export const internalRequestLimits: RequestLimits = { maxBulkBytes: 2 ** 31 - 1, maxArguments: 2 ** 31 - 1, maxInlineBytes: 64 * 1024 };

/** Returns the default limits of Redis. */
export function defaultRequestLimits(): RequestLimits {
  return { maxBulkBytes: 512 * 1024 * 1024, maxArguments: 2 ** 31 - 1, maxInlineBytes: 64 * 1024 };
}
