/** A command bench for time series, whose directives have their defaults. */
import { Setting } from '../../../src/channel/control.ts';
import { familyDirectives } from '../../../src/families/list.ts';
import type { Reply } from '../../support/resp-reply.ts';
import { type BenchOptions, CommandBench } from '../../unit/commands/command-bench.ts';

export type Row = [time: number, ...values: number[]];

export class SeriesBench extends CommandBench {
  constructor(options: BenchOptions = { shards: 3 }) {
    super(options);
    for (const [i, directive] of familyDirectives.entries()) {
      if (directive.kind === 'text') continue;
      this.control.settings[Setting.familyDirectives + i] = directive.kind === 'choice' ? directive.choices.indexOf(directive.usual) : directive.usual;
    }
    this.control.settings[Setting.linksCrossSlots] = 1;
  }

  /** Returns the reply to a range query with its values as numbers. */
  rows(line: string): Row[] {
    return (this.read(line) as [number, ...string[]][]).map(([time, ...values]) => [time, ...values.map(Number)]);
  }

  digests(keys: readonly string[]): Reply[] {
    return keys.map((key) => this.read(`DEBUG DIGEST-VALUE ${key}`));
  }
}
