/** Numbers the messages that go to many clients, by which their outputs share one copy (socket/chunk-pool.ts). */

/** With fewer receivers, a short message is cheaper to copy for each. */
const receiversMin = 8;
const copiedBytesMax = 64 * 1024;

let lastNumber = 0;

/**
 * Returns an even number that no other message of this thread has, or 0 if each receiver is to get a copy. The odd
 * number behind it is for a second form of the message.
 */
export function messageNumber(receiverCount: number, length: number): number {
  return receiverCount >= receiversMin || (receiverCount - 1) * length > copiedBytesMax ? (lastNumber += 2) : 0;
}
