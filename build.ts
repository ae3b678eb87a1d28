/**
 * Bundles the program into dist, with the libraries that it uses: an entry for each kind of thread and what they share. It starts in little more than
 * half the time of the source tree, whose hundreds of modules every thread would look for one by one. It needs no other package, and
 * runs from an archive of these files (src/base/program-files.ts).
 *
 * `npm ci` makes it (as `prepare`), and so does packing; one that is newer than the sources is left alone. src/launch.sh
 * takes no other. With `--types`, as packing does it, the types of what tests import (src/testing) are added. With `--testing` the
 * package tessera-testing is made of all that in dist-testing.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import manifest from './package.json' with { type: 'json' };
import {
  bindAsConstants,
  edit,
  escapeBeyondAscii,
  lateLibrary,
  libraryPath,
  requireEdits,
  takeBuiltins,
  takeLateLibraries,
} from './src/boot/build-edits.ts';
import { hotFolders, withPlainFields } from './src/boot/plain-fields.ts';

const root = import.meta.dirname;
const [next, dist] = [`${root}/dist.next`, `${root}/dist`];
/** The files of src/testing that tests import. */
const libraryEntries = {
  js: ['library', 'vitest', 'started-ioredis-setup'],
  cjs: ['library', 'jest', 'ioredis-setup'],
} as const;
const allLibraryEntries = [...new Set(Object.values(libraryEntries).flat())];
/** The folders of the packages of which the bundles have code. */
const bundledPackages = new Set<string>();
const notePackages = {
  name: 'note packages',
  moduleParsed({ id }: { id: string }): void {
    const [folder] = /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(id) ?? [];
    if (folder !== undefined && !root.startsWith(folder)) bundledPackages.add(folder);
  },
};

/** Puts the commit into the program. */
const stampCommit = {
  name: 'stamp commit',
  transform(code: string, path: string): { code: string; map: null } | undefined {
    return path === `${root}/src/config/version.ts`
      ? { code: edit('commit', code, /'unbuilt'/g, () => JSON.stringify(commitName())), map: null }
      : undefined;
  },
};

/** The changed sources by their text, since several bundles have the same modules. */
const plainSources = new Map<string, string>();
const plainFields: import('rolldown').Plugin = {
  name: 'plain fields',
  transform(code, path) {
    if (!hotFolders.some((name) => path.startsWith(`${root}/src/${name}/`)) || !/\bclass\b/.test(code)) return null;
    if (!plainSources.has(code)) plainSources.set(code, withPlainFields(code, this.parse(code, { lang: 'ts' })));
    return { code: plainSources.get(code)!, map: null };
  },
};

if (!isFresh()) {
  const bundler = await findBundler();
  if (bundler !== undefined) await bundle(bundler);
}
const isForTesting = process.argv.includes('--testing');
if (isForTesting || process.argv.includes('--types')) writeTypes();
if (isForTesting) makeTestingPackage();

function isFresh(): boolean {
  const builtMs = statSync(`${dist}/src/main.js`, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const sources = ['src', 'workers'].flatMap((folder) =>
    readdirSync(`${root}/${folder}`, { recursive: true, encoding: 'utf8' }).map((path) => `${folder}/${path}`),
  );
  return ['package.json', 'build.ts', 'src', 'workers', ...sources].every(
    (path) => statSync(`${root}/${path}`).mtimeMs < builtMs,
  );
}

/** Returns TESSERA_COMMIT, or else git's. Sources that are no commit get a digest, so that different programs never have the same name. */
function commitName(): string {
  const given = process.env['TESSERA_COMMIT'] ?? '';
  if (!/^[\w.-]*$/.test(given)) throw new Error(`TESSERA_COMMIT is no commit: ${given}`);
  if (given !== '') return given.slice(0, 8);
  const inputs = ['src', 'workers', 'build.ts', 'package.json', 'package-lock.json'];
  // A folder within another project's repository is not at that one's commit.
  const git = (...words: string[]): string =>
    existsSync(`${root}/.git`) ? (spawnSync('git', words, { cwd: root, encoding: 'utf8' }).stdout?.trim() ?? '') : '';
  const commit = git('rev-parse', '--verify', '--quiet', 'HEAD').slice(0, 8);
  if (commit !== '' && git('--no-optional-locks', 'status', '--porcelain', '--', ...inputs) === '') return commit;
  const files = globSync([...inputs, '{src,workers}/**'], { cwd: root })
    .filter((path) => statSync(`${root}/${path}`).isFile())
    .toSorted();
  const digest = shortHash(
    Buffer.concat(files.flatMap((path) => [Buffer.from(path), readFileSync(`${root}/${path}`)])),
  ).slice(0, 8);
  return `${commit || 'source'}.${digest}`;
}

/** Undefined where npm has installed no tools of development: the source tree runs as it is. */
async function findBundler(): Promise<typeof import('rolldown') | undefined> {
  try {
    return await import('rolldown');
  } catch (error) {
    if (process.env['npm_lifecycle_event'] === 'prepare') return undefined;
    throw error;
  }
}

async function bundle({ rolldown }: typeof import('rolldown')): Promise<void> {
  rmSync(next, { recursive: true, force: true });
  const codes: string[] = [];
  const renderChunk = (code: string, { fileName }: { fileName: string }): { code: string; map: null } => {
    codes.push(code);
    return { code: bindAsConstants(takeBuiltins(takeLateLibraries(code, dirname(fileName)))), map: null };
  };
  const build = await rolldown({
    input: {
      'src/shared/main': `${root}/src/main.ts`,
      'src/node-check': `${root}/src/node-check.ts`,
      'src/scripting/scripts': `${root}/src/scripting/scripts.ts`,
      ...threadEntries(),
      ...Object.fromEntries(
        familyNames().map((name) => [`src/families/${name}/code`, `${root}/src/families/${name}/code.ts`]),
      ),
      // Piscina begins its threads with the file of this name beside itself.
      'src/shared/worker': `${root}/node_modules/piscina/dist/worker.js`,
    },
    platform: 'node',
    external: [/^node:/, '@napi-rs/nice'],
    transform: { define: { __dirname: 'import.meta.dirname' } },
    plugins: [notePackages, stampCommit, plainFields, { name: 'finish', renderChunk }],
  });
  const { output } = await build.write({
    dir: next,
    format: 'esm',
    entryFileNames: '[name].js',
    chunkFileNames: 'src/shared/[name].js',
    comments: false,
    sourcemap: 'hidden',
    // Each thread holds the text of what it has loaded. Functions and classes keep their names, for the stacks of
    // errors.
    minify: { compress: false, mangle: { keepNames: true }, codegen: { removeWhitespace: true, asciiOnly: true } },
  });
  requireEdits('the bundle', ['commit', 'late libraries', 'builtins', 'imports', 'classes', 'exports']);
  await bundleLibrary(rolldown);
  await bundleQuickPrograms(rolldown);
  const chunks = output.filter((part) => part.type === 'chunk');
  const libraries = await bundleLateLibraries(rolldown, codes);
  for (const part of output) {
    if (part.type === 'asset' && part.fileName.endsWith('.map')) {
      writeFileSync(`${next}/${part.fileName}`, withoutSources(String(part.source)));
    }
  }
  // The live page is sent as it is (src/http/live/page.ts).
  cpSync(`${root}/src/http/page`, `${next}/src/shared/page`, { recursive: true });
  const page = readdirSync(`${next}/src/shared/page`).map((name) => `src/shared/page/${name}`);
  await writeArchive(rolldown, [...output.map(({ fileName }) => fileName), ...libraries, ...page]);
  // Nothing imports these at once. The tests of the packages have to make a server load each (test/packaging/late-parts.ts).
  const entries = chunks
    .filter(({ isEntry, isDynamicEntry }) => isEntry || isDynamicEntry)
    .map(({ fileName }) => fileName);
  writeFileSync(`${next}/late-parts.json`, JSON.stringify([...entries, ...libraries].toSorted(), null, 2));
  writeFileSync(`${next}/THIRD-PARTY-LICENSES.txt`, [...bundledPackages].toSorted().map(licenceOf).join('\n\n'));
  rmSync(dist, { recursive: true, force: true });
  renameSync(next, dist);
}

/** Returns a package's name and licence, with the texts that it has of it. Some have none, and only name their licence and author. */
function licenceOf(folder: string): string {
  const { name, version, license, author } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8')) as Record<
    string,
    string
  > & { author?: string | { name: string } };
  const texts = readdirSync(folder)
    .filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
    .map((file) => readFileSync(`${folder}/${file}`, 'utf8').trim());
  const credit = `By ${typeof author === 'object' ? author.name : author}. The package has no text of its licence.`;
  return `== ${name} ${version} (${license})\n\n${texts.join('\n\n') || credit}\n`;
}

/** Makes a file of each library that one of `codes` loads on first use. Returns their paths. */
async function bundleLateLibraries(
  rolldown: typeof import('rolldown').rolldown,
  codes: readonly string[],
): Promise<string[]> {
  const names = new Set(codes.flatMap((code) => Array.from(code.matchAll(lateLibrary), ([, , name]) => name!)));
  return await Promise.all(
    [...names].map(async (name) => {
      const library = await rolldown({
        input: fileURLToPath(import.meta.resolve(name)),
        platform: 'node',
        plugins: [notePackages],
      });
      // Names stay as they are, for the stacks of errors.
      await library.write({
        file: `${next}/${libraryPath(name)}`,
        format: 'cjs',
        comments: { legal: true },
        minify: { compress: false, mangle: false },
      });
      return libraryPath(name);
    }),
  );
}

/** Writes the files at `paths` one behind the other, and the start of the program, which knows where each lies. */
async function writeArchive(rolldown: typeof import('rolldown').rolldown, paths: readonly string[]): Promise<void> {
  const contents = paths.map((path) => readFileSync(`${next}/${path}`));
  let end = 0;
  const index = Object.fromEntries(contents.map(({ length }, i) => [paths[i]!, [(end += length) - length, length]]));
  const whole = Buffer.concat(contents);
  // Another version has another name, so even one that is copied over this one leaves the open file as it is.
  const name = `program-${shortHash(whole)}.archive`;
  writeFileSync(`${next}/${name}`, whole);
  await writeStart(rolldown, 'src/boot/archived-main', { archiveName: name, archiveIndex: index }, 'src/main');
}

function shortHash(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 16);
}

/** A source map is there for the stacks of errors in the log (base/source-stack.ts), which only need the places. */
function withoutSources(map: string): string {
  return JSON.stringify({ ...(JSON.parse(map) as object), sourcesContent: undefined });
}

/**
 * Makes the program of a test's server, and that of its shards' threads, each in one file that src/boot/kept-program.ts runs as a script. They lie among
 * the others, since they find the threads' files from there.
 */
async function bundleQuickPrograms(rolldown: typeof import('rolldown').rolldown): Promise<void> {
  const main = await writeProgram(rolldown, 'src/boot/quick-main', ['late imports']);
  await writeStart(rolldown, 'src/boot/quick-start', { programName: main }, 'src/quick-start');
  await writeStart(
    rolldown,
    'src/boot/quick-shard',
    { programName: await writeProgram(rolldown, 'workers/shard', []) },
    'src/quick-shard',
  );
}

/** Names stay as they are, for the stacks of errors. */
async function withoutSpaces(code: string): Promise<string> {
  const { minify } = await import('rolldown/utils');
  return escapeBeyondAscii((await minify('program.js', code, { compress: false, mangle: false })).code);
}

/** Returns the name of the file. `ownEdits` are those that this program needs and the other does not. */
async function writeProgram(
  rolldown: typeof import('rolldown').rolldown,
  entry: string,
  ownEdits: readonly string[],
): Promise<string> {
  const program = await rolldown({
    input: `${root}/${entry}.ts`,
    platform: 'node',
    external: [/^node:/, '@napi-rs/nice'],
    transform: {
      define: {
        __dirname: 'moduleDirectory',
        'import.meta.dirname': 'moduleDirectory',
        'import.meta.url': 'moduleUrl',
        quickShardEntry: "'../quick-shard.js'",
      },
    },
    plugins: [stampCommit, plainFields, { name: 'all at once', transform: importAtOnce }, includeFamilies(entry)],
  });
  const {
    output: [{ code }],
  } = await program.generate({ format: 'esm', codeSplitting: false, comments: false });
  const body = edit(
    'exports',
    takeBuiltins(takeLateLibraries(code, 'src/shared')).replaceAll('import.meta.url', 'moduleUrl'),
    /^export (\{.*\});?$/gm,
    (_, names) => `return ${names.replaceAll(/([\w$]+) as ([\w$]+)/g, '$2: $1')};`,
  );
  requireEdits(entry, ['commit', 'builtins', 'late libraries', 'late requires', 'exports', ...ownEdits]);
  const text = await withoutSpaces(`(function (moduleDirectory, moduleUrl) {"use strict";${body}})`);
  // What is kept of one program must never be taken for another, and V8 compares only their lengths.
  const name = `program-${shortHash(text)}.js`;
  writeFileSync(`${next}/src/shared/${name}`, text);
  return name;
}

/** Makes the one file `target` of `entry`, with the values of the constants that it declares. */
async function writeStart(
  rolldown: typeof import('rolldown').rolldown,
  entry: string,
  constants: Record<string, unknown>,
  target: string,
): Promise<void> {
  const define = Object.fromEntries(Object.entries(constants).map(([name, value]) => [name, JSON.stringify(value)]));
  const start = await rolldown({
    input: `${root}/${entry}.ts`,
    platform: 'node',
    external: [/^node:/],
    transform: { define },
  });
  const {
    output: [{ code }],
  } = await start.generate({ format: 'esm', comments: false });
  writeFileSync(`${next}/${target}.js`, takeBuiltins(code));
  requireEdits(target, ['builtins']);
}

/**
 * Has a module import at once what it would load late. In files of their own, such modules would come with a second copy of all that they
 * import; and within one file the bundler has everything that they import loaded late too, which makes each variable slower.
 */
function importAtOnce(code: string, path: string): string {
  if (path === `${root}/src/families/load.ts`) {
    return 'export const codes = {}; export const loadCode = ({ name }) => codes[name];';
  }
  // Servers of tests do not rehearse, and that code would bring all of a door into each program.
  if (path === `${root}/src/server/rehearsal/rehearse.ts`) {
    return 'export const rehearse = () => { throw new Error("servers of the testing library cannot rehearse"); };';
  }
  const imports: string[] = [];
  const imported = (module: string): string => {
    imports.push(`import * as late${imports.length} from '${module}';\n`);
    return `late${imports.length - 1}`;
  };
  const lateRequire = /createRequire\(import\.meta\.url\)\(`(\.[^`$]*)\$\{.*?\}`\)/g;
  const withImports = edit('late imports', code, /await import\('(\.[^']*)'\)/g, (_, name) => imported(name));
  const changed = edit('late requires', withImports, lateRequire, (_, start) => imported(`${start}ts`));
  return imports.join('') + changed;
}

/** Has the entry import the families' code. Imports in src/families/load.ts would form a cycle with the core. */
function includeFamilies(entry: string): import('rolldown').Plugin {
  const lines = familyNames().map(
    (name, i) =>
      `import { code as code${i} } from ${JSON.stringify(`${root}/src/families/${name}/code.ts`)};
    codes['${name}'] = code${i};`,
  );
  const head = `import { codes } from ${JSON.stringify(`${root}/src/families/load.ts`)};${lines.join('')}\n`;
  return { name: 'families', transform: (code, path) => (path === `${root}/${entry}.ts` ? head + code : undefined) };
}

/** What tests import runs on their own Node, which may be older and knows ES modules or CommonJS. */
async function bundleLibrary(rolldown: typeof import('rolldown').rolldown): Promise<void> {
  for (const ending of ['js', 'cjs'] as const) {
    const input = Object.fromEntries(libraryEntries[ending].map((name) => [name, `${root}/src/testing/${name}.ts`]));
    const build = await rolldown({ input, platform: 'node', external: [/^node:/], plugins: [notePackages] });
    await build.write({
      dir: `${next}/testing`,
      format: ending === 'js' ? 'esm' : 'cjs',
      entryFileNames: `[name].${ending}`,
      chunkFileNames: `shared/[name].${ending}`,
      exports: 'named',
      comments: false,
    });
  }
  // jest awaits the function that a module is.
  for (const name of ['jest', 'ioredis-setup']) {
    appendFileSync(`${next}/testing/${name}.cjs`, '\nmodule.exports = exports.default;\n');
  }
}

/**
 * Writes the declarations that the library's own need, for ES modules (.d.ts) and for CommonJS (.d.cts). Their imports name the files as
 * they are called then.
 */
function writeTypes(): void {
  const made = mkdtempSync(`${tmpdir()}/tessera-types-`);
  const words = [
    '--ignoreConfig',
    '--declaration',
    '--emitDeclarationOnly',
    '--outDir',
    made,
    '--rootDir',
    `${root}/src`,
    '--target',
    'esnext',
    '--module',
    'nodenext',
    '--types',
    'node',
    '--strict',
    '--allowImportingTsExtensions',
    '--skipLibCheck',
    ...allLibraryEntries.map((name) => `src/testing/${name}.ts`),
    'src/server/redis-parser.d.ts',
  ];
  const { status, stdout } = spawnSync(process.execPath, [`${root}/node_modules/typescript/bin/tsc`, ...words], {
    cwd: root,
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`no types could be made: ${stdout}`);
  const wanted = new Set(allLibraryEntries.map((name) => `testing/${name}`));
  for (const path of wanted) {
    const text = readFileSync(`${made}/${path}.d.ts`, 'utf8');
    const imports = /(from |import\()(['"])(\.[^'"]*)\.ts\2/g;
    for (const [, , , target] of text.matchAll(imports)) wanted.add(join(dirname(path), target!));
    mkdirSync(dirname(`${dist}/types/${path}`), { recursive: true });
    const importing = (ending: string): string =>
      edit('imports', text, imports, (_, start, quote, target) => `${start}${quote}${target}.${ending}${quote}`);
    writeIfNew(`${dist}/types/${path}.d.ts`, importing('js'));
    writeIfNew(`${dist}/types/${path}.d.cts`, importing('cjs'));
  }
  rmSync(made, { recursive: true });
  requireEdits('the types', ['imports']);
}

/** Another build may be reading the file, which is as it should be then. */
function writeIfNew(path: string, text: string): void {
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
}

/**
 * Makes the package for those who only want servers for tests: the same program without what an operator needs, and without a Node of its own,
 * so that it is small and has neither dependencies nor install scripts.
 */
function makeTestingPackage(): void {
  const target = `${root}/dist-testing`;
  rmSync(target, { recursive: true, force: true });
  for (const path of ['dist', 'LICENSE', 'src/node-options.txt'])
    cpSync(`${root}/${path}`, `${target}/${path}`, {
      recursive: true,
      filter: (file) => !/\.(map|archive)$|late-parts\.json$|program-\w+\.js\./.test(file),
    });
  removeOperatorsProgram(`${target}/dist`);
  // This package lacks the other pages, so links to them become plain text.
  const page = readFileSync(`${root}/docs/testing.md`, 'utf8');
  const links = /\[([^\][]+)\]\([\w./-]+(#[\w-]+)?\)/g;
  const readme = edit('links', page, links, (_, text) => text);
  requireEdits("tessera-testing's README", ['links']);
  writeFileSync(`${target}/README.md`, readme);
  const { version, license, type, main, types, exports } = manifest;
  const own = {
    name: 'tessera-testing',
    version,
    description: 'Real Redis servers and clusters for tests, with a clock that moves',
    license,
    type,
    main,
    types,
    exports,
    engines: { node: '>=24' },
  };
  writeFileSync(`${target}/package.json`, `${JSON.stringify(own, null, 2)}\n`);
}

/** Removes the program that operators start, and what nobody else imports. */
function removeOperatorsProgram(folder: string): void {
  for (const path of ['src/main.js', 'src/node-check.js', 'workers/shard.js', 'workers/load.js']) {
    rmSync(`${folder}/${path}`, { recursive: true, force: true });
  }
  const shared = `${folder}/src/shared`;
  for (;;) {
    const parts = readdirSync(shared).filter((name) => name.endsWith('.js'));
    // The threads of doors load scripts and families from files of their own.
    const texts = globSync('{workers,src/shared,src/scripting,src/families/*}/*.js', { cwd: folder }).map((path) =>
      readFileSync(`${folder}/${path}`, 'utf8'),
    );
    // Piscina's worker is found by its name, and the programs by that which their starts know.
    const unused = parts.filter(
      (name) => !/^(worker|program-\w+)\.js$/.test(name) && !texts.some((text) => text.includes(`/${name}`)),
    );
    if (unused.length === 0) return;
    for (const name of unused) rmSync(`${shared}/${name}`);
  }
}

function familyNames(): string[] {
  return readdirSync(`${root}/src/families`).filter((name) => existsSync(`${root}/src/families/${name}/code.ts`));
}

/** Every file of `workers` is where a thread begins. */
function threadEntries(): Record<string, string> {
  return Object.fromEntries(
    readdirSync(`${root}/workers`).map((name) => [`workers/${name.replace(/\.ts$/, '')}`, `${root}/workers/${name}`]),
  );
}
