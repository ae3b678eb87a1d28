import { describe, expect, it } from 'vitest';
import type { LocalNode } from '../../../src/cli/local/local-nodes.ts';
import { nextSteps } from '../../../src/cli/local/next-steps.ts';

describe('what can be done with a cluster', () => {
  it.each([
    ['writes', '# stop it; start it again with start', []],
    ['snapshots', '# stop it; start it again with start', ['', 'A stop saves the data. To keep every write even when a node dies: create … -- --appendonly yes']],
    ['nothing', '# stop it; the data is in memory only', ['', 'To keep data in files: create … -- --appendonly yes']],
  ] as const)('tells what becomes of the data where files have: %s', (kept, stop, note) => {
    const lines = nextSteps({ kind: 'cluster', host: '127.0.0.1', port: 7000, kept, access: {} } as LocalNode, '/c', (_, text) => text);
    expect(lines[2]).toContain(stop);
    expect(lines.slice(3)).toEqual(note);
  });
});
