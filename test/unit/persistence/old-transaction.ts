/** Transactions of several shards as earlier releases wrote them: all effects in the log of each shard, behind a `#TX` line. */
import type { EffectWriter } from '../../../src/effects/effect-writer.ts';

/** `write` is called with the writer of each of `shards`, and has to leave the same effects each time. `writers` are those of all shards. */
export function writeOldTransaction(writers: readonly EffectWriter[], shards: readonly number[], id: number, write: (writer: EffectWriter) => void): void {
  const line = Buffer.from(`#TX:${id}:${shards.join(',')}\r\n*1\r\n$5\r\nMULTI\r\n`);
  const exec = Buffer.from('*1\r\n$4\r\nEXEC\r\n');
  for (const shard of shards) {
    const writer = writers[shard]!;
    const { control } = writer.log;
    const { second } = control;
    writer.raw(line, 0, line.length);
    // No timestamp stands in a transaction.
    control.setSecond(0);
    write(writer);
    control.setSecond(second);
    writer.raw(exec, 0, exec.length);
  }
}
