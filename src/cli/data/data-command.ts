/** `tessera memory` and `tessera keys`, which tell what fills a server, and remove it. */
import { Side, StartOver } from '../move/side.ts';
import { runCommand } from '../run-command.ts';
import { CommandError } from '../usage.ts';
import { dataUsage, parseKeysArguments, parseMemoryArguments } from './data-arguments.ts';
import { runKeys } from './keys.ts';
import { showMemory } from './memory.ts';

const patienceMs = 30_000;
const electionMs = 10_000;

/** `argv` has the words after the command's name. */
export function runDataCommand(action: 'memory' | 'keys', argv: readonly string[]): Promise<void> {
  return runCommand(action, argv, async (terminal) => {
    if (argv.includes('-h') || argv.includes('--help')) {
      terminal.say(dataUsage[action]);
      return true;
    }
    const request = (action === 'memory' ? parseMemoryArguments : parseKeysArguments)(argv, process.env);
    const side = await Side.open(request.server, { patienceMs, electionMs, onBreak: terminal.complain });
    try {
      return await ('change' in request ? runKeys(side, request, terminal) : showMemory(side, request, terminal));
    } catch (error) {
      throw error instanceof StartOver ? new CommandError(`${error.message}: run it again`) : error;
    } finally {
      side.close();
    }
  });
}
