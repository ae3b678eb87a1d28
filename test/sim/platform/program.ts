/**
 * Bundles the sources for the simulator. Each chunk becomes a function that is given its globals and its imports, so that the program can reach
 * nothing but the platform. The sources are changed in four ways only: the table of capacities is the seed's, a realm can
 * save and restore the variables of modules, locks and rare states are counted, and a bug may be switched on.
 */
import { globSync } from 'node:fs';
import { Script } from 'node:vm';
import { rolldown } from 'rolldown';
import { switchOn } from './bug-switches.ts';
import { countStates } from './rare-states.ts';

/** The files of src/base in whose place the platform has a module. */
const replacedFile = /\/(loop|capacities)\.ts$/;

/** The classes of modules' scratch objects that point at what they last worked on, and so keep dead nodes reachable. Each thread gets new ones. */
const scratchClasses = [
  'AddRequest', 'Addition', 'ArgumentSource', 'ChangedKey', 'ChunkPool', 'CopiedElements', 'Glob', 'ListpackValue', 'Message', 'Move',
  'NewEntry', 'NewField', 'NewMember', 'NewString', 'ReplySink', 'Request', 'WatchedKey', 'WholeEffects', 'WordCopier', 'WorkBound',
];
const scratchDeclaration = new RegExp(`^const (\\w+ = new (?:${scratchClasses.join('|')})\\(\\);)`, 'gm');

/**
 * How a thread forgets what it remembers from one command to the next, and the caches that it fills by calls to the
 * platform. It may be preempted at these, so a seed would otherwise depend on the seeds before it.
 */
const forgetting: Readonly<Record<string, string>> = {
  'src/base/disk-space.ts': 'pending = undefined',
  'src/base/host-limits.ts': 'known = undefined',
  'src/server/threads/working-directory.ts': 'entered = undefined',
  'src/socket/can-hand-over.ts': 'canHandOver = undefined',
  'src/keyspace/common-prefix.ts': 'sampleLengths.fill(0)',
  'src/structures/packed-node.ts': 'copies.length = 0',
};

/** What a chunk is given in place of the realm's own globals. */
export const globalNames = [
  'process', 'performance', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'clearImmediate', 'queueMicrotask',
  'Buffer', 'ArrayBuffer', 'SharedArrayBuffer', 'Uint8Array', 'WeakRef', 'WebAssembly', 'URL', 'TextDecoder', 'TextEncoder', 'AbortController', 'structuredClone',
] as const;

const root = new URL('../../../', import.meta.url).pathname;
const entries = [
  'src/server/serve', 'src/config/command-line', 'src/scripting/scripts', 'workers/shard', 'workers/log', 'workers/snapshot', 'workers/archive', 'workers/door',
  'workers/search',
  ...globSync('src/families/*/code.ts', { cwd: root }).toSorted().map((path) => path.slice(0, -'.ts'.length)),
];

/** The scripts of the chunks, by file name. */
export type Program = ReadonlyMap<string, Script>;

export async function buildProgram(bug?: string): Promise<Program> {
  const build = await rolldown({
    input: Object.fromEntries(entries.map((entry) => [entry.replaceAll('/', '-'), `${root}${entry}.ts`])),
    platform: 'node',
    cwd: root,
    external: [/^node:/, 'piscina', 'pino'],
    transform: { define: { 'import.meta.url': "'file:///tessera/src/base/bundle.js'", 'import.meta.dirname': "'/tessera/src/base'" } },
    plugins: [{
      name: 'simulator',
      resolveId: (id) => (replacedFile.test(id) ? { id: replacedFile.exec(id)![1]!, external: true } : null),
      transform: (code, id) => (id.includes('node_modules') ? null : prepare(id.slice(root.length), code, bug)),
    }],
  });
  const { output } = await build.generate({ format: 'cjs', dynamicImportInCjs: false, comments: false, strict: false, exports: 'named' });
  await build.close();
  const head = `(function (exports, require, simulator, ${globalNames.join(', ')}) { 'use strict'; `;
  return new Map(output.flatMap((chunk) => (chunk.type === 'chunk' ? [[chunk.fileName, new Script(`${head}${bindImports(chunk.code)}\n})`, { filename: chunk.fileName })]] : [])));
}

/** Makes constants of a chunk's classes and imports, which V8 can inline. The bundler reads each import through a getter. */
function bindImports(chunk: string): string {
  const bindings = new Map<string, Set<string>>();
  const bound = chunk.replaceAll(/^var (?=[\w$]+ = class)/gm, 'const ').replaceAll(/\b(require_[\w$]+)\.([\w$]+)/g, (text, from: string, name: string) => {
    bindings.set(from, (bindings.get(from) ?? new Set<string>()).add(` const ${from}$${name} = ${text};`));
    return `${from}$${name}`;
  });
  return bound.replaceAll(/^const (require_[\w$]+) = require\(.*/gm, (line, from: string) => line + [...bindings.get(from) ?? []].join(''));
}

function prepare(path: string, source: string, bug: string | undefined): string {
  let code = countStates(bug === undefined ? source : switchOn(source, bug));
  const added: string[] = [];
  // In src, a variable that is declared without a value is a cache, and may stay. In workers it is a thread's state.
  const declaration = path.startsWith('workers/') ? /^let (\w+)/gm : /^(?:export )?let (\w+)\b[^;\n]* = /gm;
  const variables = Array.from(code.matchAll(declaration), ([, name]) =>
    `simulator.variable(${name}, (value) => { ${name} = value; });`);
  const collections = Array.from(code.matchAll(/^const (\w+) = new (?:Map|Set)(?:<.*>)?\(\);/gm), ([, name]) => `simulator.collection(${name});`);
  code = code.replaceAll(scratchDeclaration, 'let $1 simulator.variable(undefined, () => { $1 });');
  if (path in forgetting) added.push(`simulator.variable(undefined, () => { ${forgetting[path]}; });`);
  if (path === 'src/channel/shared-lock.ts') added.push('lock = simulator.countLocks(lock, 1); unlock = simulator.countLocks(unlock, -1);');
  return [code, ...variables, ...added, ...collections].join('\n');
}
