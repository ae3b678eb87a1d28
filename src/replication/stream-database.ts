/** Reads the auxiliary fields that a replica needs from `head`, the beginning of its primary's RDB file. */

/** The marks with which RDB files store integers of one, two and four bytes. */
const int8 = 0xc0;
const int16 = 0xc1;
const int32 = 0xc2;

/**
 * Returns the database that the stream's next command uses, or 0 if the file does not tell. A replica that passes a
 * stream on writes this field. Primaries need none, since their stream begins with SELECT.
 */
export function streamDatabaseOf(head: Buffer): number {
  return numberIn(head, 'repl-stream-db', /^\d{1,9}$/) ?? 0;
}

/** Returns the bytes that the data took in the primary's memory. */
export function usedMemoryOf(head: Buffer): number | undefined {
  return numberIn(head, 'used-mem', /^\d{1,15}$/);
}

function numberIn(head: Buffer, field: string, digits: RegExp): number | undefined {
  const name = Buffer.from(`\xfa${String.fromCharCode(field.length)}${field}`, 'latin1');
  const at = head.indexOf(name) + name.length;
  if (at < name.length || at + 5 > head.length) return undefined;
  const kind = head[at]!;
  if (kind === int8) return Math.max(0, head.readInt8(at + 1));
  if (kind === int16) return Math.max(0, head.readInt16LE(at + 1));
  if (kind === int32) return Math.max(0, head.readInt32LE(at + 1));
  const text = head.toString('latin1', at + 1, at + 1 + kind);
  return digits.test(text) ? Number(text) : undefined;
}
