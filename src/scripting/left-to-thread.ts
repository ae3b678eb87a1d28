/**
 * Thrown out of a script that the front door leaves to the shard's thread, or whose narrow lease is to be widened
 * (commands/call/begun-script.ts). No script can catch it.
 */
export const leftToThread = new Error('the script goes on in another thread');
