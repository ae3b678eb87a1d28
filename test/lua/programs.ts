/** Asks redis-server for its answers to generated programs, and keeps them in recorded/, one line for each program. */
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, startRedis } from '../support/start-server.ts';
import { escapeBytes, unescapeBytes } from '../support/quoting.ts';
import { generateJsonProgram } from './json-program-generator.ts';
import { generateLineProgram } from './line-program-generator.ts';
import { generatePatternProgram } from './pattern-program-generator.ts';
import { generateProgram } from './program-generator.ts';
import { generateRecordProgram } from './record-program-generator.ts';
import { generateSortProgram } from './sort-program-generator.ts';
import { generateValueProgram } from './value-program-generator.ts';
import { generateWalkProgram } from './walk-program-generator.ts';

const LINE_END = '\n';

export interface ProgramSet {
  readonly name: string;
  /** The seeds are the numbers from 1 to `count`. */
  readonly count: number;
  readonly generate: (seed: number) => string;
}

export const programSets: readonly ProgramSet[] = [
  { name: 'programs', count: 600, generate: generateProgram },
  { name: 'json-programs', count: 300, generate: generateJsonProgram },
  { name: 'record-programs', count: 300, generate: generateRecordProgram },
  { name: 'value-programs', count: 400, generate: generateValueProgram },
  { name: 'line-programs', count: 600, generate: generateLineProgram },
  { name: 'sort-programs', count: 200, generate: generateSortProgram },
  { name: 'walk-programs', count: 100, generate: generateWalkProgram },
  { name: 'pattern-programs', count: 300, generate: generatePatternProgram },
];

/** Returns redis-server's answers in the order of the seeds. */
export async function askReference({ count, generate }: ProgramSet): Promise<string[]> {
  const server = await startRedis();
  const client = await connect(server);
  const answers: string[] = [];
  for (let seed = 1; seed <= count; seed++) {
    const answer = await client.call('EVAL', Buffer.from(generate(seed), 'latin1'), '0');
    answers.push(Buffer.isBuffer(answer) ? answer.toString('latin1') : String(answer));
  }
  client.close();
  await server.stop();
  return answers;
}

export function readRecorded(set: ProgramSet): string[] {
  return readFileSync(fileOf(set), 'latin1').trimEnd().split(LINE_END).map((line) => unescapeBytes(line).toString('latin1'));
}

export function writeRecorded(set: ProgramSet, answers: readonly string[]): void {
  writeFileSync(fileOf(set), answers.map((answer) => escapeBytes(Buffer.from(answer, 'latin1')) + LINE_END).join(''));
}

function fileOf({ name }: ProgramSet): string {
  return new URL(`recorded/${name}.txt`, import.meta.url).pathname;
}
