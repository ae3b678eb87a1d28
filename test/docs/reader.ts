/**
 * Follows the shell examples of a page as a reader would. Commands run in a real shell, with loopback addresses for the page's hosts, free
 * ports for its ports, and its paths below a temporary directory.
 */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { quickCommand } from '../../src/testing/launch-command.ts';
import { processesIn } from '../support/cluster-command.ts';
import { atExit } from '../support/at-exit.ts';
import { claimPort, claimPortRow } from '../support/free-port.ts';
import { sized } from '../support/long-run.ts';
import { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

const root = join(import.meta.dirname, '../..');
const waitMs = 120_000;
/** The host names of the pages. Each stands for an address of the pages. */
const hosts = new Map([['a', '10.0.0.1'], ['b', '10.0.0.2'], ['c', '10.0.0.3'], ['db-0.db', '10.0.0.1'], ['db-1.db', '10.0.0.2'], ['db-2.db', '10.0.0.3']]);
/** A host name before a port, or in a client's options. */
const hostName = /(?<![\w.-])[a-z][\w.-]*(?=:\d{4})|(?<=host: ')[a-z][\w.-]*|(?<=\(')[a-z][\w.-]*(?=', \d{4})/gi;

export const hasTlsTools = spawnSync('sh', [
  '-c', 'openssl req -help 2>&1 | grep -e -CAkey && redis-cli --help 2>&1 | grep -e --tls',
]).status === 0;

export interface Block {
  readonly language: string;
  readonly text: string;
}

/** Returns the code blocks of a page, or of its section with a heading. */
export function blocksOf(page: string, heading?: string): Block[] {
  const text = readFileSync(join(root, page), 'utf8');
  const section = heading === undefined ? text : sectionOf(text, heading);
  const blocks = Array.from(section?.matchAll(/^```(\w*)\n([^]*?)^```/gm) ?? [], ([, language, code]) => ({ language: language!, text: code! }));
  if (blocks.length === 0) throw new Error(`${page} has no examples under '${heading}'`);
  return blocks;
}

function sectionOf(text: string, heading: string): string | undefined {
  const parts = [...text.split(/^## /m), ...text.split(/^###? /m)];
  return parts.find((part) => part.startsWith(`${heading}\n`));
}

/** Returns the cells of the rows of a page's table whose first column has this title. */
export function rowsOf(page: string, title: string): string[][] {
  const table = readFileSync(join(root, page), 'utf8').split('\n\n').find((part) => part.startsWith(`| ${title} |`))!;
  return table.split('\n').slice(2).map((row) => row.split(/(?<!\\)\|/).slice(1, -1).map((cell) => cell.trim().replaceAll('\\|', '|')));
}

/** Runs a page's JavaScript as the body of a function, with `names` for what it leaves to the reader. */
export async function evaluate(code: string, names: Record<string, unknown>): Promise<any> {
  const { default: run } = await import(`data:text/javascript,${encodeURIComponent(`export default async ({ ${Object.keys(names).join()} }) => { ${code} }`)}`);
  return await run(names);
}

export class Reader {
  readonly #dir = makeTempDir('reader');
  readonly #ports: ReadonlyMap<number, number>;
  readonly #servers: Server[] = [];
  #exports = '';

  /** Each row is a port of the page and the number of ports from it on that the examples use. */
  static async withPorts(...rows: readonly (readonly [first: number, count: number])[]): Promise<Reader> {
    const ports = new Map<number, number>();
    for (const [first, count] of rows) {
      const ours = await claimPortRow(count);
      for (let i = 0; i < count; i++) ports.set(first + i, ours + i);
    }
    // A command that names no port means 6379, which must never be the host's own.
    if (!ports.has(6379)) ports.set(6379, await claimPort());
    return new Reader(ports);
  }

  private constructor(ports: ReadonlyMap<number, number>) {
    this.#ports = ports;
    atExit(() => this.#kill());
  }

  /** Returns a text of the page as it applies here. The host 10.0.N.M becomes 127.0.N.(M + 1). Throws if it names any other host. */
  here(text: string): string {
    const local = text.replaceAll('localhost', '127.0.0.1').replaceAll(hostName, (name) => hosts.get(name) ?? name)
      .replaceAll(/\b10\.0\.(\d+)\.(\d+)/g, (_, net: string, host: string) => `127.0.${net}.${Number(host) + 1}`)
      .replaceAll(/\b\d{4}\b/g, (port) => String(this.#ports.get(Number(port)) ?? port))
      .replaceAll(/(?<=^|[\s=]|file:\/\/)\/(?=(etc|var|tmp|backup)\/)/g, `${this.#dir}/`);
    if (/\b(?!127\.)\d+\.\d+\.\d+\.\d+\b/.test(local) || local.search(hostName) >= 0) throw new Error(`an example names an address outside this host: ${text}`);
    if (local.includes('s3://') && !local.includes('archive-endpoint http://127.')) {
      throw new Error(`an example names a bucket outside this host: ${text}`);
    }
    if (/^tessera \w+ create (?!.*--base-port)/.test(text)) throw new Error(`an example takes the default ports, which may be in use on this host: ${text}`);
    return local;
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(this.here(path)), { recursive: true });
    writeFileSync(this.here(path), this.here(text));
  }

  /**
   * Runs the commands of a block, except those of npm, and throws if one fails. A command has to print the output that the page shows (see
   * `prints`). One that asks for a state is repeated until it succeeds and prints that, or what its comment says to wait for. Servers bind `host`.
   */
  async follow({ language, text }: Block, host = '127.0.0.1'): Promise<void> {
    for (const { command, awaited } of stepsOf(language, text)) {
      if (command.startsWith('npm ')) continue;
      if (command.startsWith('export ')) this.#exports += `${this.here(command)}\n`;
      else if (/^\w+=/.test(command)) await this.#assign(command);
      else if (/ (status|INFO|verify) /.test(command)) await this.waitFor(command, awaited ?? '');
      else expectOutput(command, await this.run(command, host), this.here(awaited ?? ''));
    }
  }

  async waitFor(command: string, text: string): Promise<void> {
    let last: unknown;
    const says = (output: string): boolean => prints(last = output, this.here(text));
    await until(`it says ${text}`, () => this.run(command).then(says, (error: unknown) => void (last = error)), waitMs)
      .catch((error: Error) => { throw new Error(`${command}: ${error.message}\n${String(last)}`); });
  }

  /** Returns the output of a command. The shell only notes the arguments of servers, which are started here so that none outlives the test. */
  async run(command: string, host = '127.0.0.1'): Promise<string> {
    const noted = join(this.#dir, 'servers');
    const script = `set -e
tessera() { case $1 in cluster|group|backup|archive|restore|doctor) sh '${root}/src/launch.sh' "$@";; *) printf '%s\\t' "$@" >> '${noted}'; echo >> '${noted}';; esac; }
redis_cli() { command redis-cli --no-raw -p ${this.#ports.get(6379)} "$@"; }
${this.#exports}${this.here(command).replaceAll(/^redis-cli /gm, 'redis_cli ')}`;
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    const TESSERA_SKIP_REHEARSAL = sized('yes', undefined);
    const env = { PATH, NODE_COMPILE_CACHE, TESSERA_SKIP_REHEARSAL, HOME: this.#dir, LANG: 'C.UTF-8' };
    const output = await new Promise<string>((resolve, reject) => {
      execFile('sh', ['-c', script], { cwd: this.#dir, env }, (error, stdout, stderr) => (error === null ? resolve(stdout) : reject(new Error(`${command}\n${stdout}${stderr}`))));
    });
    if (existsSync(noted)) {
      const starts = readFileSync(noted, 'utf8').split('\t\n').slice(0, -1);
      rmSync(noted);
      await Promise.all(starts.map((words) => this.#start(words.split('\t'), this.here(host))));
    }
    return output;
  }

  /** What all servers have logged. */
  get log(): string {
    return this.#servers.map(({ log }) => log).join('');
  }

  /** Kills the servers of a host. */
  async stopOn(host: string): Promise<void> {
    await Promise.all(this.#servers.filter(({ address }) => address.host === this.here(host)).map((server) => server.kill()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#kill());
  }

  /** Each command has a shell of its own, so a variable is handed on by its value. */
  async #assign(command: string): Promise<void> {
    const [name] = command.split('=');
    const value = await this.run(`${command}; printf %s "$${name}"`);
    this.#exports += `${name}='${value}'\n`;
  }

  async #start(words: readonly string[], host: string): Promise<void> {
    const { program, words: launch, environment } = quickCommand(root);
    const ours = { bind: host, 'bind-source-addr': host, 'cluster-announce-ip': host, daemonize: 'no', logfile: '', shards: '1', 'io-threads': '1' };
    const args = [...launch, ...words, ...Object.entries(ours).flatMap(([name, value]) => [`--${name}`, value])];
    const dir = join(this.#dir, host);
    mkdirSync(dir, { recursive: true });
    const server = new Server({ command: program, args, environment, address: { host, port: 0 }, dir });
    this.#servers.push(server);
    await server.ready();
  }

  #kill(): Promise<void>[] {
    for (const dir of globSync(join(this.#dir, 'tmp/*'))) for (const pid of processesIn(dir)) process.kill(pid, 'SIGKILL');
    return this.#servers.map((server) => server.kill());
  }
}

function stepsOf(language: string, text: string): { command: string; awaited: string | undefined }[] {
  if (language === 'console') return Array.from(text.matchAll(/^\$ (.*)\n((?:(?!\$ ).*\n)*)/gm), ([, command, awaited]) => ({ command: command!, awaited }));
  return Array.from(text.matchAll(/^for [^]*?^done$|^.+$/gm), ([command]) => ({ command, awaited: /# (?:wait for|repeat until it says) (.*)/.exec(command)?.[1] }));
}

function expectOutput(command: string, output: string, shown: string): void {
  if (/^\(error\)|^\{"error"/m.test(output) || !prints(output, shown)) throw new Error(`${command}\nprinted\n${output}`);
}

/** Whether the output has the lines that a page shows before its first `…`. The first has to be exact but for the epoch, the others in their shape. */
function prints(output: string, shown: string): boolean {
  const [first = '', ...others] = shown.split('…')[0]!.split('\n').filter(Boolean);
  const shapes = new Set(output.split('\n').map(shapeOf));
  return output.includes(first.replace(/epoch \d+/, 'epoch ')) && others.every((line) => shapes.has(shapeOf(line)));
}

/** Returns a line without what differs between runs: ids, figures, bars, and the width of columns. */
function shapeOf(line: string): string {
  // The version of a build with uncommitted changes has a second hash.
  const varying = /\b[\da-f]{8}(?:\.[\da-f]{8})?\b|\d[\d.]*[BkKMG]?|[█▓▒░·]+/g;
  return line.replaceAll(varying, '#').replaceAll(/ +/g, ' ').trim();
}
