/** `tessera doctor`, which watches a server, a group or a cluster for some seconds, and says what is wrong. */
import { needsRepair } from '../../health/problem.ts';
import { aspects } from '../../health/resources/resource.ts';
import { timeText } from '../../health/wording.ts';
import { formatCount, plural } from '../amounts.ts';
import { runningNode } from '../local/running-node.ts';
import type { Target } from '../server-arguments.ts';
import type { Terminal } from '../terminal.ts';
import { type Diagnosis, examine } from './examine.ts';

interface DoctorRequest {
  readonly server: Target;
  readonly seconds: number;
  readonly asJson: boolean;
}

/** Resolves with whether it has found nothing wrong. */
export async function runDoctor({ server, seconds, asJson }: DoctorRequest, terminal: Terminal): Promise<boolean> {
  const diagnosis = await examine(await runningNode(server), seconds);
  if (asJson) terminal.say(JSON.stringify(diagnosis));
  else draw(diagnosis, terminal);
  return diagnosis.isOk;
}

function draw({ seconds, nodes, problems, notes, checked }: Diagnosis, { say, paint }: Terminal): void {
  for (const [i, { level, scope, node, summary, evidence, remedy }] of problems.entries()) {
    const place = scope === 'node' && nodes.length > 1 ? ` (on ${node})` : '';
    say(`${i + 1}. ${paint(needsRepair(level) ? 'red' : 'yellow', level)}: ${paint('bold', summary)}${place}`);
    for (const line of [evidence, remedy]) if (line !== '') say(`   ${line}`);
    say('');
  }
  for (const note of notes) say(`Note: ${note}\n`);
  const busiest = nodes.toSorted((a, b) => b.commandsPerSecond - a.commandsPerSecond)[0]?.address;
  const rows = checked.filter(({ node }) => node === busiest);
  if (rows.length > 0) say(nodes.length > 1 ? `Checked on each node, here ${busiest} (--json has all):` : 'Checked:');
  for (const row of rows) {
    for (const [i, line] of packed(aspects.flatMap((aspect) => row[aspect])).entries()) {
      say(`  ${(i === 0 ? row.resource : '').padEnd(13)}${paint('dim', line)}`);
    }
  }
  if (rows.length > 0) say('');
  for (const { address, commandsPerSecond, meanUs } of nodes) {
    const count = formatCount(commandsPerSecond);
    const rate = `${count} ${count === '1' ? 'command' : 'commands'} a second`;
    say(paint('dim', `${address}: ${rate}${meanUs === null ? '' : `, ${timeText(meanUs)} a request`}`));
  }
  const found = problems.length === 0 ? paint('green', 'nothing wrong') : plural(problems.length, 'problem');
  say(`Watched ${plural(nodes.length, 'node')} for ${seconds} seconds, and found ${found}.`);
}

/** Joins clauses into lines of at most 100 characters. */
function packed(clauses: readonly string[]): string[] {
  const lines: string[] = [];
  for (const clause of clauses) {
    const fits = lines.length > 0 && lines.at(-1)!.length + clause.length + 2 <= 100;
    lines.push(fits ? `${lines.pop()}; ${clause}` : clause);
  }
  return lines;
}
