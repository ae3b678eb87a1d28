/** Data for moves, and the commands as a person runs them. */
import { assert, expect } from 'vitest';
import { type Outcome, runProgram } from '../support/cluster-command.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';

export const farMs = 4_000_000_000_000;
/** A user who may do what hosted services allow. */
export const hostedUser = ['ACL', 'SETUSER', 'hosted', 'on', '>s@cret', '~*', '&*', '+@all', '-psync', '-sync', '-config'];

export const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

export function urlOf({ address }: Server, path = '', login = ''): string {
  return `redis://${login}127.0.0.1:${address.port}${path}`;
}

export const hostedUrlOf = (server: Server, path = ''): string => urlOf(server, path, 'hosted:s%40cret@');

/** Runs commands none of which may fail. A line is split at its blanks. */
export async function run(client: RespClient, commands: readonly (string | readonly Word[])[]): Promise<void> {
  const replies = await client.pipeline(commands.map((command) => (typeof command === 'string' ? command.split(' ') : command)));
  expect(replies.filter((reply) => reply instanceof ReplyError)).toEqual([]);
}

/** Keys of each core type, in their small and large forms. */
export function coreKeys(): (string | Word[])[] {
  const many = times(1200, (i) => `member${i}`);
  return [
    ...times(300, (i) => `SET plain:${i} ${i % 2 === 0 ? i : 'text'.repeat(i)}`), ...times(20, (i) => ['SET', `timed:${i}`, 'v', 'PX', 10_000_000]),
    ['SET', Uint8Array.of(0xff, 0, 0x1b, 0x0a), Uint8Array.of(0xfe, 0x0d, 0x0a)], ['SET', 'empty', ''], 'PFADD counted a b c',
    'RPUSH list a b c', ['RPUSH', 'long-list', ...many], 'SADD set 1 2 3', ['SADD', 'long-set', ...many], 'HSET hash a 1 b 2', ['HSET', 'long-hash', ...many],
    'ZADD zset 0.1 a 1e100 b -inf c', ['ZADD', 'long-zset', ...many.flatMap((member, i) => [i / 7, member])], `PEXPIREAT long-zset ${farMs}`,
    ...['stream', 'read-stream'].flatMap((key) => [...times(3, (i) => `XADD ${key} ${i + 1}-0 n ${i}`), `XGROUP CREATE ${key} workers 0`, `XREADGROUP GROUP workers w COUNT 2 STREAMS ${key} >`]),
  ];
}

export async function expectEqual(...urls: readonly string[]): Promise<void> {
  expect(await runProgram(['compare', ...urls])).toMatchObject({ code: 0, output: expect.stringContaining('Equal'), errors: '' });
}

/** `tessera import --follow`, while it runs. */
export class Following {
  output = '';
  pid = 0;
  readonly #outcome: Promise<Outcome>;
  /** What it has complained of, once it has ended. */
  #errors: string | undefined;
  #interrupt: (signal?: NodeJS.Signals) => void = () => undefined;

  constructor(words: readonly string[]) {
    this.#outcome = runProgram(['import', '--follow', ...words], (output, interrupt, pid) => {
      [this.output, this.#interrupt, this.pid] = [output, interrupt, pid];
    }).then((outcome) => {
      this.#errors = outcome.errors;
      return outcome;
    });
  }

  /** Resolves once the output has the form. */
  async says(form: RegExp): Promise<void> {
    // On a busy host an import has megabytes to catch up on.
    await until(`the import says ${form}`, () => form.test(this.output) || this.#errors !== undefined, 90_000)
      .catch((error: Error) => assert.fail(`${error.message}\n${this.output}`));
    const said = `${this.output}${this.#errors ?? ''}`;
    assert.match(said, form, `expected ${form} in:\n${said}`);
  }

  /** Resolves once it has ended by itself. */
  get outcome(): Promise<Outcome> {
    return this.#outcome;
  }

  signal(name: NodeJS.Signals): void {
    this.#interrupt(name);
  }

  /** Presses Ctrl-C. */
  interrupt(): Promise<Outcome> {
    this.#interrupt();
    return this.#outcome;
  }

  /** Ends it as Ctrl-C does, once it follows. */
  async end(): Promise<void> {
    await this.says(/(?:Caught up|In sync)(?![^]*again, since)/);
    const { code, output, errors } = await this.interrupt();
    assert.deepEqual({ code, errors }, { code: 0, errors: '' });
    assert.include(output, 'The target has all');
  }
}
