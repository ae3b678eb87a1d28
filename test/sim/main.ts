/**
 * Runs simulations of the cluster core.
 *
 *   npm run sim:core -- --seed 1 --runs 2000 [--nodes 7]     runs with seeds 1, 2, ...; stops at the first that fails
 *   npm run sim:core -- --seed 17 --runs 1 --trace           prints the whole course of one
 *   npm run sim:core -- --moves                              moves whole slots while roles change: see moving-slots.ts
 *   npm run sim:core -- --sync [--broken NAME]               plays synchronous replication: see sync-simulation.ts
 *   npm run sim:core -- --switch                             turns synchronous replication on and off: see switching.ts
 *   npm run sim:core -- --broken 'votes twice'               runs nodes that are broken on purpose: see variants.ts
 *   npm run sim:core -- --figures [--nodes 100]              prints what a cluster costs and how fast it learns: see figures.ts
 *   npm run sim:core -- --zones [--nodes 100] [--sync]       prints how long the loss of a zone takes: see zone-loss.ts
 *   npm run sim:core -- --record                             makes the transcripts anew: see transcript.ts
 *
 * A failure prints its seed, what did not hold and the last lines of its course. Exits with 1 after a failure.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { toolOptions } from '../support/tool-options.ts';
import { figuresTable, restMsOf } from './figures-table.ts';
import { playMoves } from './moving-slots.ts';
import { SimNode } from './sim-node.ts';
import { simulate } from './simulation.ts';
import { simulateSwitching } from './switching.ts';
import { SyncNode } from './sync-node.ts';
import { simulateSync } from './sync-simulation.ts';
import { syncVariants } from './sync-variants.ts';
import { readTranscript, record } from './transcript.ts';
import { variantNamed, variants } from './variants.ts';
import { Violation } from './violation.ts';
import { SyncMember, zoneLossLine } from './zone-loss.ts';

const traceLinesMax = 40;

const { values } = toolOptions(import.meta.filename, {
  options: {
    seed: { type: 'string', default: '1' },
    runs: { type: 'string', default: '100' },
    nodes: { type: 'string' },
    trace: { type: 'boolean', default: false },
    sync: { type: 'boolean', default: false },
    switch: { type: 'boolean', default: false },
    moves: { type: 'boolean', default: false },
    broken: { type: 'string' },
    figures: { type: 'boolean', default: false },
    zones: { type: 'boolean', default: false },
    timeout: { type: 'string', default: '15000' },
    record: { type: 'boolean', default: false },
  },
});
const firstSeed = wholeNumber('seed', values.seed);
const runCount = wholeNumber('runs', values.runs);
const nodeCount = values.nodes === undefined ? undefined : wholeNumber('nodes', values.nodes);
const nodeClass = values.broken === undefined ? (values.sync ? SyncNode : SimNode) : variantNamed(values.broken, values.sync ? syncVariants : variants).nodeClass;
const play = values.switch ? simulateSwitching : values.sync ? simulateSync : simulate;
if (values.figures) printFigures(nodeCount ?? 100);
else if (values.zones) await printZoneLosses(nodeCount ?? 30);
else if (values.record) recordTranscripts();
else await run();

async function run(): Promise<void> {
  const startMs = performance.now();
  let elections = 0;
  let slowest = { seed: 0, convergedMs: -1 };
  for (let seed = firstSeed; seed < firstSeed + runCount; seed++) {
    try {
      if (values.moves) {
        playMoves({ seed, trace: values.trace ? (line): void => console.log(line) : undefined });
        continue;
      }
      const result = await play({ seed, nodeCount, nodeClass, trace: values.trace ? (line): void => console.log(line) : undefined });
      elections += result.electionCount;
      if (result.convergedMs > slowest.convergedMs) slowest = { seed, convergedMs: result.convergedMs };
    } catch (error) {
      await explain(seed, error);
      process.exitCode = 1;
      return;
    }
  }
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const result = values.moves ? 'the slots always had an owner in the end' : `${elections} elections; the slowest to agree (seed ${slowest.seed}) took ${slowest.convergedMs} ms`;
  console.log(`${runCount} runs in ${seconds} s: ${result}`);
}

function printFigures(count: number): void {
  for (const nodeTimeoutMs of [15_000, 1000]) {
    const startMs = performance.now();
    console.log(figuresTable({ seed: firstSeed, nodeCount: count, nodeTimeoutMs, restMs: restMsOf(nodeTimeoutMs), joinCount: 5, crashCount: 5 }));
    console.log(`  (measured in ${((performance.now() - startMs) / 1000).toFixed(1)} s)\n`);
  }
}

async function printZoneLosses(count: number): Promise<void> {
  const nodeTimeoutMs = wholeNumber('timeout', values.timeout);
  const options = { seed: firstSeed, nodeCount: count, nodeTimeoutMs, nodeClass: values.sync ? SyncMember : SimNode };
  for (const loss of ['killed', 'silent'] as const) console.log(await zoneLossLine(options, loss, runCount));
}

function recordTranscripts(): void {
  const folder = new URL('./transcripts/', import.meta.url);
  for (const name of readdirSync(folder)) {
    const file = new URL(name, folder);
    writeFileSync(file, record(readTranscript(readFileSync(file, 'utf8'))));
  }
}

/** Prints the last lines of a seed's course, which is the same each time. */
async function explain(seed: number, error: unknown): Promise<void> {
  const lines: string[] = [];
  if (!values.trace) {
    try {
      const trace = (line: string): void => { if (!isRoutine(line)) lines.push(line); };
      if (values.moves) playMoves({ seed, trace });
      else await play({ seed, nodeCount, nodeClass, trace });
    } catch {}
  }
  console.log([...lines.slice(-traceLinesMax), ''].join('\n'));
  console.log(`seed ${seed}: ${error instanceof Violation ? error.message : (error as Error).stack}`);
  console.log(`the whole course: npm run sim:core -- --seed ${seed} --runs 1 --trace${values.moves ? ' --moves' : ''}${values.sync ? ' --sync' : ''}${values.switch ? ' --switch' : ''}${nodeCount === undefined ? '' : ` --nodes ${nodeCount}`}`);
}

/** Returns whether a line is about a ping or pong, of which there are too many. */
function isRoutine(line: string): boolean {
  return / gets (p[io]ng|module) /.test(line);
}

function wholeNumber(name: string, text: string): number {
  if (!/^\d{1,10}$/.test(text)) throw new Error(`--${name} ${text} is not a whole number`);
  return Number(text);
}
