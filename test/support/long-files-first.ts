/**
 * The order of test files. Without the times of an earlier run vitest goes by their sizes, and some of the smallest files take the longest.
 * One that starts last would leave processors idle at the end.
 */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The folders with files that take half a minute or more beside others. */
const long = /\/test\/(archive|conformance|crash|defects|docs|e2e\/memory|fleet|formats|forming|group|large|move|packaging|sim\/nodes|testing)\//;
/** These have small files that take over ten seconds. */
const middle = /\/test\/(cluster|deploy|e2e\/(cli|clients|persistence|threads)|families|group-clients|replication)\//;
/** These take a few seconds at most, and keep the processors busy while the last others end. */
const short = /\/test\/(unit|agreement)\//;

const weightOf = ({ moduleId }: TestSpecification): number =>
  2 * Number(long.test(moduleId)) + Number(middle.test(moduleId)) - Number(short.test(moduleId));

export class LongFilesFirst extends BaseSequencer {
  /** The files of a project stay together, since they share processes. */
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // oxlint-disable-next-line unicorn/no-array-sort
    const projects = Map.groupBy(await super.sort(files), ({ project }) => project);
    return [...projects.values()].flatMap((own) => own.toSorted((a, b) => weightOf(b) - weightOf(a)));
  }
}
