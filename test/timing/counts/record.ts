/**
 * Counts what test/timing/counts.test.ts checks, and writes it to counts.json. A count that has risen by over 2% is
 * recorded only with a reason. Without one nothing is written.
 *
 *     npm run record:counts -- [--reason TEXT]
 */
import { writeFileSync } from 'node:fs';
import { obstacleToCounting } from '../../../bench/load/counts/tracer.ts';
import { toolOptions } from '../../support/tool-options.ts';
import { countBytes } from './bytes.ts';
import { noiseFactor, readRecords, recordsPath, updated } from './records.ts';

const { reason } = toolOptions(import.meta.filename, { options: { reason: { type: 'string', default: '' } } }).values;
try {
  const obstacle = obstacleToCounting();
  if (obstacle !== undefined) throw new Error(`This host cannot record: ${obstacle}.`);
  // The bench's load generator can only be loaded on Linux.
  const { countInstructions } = await import('./instructions.ts');
  const old = readRecords();
  const [instructions, bytes] = [await countInstructions(old.instructions, noiseFactor), countBytes()];
  for (const [name, count] of Object.entries({ ...instructions, ...bytes })) {
    console.log(`${name}: ${count}, and so far ${(old.instructions[name] ?? old.bytes[name])?.count ?? 'none'}`);
  }
  const records = {
    node: process.version,
    instructions: updated(instructions, old.instructions, reason),
    bytes: updated(bytes, old.bytes, reason),
  };
  writeFileSync(recordsPath, `${JSON.stringify(records, undefined, 2)}\n`);
} catch (error) {
  console.error(`Nothing was recorded. ${(error as Error).message}`);
  process.exitCode = 1;
}
