/**
 * `node bench/suite.ts` makes the charts and the quotable figures of suite.md and footprint.md in bench/results from
 * their tables, and updates the pages that show them. The tables themselves are entered from runs that
 * their pages describe.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { footprintFiles } from './support/footprint.ts';
import { refreshDocs, resultOf, resultsDir } from './support/results.ts';
import { suiteFiles } from './support/suite.ts';

const files = [...suiteFiles(resultOf('suite')), ...footprintFiles(resultOf('footprint'))];
for (const [file, text] of files) writeFileSync(join(resultsDir, file), text);
refreshDocs();
