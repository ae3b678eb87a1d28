/** Helps the tests that run the sketches' commands in one thread. */
import { Setting } from '../../../src/channel/control.ts';
import { familyDirectives } from '../../../src/families/list.ts';
import { type BenchOptions, CommandBench } from '../../unit/commands/command-bench.ts';
import { bulkOf } from './payloads.ts';

export class SketchBench extends CommandBench {
  constructor(options: BenchOptions = {}) {
    super(options);
    for (const directive of familyDirectives) {
      if (directive.kind === 'integer' || directive.kind === 'real') this.configure(directive.name, directive.usual);
    }
  }

  configure(name: string, value: number): void {
    this.control.settings[Setting.familyDirectives + familyDirectives.findIndex((directive) => directive.name === name)] = value;
  }

  digest(key: string): string {
    return this.run(['DEBUG', 'DIGEST-VALUE', key]);
  }

  dump(key: string): Buffer {
    return bulkOf(this.run(['DUMP', key]));
  }

  /** Returns the cursors and chunks of a SCANDUMP. `prefix` is BF or CF. */
  chunks(prefix: string, key: string): [cursor: string, chunk: Buffer][] {
    const chunks: [string, Buffer][] = [];
    for (let cursor = '0'; ;) {
      const reply = this.run([`${prefix}.SCANDUMP`, key, cursor]);
      cursor = /^\*2\r\n:(\d+)/.exec(reply)![1]!;
      if (cursor === '0') return chunks;
      chunks.push([cursor, bulkOf(reply.slice(reply.indexOf('$')))]);
    }
  }
}

export function items(count: number, prefix = 'item'): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}
