/**
 * The words before the ring of an effect log (effect-log.ts).
 *
 *   int32 word   0  head: written, perhaps not yet published     1  limit: head may not pass it
 *                2  database of the last SELECT, -1 = none       3  1 while effects are wanted
 *                4  1 while the writer waits for room
 *                5  file switches asked for                      6  position of the last one
 *                7  generation and                               8  sequence number of the file
 *                   to write from there on; sequence 0 = none
 *                9  the number of open taps                     10  1 once something was lost
 *               11  the stream for replicas that is open, 0 = none
 *               12  the second that was told last, -1 = this log tells none
 *               13  shift: position p is at `((p & mask) + shift) & mask` in the ring, with mask = capacityBytes - 1
 *               14  the transaction in hand (TransactionState)   15  1 if link lines stand around the last switch
 *               16  written: published for the file            17  1 if the log has checksums
 *               18  CRC-32 of what is published behind the last checksum line
 *               19  `durable` as a line has last told it       20  float64: the number of bytes in that CRC-32
 *               32  consumed: in the file, room reusable        33  durable: fsynced
 *               34  file switches done                          35  the file's descriptor
 *               36  float64: where in the file `consumed` is  38  requests to write the file (file-output.ts)
 *               56  two float64 (log-progress.ts)              64… the ring
 *
 * Positions count bytes and wrap as int32: compare those in the ring as `(a - b) | 0`. Everything the writer
 * knows is in the words, because whichever thread holds the shard's lock writes into this log.
 * Words 0..21 belong to whoever writes effects, 33..35 to the log thread,
 * 32 and 36 to whoever keeps the files (file-keeper.ts).
 *
 * A tap has such logs as well (tap.ts): the words from 40 to 55 are its own.
 */
export const LogWord = {
  head: 0,
  limit: 1,
  selectedDb: 2,
  enabled: 3,
  waiting: 4,
  switchesWanted: 5,
  switchPosition: 6,
  fileGeneration: 7,
  fileSequence: 8,
  tapCount: 9,
  lost: 10,
  stream: 11,
  second: 12,
  shift: 13,
  transaction: 14,
  isSwitchLinked: 15,
  written: 16,
  hasChecksums: 17,
  sectionCrc: 18,
  toldDurable: 19,
  sectionBytes: 20,
  consumed: 32,
  durable: 33,
  switchesDone: 34,
  file: 35,
  fileEnd: 36,
  writeRequests: 38,
  progress: 56,
} as const;

export const TransactionState = {
  none: 0,
  /** MULTI is due before the next effect. */
  due: 1,
  open: 2,
  /** It is open, and goes on with the next transaction that begins. */
  suspended: 3,
} as const;

export const headerBytes = 256;
