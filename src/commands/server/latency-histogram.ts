/** LATENCY HISTOGRAM: for each command, how many calls took less than so many microseconds. */
import type { Histogram } from '../../observe/command-statistics.ts';
import type { DoorCall } from '../call/door-call.ts';

export function replyHistograms(call: DoorCall): void {
  const { commands } = call.server.observer;
  const histograms = [...commands.histograms(askedNames(call)), ...requestHistograms(call)];
  call.reply.map(histograms.length);
  for (const histogram of histograms) {
    const steps = commands.cumulativeCounts(histogram);
    call.reply.bulkString(histogram.name);
    call.reply.map(2);
    call.reply.bulkString('calls');
    call.reply.integer(histogram.total);
    call.reply.bulkString('histogram_usec');
    call.reply.map(steps.length);
    for (const { us, count } of steps) {
      call.reply.integer(us);
      call.reply.integer(count);
    }
  }
}

/** The word `requests` asks for the latency that clients have, and for its parts. */
function requestHistograms(call: DoorCall): Histogram[] {
  if (!Array.from({ length: call.argc }, (_, i) => call.latin1(i).toLowerCase()).includes('requests')) return [];
  return call.server.observer.requests.all().filter(({ sinceReset }) => sinceReset.count > 0)
    .map(({ name, sinceReset: { count, buckets } }) => ({ name: `requests|${name}`, total: count, buckets }));
}

/**
 * Returns the names of the commands that are asked for. A container stands for all its subcommands; without arguments
 * every command is meant.
 */
function askedNames(call: DoorCall): Set<string> | undefined {
  if (call.argc === 2) return undefined;
  const asked = Array.from({ length: call.argc - 2 }, (_, i) => call.server.commandIndex.find(call.latin1(i + 2)));
  const commands = asked.flatMap((command) => (command === undefined ? [] : [command, ...command.subcommands]));
  return new Set(commands.map(({ name }) => name));
}
