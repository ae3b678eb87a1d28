/** Tells which functions of the program the seeds have called, so that it shows where faults and commands are still missing. */
import { Session } from 'node:inspector/promises';
import { dirname } from 'node:path';

/** Begins to count. Returns a function that ends it, and returns a line for each folder. */
export async function startCoverage(): Promise<() => Promise<string[]>> {
  const session = new Session();
  session.connect();
  await session.post('Debugger.enable');
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true });
  return async () => {
    const functions: { path: string; isCalled: boolean }[] = [];
    for (const script of (await session.post('Profiler.takePreciseCoverage')).result) {
      if (!/^[\w-]+\.js$/.test(script.url)) continue;
      const { scriptSource } = await session.post('Debugger.getScriptSource', { scriptId: script.scriptId });
      // The bundler says where each source file begins.
      const regions = [...scriptSource.matchAll(/^\/\/ (\S+)$/gm)];
      for (const { ranges: [whole] } of script.functions) {
        const path = regions.findLast(({ index }) => index < whole!.startOffset)?.[1];
        if (path?.startsWith('src/') === true) functions.push({ path, isCalled: whole!.count > 0 });
      }
    }
    session.disconnect();
    return Array.from(Map.groupBy(functions, ({ path }) => dirname(path))).toSorted(([one], [other]) => (one < other ? -1 : 1)).map(([folder, all]) => {
      const percent = Math.round((100 * all.filter(({ isCalled }) => isCalled).length) / all.length);
      return `${String(percent).padStart(7)} %  of ${all.length} functions in ${folder}`;
    });
  };
}
