/**
 * The order of test files. Without the times of an earlier run vitest goes by their sizes, and some of the smallest files take the longest.
 * One that starts last would leave processors idle at the end.
 */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The folders with files that take half a minute or more beside others. */
const long = /\/test\/(conformance|crash|defects|docs|fleet|formats|forming|group|large|packaging|sim\/nodes|testing)\//;

export class LongFilesFirst extends BaseSequencer {
  /** The files of a project stay together, since they share processes. */
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // oxlint-disable-next-line unicorn/no-array-sort
    const projects = Map.groupBy(await super.sort(files), ({ project }) => project);
    return [...projects.values()].flatMap((own) => own.toSorted((a, b) => Number(long.test(b.moduleId)) - Number(long.test(a.moduleId))));
  }
}
