/** Builds the programs that only this part needs, in temporary directories. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDir } from '../../../test/support/temp-dir.ts';
import type * as probes from './probes.ts';

const probedFiles: Record<keyof typeof probes, string> = {
  probeShardLocks: 'src/channel/shard-locks.ts',
  probeSequence: 'src/channel/sequence.ts',
  probeDirectExecution: 'src/shard/direct-execution.ts',
};

/** Returns the path of the library. */
export function compileInsideClients(): string {
  const library = join(makeTempDir('inside'), 'inside.so');
  const options = ['-O2', '-U_FORTIFY_SOURCE', '-shared', '-fPIC', '-ftls-model=initial-exec'];
  execFileSync('cc', [...options, '-o', library, join(import.meta.dirname, 'inside.c'), '-ldl']);
  return library;
}

/** Returns the root of a built copy of a checkout, whose locks record events. */
export function buildWithProbes(checkout: string): string {
  const copy = makeTempDir('probed');
  for (const name of ['src', 'workers', 'build.ts', 'package.json', 'tsconfig.json']) {
    cpSync(join(checkout, name), join(copy, name), { recursive: true });
  }
  for (const name of ['node_modules', 'runtime']) symlinkSync(join(checkout, name), join(copy, name));
  const source = JSON.stringify(join(import.meta.dirname, 'probes.ts'));
  for (const [probe, file] of Object.entries(probedFiles)) {
    const className = probe.slice('probe'.length);
    appendFileSync(join(copy, file), `import { ${probe} } from ${source};\n${probe}(${className}.prototype);\n`);
  }
  execFileSync(process.execPath, ['build.ts'], { cwd: copy });
  return copy;
}
