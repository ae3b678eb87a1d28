/** COMMAND describes the commands that the reference has too as it does, but for what is listed here. */
import { expect, it } from 'vitest';
import { CommandIndex } from '../../../../src/commands/server/command-index.ts';
import { replyCommandInfo } from '../../../../src/commands/server/command-info.ts';
import type { ListedCommand } from '../../../../src/commands/server/listed-command.ts';
import { BufferSink } from '../../../../src/protocol/buffer-sink.ts';
import { ReplyWriter } from '../../../../src/protocol/reply-writer.ts';
import { hasReference } from '../../../support/redis-binary.ts';
import { decodeReply, type Reply } from '../../../support/resp-reply.ts';
import { askCommandRows, commandLines, readCommandRows } from './command-rows.ts';

/**
 * The parts of our line that differ, by the command's name. A word may come where a key does, so that a search for it
 * may find too little.
 */
const deliberate: Readonly<Record<string, RegExp>> = Object.fromEntries(
  ['georadius', 'georadiusbymember', 'xread', 'xreadgroup'].map((name) => [name, / incomplete/g]),
);

it('describes every command as the reference does', () => {
  const recorded = readCommandRows();
  const lines = new CommandIndex().all.map((command) => commandLines([describeCommand(command)])[0]!);
  // Vector sets belong to a module there, whose commands are described in another way.
  const shared = lines.filter((line) => recorded.has(nameOf(line)) && !line.startsWith('V'));
  const differing = shared.filter((line) => line.replaceAll(deliberate[nameOf(line)] ?? /$^/g, '') !== recorded.get(nameOf(line)));
  expect(differing).toEqual([]);
  expect(shared.length).toBeGreaterThan(380);
  expect(Object.keys(deliberate).filter((name) => lines.includes(recorded.get(name)!))).toEqual([]);
});

it.runIf(hasReference())('is still described so by the reference', async () => {
  expect(await askCommandRows()).toEqual([...readCommandRows().values()]);
});

function nameOf(line: string): string {
  return line.slice(0, line.indexOf(' '));
}

function describeCommand(command: ListedCommand): Reply {
  const sink = new BufferSink();
  const writer = new ReplyWriter(sink);
  replyCommandInfo(writer, command);
  return decodeReply(sink.take());
}
