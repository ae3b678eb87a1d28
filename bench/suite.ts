/**
 * `node bench/suite.ts` makes the chart and the quotable figures of bench/results/suite.md from its table, and updates
 * the pages that show them. The table itself is entered from a run that its page describes.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refreshDocs, resultOf, resultsDir } from './support/results.ts';
import { suiteFiles } from './support/suite.ts';

for (const [file, text] of suiteFiles(resultOf('suite'))) writeFileSync(join(resultsDir, file), text);
refreshDocs();
