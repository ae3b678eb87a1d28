/** The recorded answers fit the scripts, and are what the reference answers where it is installed. */
import { expect, test } from 'vitest';
import { isLong } from '../support/long-run.ts';
import { fromAnswerText, toAnswerText } from './answer-text.ts';
import { agrees } from './compare.ts';
import { readRecording } from './recording.ts';
import { askReference, comparable } from './reference.ts';
import { readScripts } from './script.ts';
import type { Script } from './script.ts';

const scripts = readScripts();
const askable = comparable(scripts);

test.each(scripts)('the recording of $name fits its script', (script) => {
  expect(readRecording(script)).toHaveLength(script.cases.length);
});

test.runIf(isLong && askable.length > 0)('the reference still answers as recorded', async () => {
  const asked = await askReference(askable);
  const outdated = [...asked].flatMap(([script, answers]) =>
    script.cases.flatMap((recorded, i) => [...answers[i]!].flatMap(([protocol, list]) => differing(script, i, protocol, list).map((line) => `${script.name}: ${recorded.title}: ${line}`))),
  );
  expect(outdated).toEqual([]);
});

function differing(script: Script, caseIndex: number, protocol: 2 | 3, answers: readonly Buffer[]): string[] {
  const recorded = readRecording(script)[caseIndex]!.get(protocol)!;
  const { steps } = script.cases[caseIndex]!;
  // An error that a line feed has ended early is read from the recording with CR LF.
  const asRecorded = answers.map((answer) => fromAnswerText(toAnswerText(answer)));
  return steps.filter((step, i) => !agrees(step.rule, recorded[i]!, asRecorded[i]!)).map((step) => step.line);
}
