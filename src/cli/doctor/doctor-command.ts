/** `tessera doctor`, which watches a server, a group or a cluster for some seconds, and says what is wrong. */
import { parseArgs } from 'node:util';
import { needsRepair } from '../../health/problem.ts';
import { timeText } from '../../health/wording.ts';
import { formatCount, plural } from '../amounts.ts';
import { accessOptions, integer, inWords } from '../arguments.ts';
import { runCommand } from '../run-command.ts';
import { serverOf } from '../server-arguments.ts';
import { serverUsage } from '../server-usage.ts';
import type { Terminal } from '../terminal.ts';
import { type Diagnosis, examine } from './examine.ts';

/** Hot keys are known after two seconds. */
const [secondsMin, secondsMax] = [3, 600];

const usage = `Usage: tessera doctor SERVER [--seconds 5] [--json]

Watches a server, or its whole group or cluster, and says what is wrong: the worst first, each with
its evidence and a remedy. It changes nothing. The exit code is 0 only if it has found nothing.

  --seconds N   how long it watches, from ${secondsMin} to ${secondsMax}
  --json        print one object for programs

${serverUsage}`;

/** `argv` has the words after `tessera doctor`. */
export function runDoctorCommand(argv: readonly string[]): Promise<void> {
  return runCommand('doctor', argv, async (terminal) => {
    const options = {
      ...accessOptions, seconds: { type: 'string', default: '5' }, json: { type: 'boolean' }, help: { type: 'boolean', short: 'h' },
    } as const;
    const { values, positionals } = inWords(() => parseArgs({ args: [...argv], allowPositionals: true, options }));
    if (values.help === true) {
      terminal.say(usage);
      return true;
    }
    const diagnosis = await examine(serverOf(positionals, values, process.env), integer('--seconds', values.seconds, secondsMin, secondsMax));
    if (values.json === true) terminal.say(JSON.stringify(diagnosis));
    else draw(diagnosis, terminal);
    return diagnosis.isOk;
  });
}

function draw({ seconds, nodes, problems, notes }: Diagnosis, { say, paint }: Terminal): void {
  for (const [i, { level, scope, node, summary, evidence, remedy }] of problems.entries()) {
    const place = scope === 'node' && nodes.length > 1 ? ` (on ${node})` : '';
    say(`${i + 1}. ${paint(needsRepair(level) ? 'red' : 'yellow', level)}: ${paint('bold', summary)}${place}`);
    for (const line of [evidence, remedy]) if (line !== '') say(`   ${line}`);
    say('');
  }
  for (const note of notes) say(`Note: ${note}\n`);
  for (const { address, commandsPerSecond, meanUs } of nodes) {
    say(paint('dim', `${address}: ${formatCount(commandsPerSecond)} commands a second${meanUs === null ? '' : `, ${timeText(meanUs)} a request`}`));
  }
  const found = problems.length === 0 ? paint('green', 'nothing wrong') : plural(problems.length, 'problem');
  say(`Watched ${plural(nodes.length, 'node')} for ${seconds} seconds, and found ${found}.`);
}
