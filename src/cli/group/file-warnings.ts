/** Tells which members `status` warns of for their files. */
import { findOption } from '../../config/options.ts';
import { filesDiffer, tlsFilesUnusable } from '../../health/problem.ts';
import type { Answer } from './ask-group.ts';

const hint = ' ("tessera group diff")';

/**
 * A harmless change takes effect with one member's files, so that those of all others differ from what runs. While a
 * majority of the files agree with each other, the warning goes to the member that does not.
 */
export function fileWarnings(answers: readonly Answer[], memberCount: number): string[] {
  const all = answers.flatMap(({ differences = [] }) => differences);
  const votes = Map.groupBy(all, ({ name, files }) => JSON.stringify([name, files]));
  const overruled = [...votes.values()]
    .filter((same) => same.length > memberCount / 2 && findOption(same[0]!.name)?.option.isHarmless === true)
    .filter(([first]) => answers.some((answer) => agreesWithGroup(answer, first!.name)));
  return answers.flatMap((answer) => {
    const { group, health, differences } = answer;
    const isInMajority = differences?.every((each) => overruled.some((same) => same.includes(each))) === true;
    const own = health.problems
      .filter(({ code }) => code === tlsFilesUnusable || (code === filesDiffer && !isInMajority))
      .map(({ code, summary }) => `${summary}${code === filesDiffer ? hint : ''}`);
    const lone = overruled.map(([first]) => first!.name).filter((name) => agreesWithGroup(answer, name));
    if (lone.length > 0) own.push(`the group runs with its ${lone.join(', ')}, but most files have another${hint}`);
    return own.map((text) => `${group.myself}: ${text}`);
  });
}

function agreesWithGroup({ health, differences }: Answer, name: string): boolean {
  if (differences !== undefined) return differences.every((each) => each.name !== name);
  return health.problems.every(({ code }) => code !== filesDiffer);
}
