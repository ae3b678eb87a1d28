/**
 * Compares what scripts read from us with `outputs.txt`: exit codes, the fields of JSON with their types, and metrics
 * with their types and labels. Whatever is recorded has to be there, and anything may be added.
 *
 * `TEST_RECORD_OUTPUTS=yes` adds what is new to the file, with `--maxWorkers 1`. A line is only ever removed by hand,
 * together with an upgrade step.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';

export const isRecording = process.env['TEST_RECORD_OUTPUTS'] === 'yes';
const path = new URL('outputs.txt', import.meta.url);
/** Whether these lists have elements depends on the host and its load. */
const varyingLists =
  /\b(problems|warnings|notes|caveats|sockets|errors|saturation|trend|utilization)\[\]|\.(meanUs|choice)[ .]/;

interface Outcome {
  readonly code: number | null | undefined;
  readonly output: string;
  readonly errors?: string;
}

/** `sureList` names a varying list of which the test has made sure that it has elements. */
export function expectKeptJson(name: string, { code, output, errors }: Outcome, sureList?: string): void {
  const fields = fieldsOf(JSON.parse(output), '');
  const isSure = (field: string): boolean => !varyingLists.test(field) || field.startsWith(`.${sureList}[]`);
  expectKept(name, [`exit ${code}`, ...fields.filter(isSure)], `${output}${errors}`);
}

export function expectKeptCode(name: string, { code, errors }: Outcome): void {
  expectKept(name, [`exit ${code}`], errors);
}

export function expectKept(
  name: string,
  lines: readonly string[],
  detail = '',
  isToRecord: (line: string) => boolean = () => true,
): void {
  if (isRecording) record(name, lines.filter(isToRecord));
  expect(lostOf(name, lines), `lost from "${name}"\n${detail}`).toEqual([]);
}

export function lostOf(name: string, lines: readonly string[]): string[] {
  const recorded = readRecord().get(name) ?? ['nothing is recorded: run this with TEST_RECORD_OUTPUTS=yes'];
  return recorded.filter((line) => !lines.includes(line));
}

export function recordedNames(): string[] {
  return [...readRecord().keys()];
}

/** Returns a line for each field, such as `.members[].lagBytes number`. A field that is null has no type. */
export function fieldsOf(value: unknown, at: string): string[] {
  if (value === null) return [at];
  if (Array.isArray(value)) return [at, `${at} array`, ...value.flatMap((each) => fieldsOf(each, `${at}[]`))];
  if (typeof value !== 'object') return [at, `${at} ${typeof value}`];
  return [at, ...Object.entries(value).flatMap(([name, each]) => fieldsOf(each, `${at}.${nameOf(name)}`))];
}

/** Addresses and ids as names of fields differ from run to run. */
function nameOf(name: string): string {
  return /\d{4}|^[\da-f]{40}$/.test(name) ? '*' : name;
}

/** Returns a line for each metric with its type, and one for each of its labels. */
export function metricsOf(text: string): string[] {
  const types = Array.from(text.matchAll(/^# TYPE (.*)/gm), ([, nameAndType]) => nameAndType!);
  const series = [...text.matchAll(/^(\w+)(\{.*\})? /gm)].flatMap(([, name, labels = '']) => [
    name!,
    ...Array.from(labels.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g), ([, label]) => `${name} {${label}}`),
  ]);
  return [...types, ...series];
}

function readRecord(): Map<string, string[]> {
  const sections = readFileSync(path, 'utf8').split(/^# /m).slice(1);
  return new Map(sections.map((text) => text.trimEnd().split('\n')).map(([name, ...lines]) => [name!, lines]));
}

function record(name: string, lines: readonly string[]): void {
  const sections = readRecord();
  const all = [...new Set([...(sections.get(name) ?? []), ...lines])].toSorted();
  const isImplied = (line: string): boolean =>
    line === '' || all.some((other) => other.startsWith(`${line} `) || other.startsWith(`${line}.`));
  sections.set(
    name,
    all.filter((line) => !isImplied(line)),
  );
  writeFileSync(path, Array.from(sections, ([title, kept]) => `# ${title}\n${kept.join('\n')}\n`).join('\n'));
}
