/** Orders test files, and divides them for `--shard`, by their cost. Vitest would go by their sizes and names. */
import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { costOf, divide } from './cpu-times.ts';

export class CostlyFirst extends BaseSequencer {
  override async shard(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { index, count } = this.ctx.config.shard!;
    const paths = files.map((file) => this.#pathOf(file));
    const part = divide(paths, count)[index - 1]!;
    return files.filter((file) => part.includes(this.#pathOf(file)));
  }

  /** A costly file that starts last leaves cores idle. A project's files stay together, since they share processes. */
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // oxlint-disable-next-line unicorn/no-array-sort
    const projects = Map.groupBy(await super.sort(files), ({ project }) => project);
    const cost = (file: TestSpecification): number => costOf(this.#pathOf(file));
    return [...projects.values()].flatMap((own) => own.toSorted((a, b) => cost(b) - cost(a)));
  }

  #pathOf({ moduleId }: TestSpecification): string {
    return relative(this.ctx.config.root, moduleId);
  }
}
