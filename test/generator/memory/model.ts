/** A server without limits or compression. It gets the requests that the limited server has accepted. */
import type { Command } from '../grammar.ts';
import { noisePattern } from './load.ts';
import { Node } from './node.ts';

/** The campaign's values shrink tenfold. A server has to reach half of that. */
export const shrinkFactor = 5;
/** What a key takes however small its value is, and what the tables and dictionaries of a server take. */
const [keyBytes, baseBytes] = [150, 2 ** 19];

const sizes = `#!lua flags=no-writes
local bytes = 0
for _, key in ipairs(redis.call('KEYS', ARGV[1])) do bytes = bytes + redis.call('MEMORY', 'USAGE', key) end
return {bytes, redis.call('DBSIZE')}`;

type CommandRow = [name: string, arity: number, flags: string[], ...rest: unknown[]];

export class Model {
  readonly node: Node;
  readonly #flags: ReadonlyMap<string, readonly string[]>;

  private constructor(node: Node, rows: readonly CommandRow[]) {
    this.node = node;
    const withSubcommands = rows.flatMap((row) => [row, ...(row[9] as CommandRow[])]);
    this.#flags = new Map(withSubcommands.map(([name, , flags]) => [name.toLowerCase(), flags]));
  }

  static async start(): Promise<Model> {
    const node = await Node.start({ shards: 1, config: { 'value-compression': 'no' } });
    return new Model(node, (await node.insist('COMMAND')) as CommandRow[]);
  }

  hasFlag([name, subcommand]: Command, flag: 'write' | 'denyoom'): boolean {
    const flags = this.#flags.get(`${name}|${subcommand}`.toLowerCase()) ?? this.#flags.get(name!.toLowerCase());
    return flags?.includes(flag) === true;
  }

  /** Returns the memory of the plain data, and the most that it takes once all is compressed that can be. */
  async sizes(): Promise<{ plainBytes: number; compressedBytes: number }> {
    const [noiseBytes, keyCount] = (await this.node.insist('EVAL', sizes, 0, noisePattern)) as [number, number];
    const plainBytes = (await this.node.usage()).usedBytes;
    const compressedBytes = noiseBytes + (plainBytes - noiseBytes) / shrinkFactor + keyCount * keyBytes + baseBytes;
    return { plainBytes, compressedBytes };
  }
}
