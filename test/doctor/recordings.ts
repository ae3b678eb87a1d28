/** Stores the readings of a watched server, so that tests can diagnose them without one. */
import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { diagnose, type NodeDiagnosis } from '../../src/health/diagnose.ts';
import { Watch } from '../../src/health/watch.ts';

const pathOf = (scene: string) => new URL(`recorded/${scene}.json.gz`, import.meta.url);

/** Leaves out the fields that describe the recording machine. */
export function saveRecording(scene: string, { readings, survey, backlogs }: Watch): void {
  const kept = readings.map((reading) => ({
    ...reading,
    info: reading.info!.replaceAll(/^(os|executable|config_file):.*\r\n/gm, ''),
  }));
  writeFileSync(pathOf(scene), gzipSync(JSON.stringify({ readings: kept, survey, backlogs })));
}

export function loadRecording(scene: string): Watch {
  const { readings, survey, backlogs } = JSON.parse(String(gunzipSync(readFileSync(pathOf(scene))))) as Watch;
  return Object.assign(new Watch(readings), { survey, backlogs });
}

/** Returns each problem as one line, the worst first. */
export function problemLines(watch: Watch): string[] {
  return linesOf(diagnose(watch, 'node'));
}

export function linesOf({ problems }: NodeDiagnosis): string[] {
  return problems.map(({ code, summary, evidence, detail }) => `${code} ${summary}. ${evidence} ${detail}`);
}
