/**
 * The architecture as a test: who may import whom, where clocks and timers may be read, that nothing is left over,
 * and the facts of style that are cheap to check. Change a table here only together with docs/architecture.md.
 */
import { describe, expect, it } from 'vitest';
import type { Option } from '../../src/config/option.ts';
import { options } from '../../src/config/options.ts';
import { fullNames } from '../../src/commands/table/table.ts';
import { absentModules, platform } from '../sim/platform/platform.ts';
import { readSources } from './source-tree.ts';
import type { Import, SourceFile } from './source-tree.ts';

/** The folders from which the files of a folder may import, beside their own. */
const mayImport: Record<string, readonly string[]> = {
  base: [],
  'row-facts': [],
  'family-facts': ['base'],
  config: ['family-facts', 'base'],
  channel: ['base'],
  cold: ['base'],
  effects: ['family-facts', 'channel', 'base'],
  protocol: ['base'],
  memory: ['base'],
  health: ['base'],
  structures: ['memory', 'base'],
  messages: ['structures', 'protocol', 'effects', 'channel', 'base'],
  keyspace: ['family-facts', 'cold', 'structures', 'memory', 'base'],
  lua: [],
  audit: ['acl', 'commands', 'protocol', 'channel', 'config', 'base'],
  scripting: ['lua', 'audit', 'acl', 'commands', 'protocol', 'effects', 'channel', 'config', 'base'],
  acl: ['commands', 'structures', 'protocol', 'channel', 'config', 'base'],
  families: ['family-facts', 'commands', 'persistence', 'keyspace', 'cold', 'structures', 'memory', 'protocol', 'effects', 'channel', 'base'],
  commands: ['family-facts', 'messages', 'persistence', 'keyspace', 'structures', 'protocol', 'effects', 'channel', 'base'],
  eviction: [
    'persistence', 'commands', 'keyspace', 'cold', 'structures', 'memory', 'protocol', 'effects', 'channel', 'base',
  ],
  shard: ['eviction', 'scripting', 'persistence', 'commands', 'keyspace', 'cold', 'structures', 'memory', 'protocol', 'effects', 'channel', 'base'],
  persistence: ['keyspace', 'cold', 'structures', 'memory', 'protocol', 'effects', 'channel', 'config', 'base'],
  lifecycle: ['config', 'base'],
  observe: ['family-facts', 'messages', 'config', 'protocol', 'effects', 'channel', 'base'],
  cluster: ['replication', 'config', 'protocol', 'base'],
  replication: ['protocol', 'effects', 'channel', 'base'],
  archive: ['config', 'base'],
  group: ['replication', 'protocol', 'base'],
  socket: ['config', 'protocol', 'channel', 'base'],
  door: [
    'audit', 'acl', 'messages', 'shard', 'eviction', 'socket', 'cluster', 'commands', 'keyspace', 'cold', 'structures',
    'memory', 'protocol', 'effects', 'channel', 'base',
  ],
  forward: ['door', 'cluster', 'commands', 'messages', 'structures', 'protocol', 'base'],
  http: ['health', 'socket', 'protocol', 'config', 'base'],
  server: [
    'archive', 'forward', 'http', 'health', 'acl', 'door', 'shard', 'eviction', 'messages', 'socket', 'cluster', 'group', 'replication', 'observe', 'lifecycle', 'persistence', 'commands', 'keyspace', 'cold', 'protocol', 'effects',
    'audit', 'channel', 'config', 'family-facts', 'base',
  ],
  benchmark: ['socket', 'base'],
  cli: ['archive', 'benchmark', 'observe', 'commands', 'family-facts', 'structures', 'persistence', 'health', 'config', 'protocol', 'base'],
  testing: ['cli', 'config', 'base'],
  main: ['server', 'cli', 'socket', 'lifecycle', 'persistence', 'memory', 'config', 'base'],
  workers: ['archive', 'benchmark', 'shard', 'persistence', 'server', 'base'],
};

/** The folders of which a folder may import types only, mostly the shape of what calls it. */
const mayKnow: Record<string, readonly string[]> = {
  main: ['workers'],
  commands: ['memory', 'cluster', 'socket', 'observe', 'config'],
  door: ['config'],
  forward: ['socket', 'channel', 'config'],
  shard: ['observe'],
  http: ['acl', 'door', 'observe'],
  observe: ['commands'],
  testing: ['health'],
};

/** The edges: who may ask for the time, wait, or throw dice. Everything else is given these as values. */
const edges = [
  'src/benchmark/generator.ts', 'src/benchmark/generator-pool.ts',
  'src/base/disk-space.ts', 'src/base/host-limits.ts',
  'src/base/clock.ts', 'src/base/server-logger.ts', 'src/lifecycle/', 'src/socket/', 'src/http/', 'src/door/closing.ts', 'src/door/client-pause.ts', 'src/door/clients/key-waits.ts', 'src/door/clients/patience.ts',
  'src/door/memory-gate.ts',
  'src/archive/credentials.ts', 'src/archive/s3-store.ts', 'src/persistence/log-thread.ts', 'src/shard/shard-thread.ts', 'src/server/', 'src/cli/', 'src/testing/', 'src/main.ts', 'src/boot/kept-program.ts', 'workers/',
];

/** The families whose code another one uses. */
const buildsOn: Record<string, readonly string[]> = { search: ['json', 'vector-set'] };

const lineCountMax = 500;
/** Files whose types need each other can only be understood together, so there are never more of them in one circle. */
const filesInCircleMax = 9;
const sources = readSources('src', 'workers');
const everything = [...sources, ...readSources('test', 'bench')];
const byPath = new Map(sources.map((file) => [file.path, file]));

describe('imports', () => {
  it('point down the table of layers', () => {
    const wrong = eachImport((file, { target, isTypeOnly }) => {
      const [from, to] = [layerOf(file.path), layerOf(target)];
      const isFine = from === to || to === 'row-facts' || mayImport[from]!.includes(to) || (isTypeOnly && (mayKnow[from] ?? []).includes(to));
      return isFine ? undefined : `${file.path} -> ${target}${isTypeOnly ? ' (type)' : ''}`;
    });
    expect(wrong).toEqual([]);
  });

  it('come from folders that the table knows', () => {
    expect(sources.map(({ path }) => layerOf(path)).filter((layer) => !(layer in mayImport))).toEqual([]);
  });

  it('exist, and name the file with its ending', () => {
    expect(eachImport((file, { target }) => (byPath.has(target) ? undefined : `${file.path} -> ${target}`))).toEqual([]);
  });

  it('make no circle, apart from types', () => {
    expect(findCircles()).toEqual([]);
  });

  it('make circles of few files where types are counted', () => {
    expect(findTypeCircles().filter((files) => files.length > filesInCircleMax)).toEqual([]);
  });

  it('use every file but the entries', () => {
    const used = new Set(sources.flatMap(({ imports }) => imports.map(({ target }) => target)));
    const unused = sources
      .map(({ path }) => path)
      .filter(
        (path) =>
          !used.has(path) &&
          ![
            'src/main.ts',
            'src/boot/archived-main.ts',
            'src/node-check.ts',
            'src/boot/quick-main.ts',
            'src/boot/quick-shard.ts',
            'src/boot/quick-start.ts',
            'src/testing/library.ts',
            'src/testing/vitest.ts',
            'src/testing/jest.ts',
            'src/testing/started-ioredis-setup.ts',
          ].includes(path) &&
          !path.startsWith('workers/'),
      )
      .filter((path) => !/^src\/families\/([\w-]+\/code|family-code)\.ts$/.test(path));
    // Only build.ts imports these.
    expect(unused.toSorted()).toEqual(['src/boot/build-edits.ts', 'src/boot/plain-fields.ts']);
  });
});

describe('families', () => {
  it('are named by the list alone', () => {
    expect(eachImport(({ path }, { target }) =>
      (folderOf(target) === undefined || folderOf(target) === folderOf(path) || buildsOn[folderOf(path)!]?.includes(folderOf(target)!) || path === 'src/families/list.ts' ? undefined : `${path} -> ${target}`))).toEqual([]);
  });
});

describe('the door', () => {
  const door = sources.filter(({ path }) => path.startsWith('src/door/'));
  const importersOf = (target: RegExp): string[] => door.filter(({ imports }) => imports.some((imported) => target.test(imported.target))).map(({ path }) => path);

  it('is a straight line: no two of its files know each other, not even by types', () => {
    expect(findTypeCircles().filter((files) => files.some((path) => path.startsWith('src/door/')))).toEqual([]);
  });

  it('judges requests without knowing how they get to shards', () => {
    expect(importersOf(/^src\/(door\/(shards\/|send\.ts|turn\.ts|dispatcher\.ts)|channel\/ring\.ts|shard\/)/).filter((path) => path.startsWith('src/door/judge/'))).toEqual([]);
  });

  it('keeps the links to shards from its clients and their transactions', () => {
    expect(importersOf(/^src\/door\/shards\/shard-links\.ts/).filter((path) => /^src\/door\/(clients|transactions)\//.test(path))).toEqual([]);
  });
});

describe('the parts of the server', () => {
  /** Who may take the whole Host, and why. */
  const takeAll: Record<string, string> = {
    'src/server/server.ts': 'makes the node',
    'src/server/doors/services.ts': 'hands the node to commands, which may use nearly all of it',
    'src/server/cluster/slot-migration/job.ts': 'is the one way to the node for jobs on both sides of a move',
    'src/server/cluster/slot-migration/slot-migrations.ts': 'hands the node to these jobs',
  };

  it('name what they need of the node', () => {
    const named = /\bimport type \{ Host \} from|\bPick<\s*Host,|\bHost\[/g;
    const takers = sources.filter(({ imports, code }) =>
      imports.some(({ target }) => target === 'src/server/host.ts') && /\bHost\b/.test(code.replaceAll(named, '')));
    expect(takers.map(({ path }) => path).filter((path) => !(path in takeAll))).toEqual([]);
  });
});

describe('commands', () => {
  it('are told apart by what their rows say, not by their names', () => {
    const asks = /\b(?:idOf|commandNamed|lookup\w*)\((?:\w+\()?'([^']+)'|\b(?:name|command|fullNames\[\w+\]!?) [!=]== '([^']+)'/g;
    const byName = sources.filter(({ path }) => /^src\/(acl|door|shard|commands\/(server|table))\//.test(path)).flatMap(({ path, text }) =>
      [...text.matchAll(asks)].filter((match) => fullNames.includes((match[1] ?? match[2]!).toLowerCase())).map(([call]) => `${path}: ${call}`));
    expect(byName).toEqual([]);
  });
});

describe('clocks, timers and dice', () => {
  it('are used at the edges only', () => {
    const use = /\b(Date\.now|new Date\(\)|Math\.random|performance\.now|process\.hrtime|setTimeout|setInterval)\b/;
    const wrong = sources.filter(({ path, code }) => use.test(code) && !edges.some((edge) => path.startsWith(edge)));
    expect(wrong.map(({ path, code }) => `${path}: ${use.exec(code)![0]}`)).toEqual([]);
  });
});

describe('calls that wait for a disk', () => {
  const blocking = new RegExp([
    /\b(f(data)?sync|rename|writev?|writeFile|appendFile|(un|sym)?link|rm(dir)?|mkdir|copyFile|f?truncate)Sync\b/,
    /\b(disk)?[fF]iles\.(write|sync|truncate|rename|remove)\([^)]/,
    /\b(runBlocking|syncDirectory|makeDirectory|writeFully|(read|replace)TextFile|(read|write)Layout|writeManifest)\(/,
  ].map(({ source }) => source).join('|'), 'g');
  /** These run outside a node, in other threads, at the start or the exit, under a shard's lock, or on no file. */
  const elsewhere = [
    'cli/', 'testing/', 'boot/', 'lifecycle/', 'persistence/', 'cold/', 'effects/', 'families/search/shard/',
    'archive/file-store.ts', 'base/log-appender.ts', 'base/make-directory.ts', 'base/sync-directory.ts',
    'base/thread-name.ts', 'base/zstd-contexts.ts', 'socket/unix-socket.ts', 'socket/wire/',
  ];
  /** The number of calls that a file makes before the node serves. `readTextFile` syncs the directory. */
  const atStart = {
    'archive/owner-file': 1, 'group/applied-files': 1, 'group/founding-settings': 1,
    'group/state-file': 3, 'persistence/damaged-files': 6, 'persistence/dump-age': 1, 'replication/copy': 1,
    'persistence/unloaded-files': 1, 'replication/kept-history': 3, 'replication/reach-file': 1,
  };
  /** A replica writes its checkpoint right behind its AOF, which the same thread writes. */
  const behindLogs = { 'replication/reach-file': 3 };

  it('are not made by the main thread of a node that serves: it uses base/durable-file.ts, or runJob', () => {
    const counts = sources.filter(({ path }) => !elsewhere.some((start) => path.startsWith(`src/${start}`)))
      .map(({ path, code }) => [path.replaceAll(/^src\/server\/|\.ts$/g, ''), code.match(blocking)?.length]);
    const found = Object.fromEntries(counts.filter(([, count]) => count !== undefined));
    expect(found).toEqual({ ...atStart, ...behindLogs });
  });
});

describe('the platform', () => {
  /** What runs outside a node, or is left out of the simulator. */
  const outside = /^src\/(benchmark|boot|cli|testing|http|socket\/wire)\/|^src\/[\w-]+\.ts$/;

  it('of the simulator has every module of Node that a node uses, or says that it is absent', () => {
    const used = sources.filter(({ path }) => !outside.test(path)).flatMap(({ path, text, imports }) => [
      ...imports.filter(({ isTypeOnly }) => !isTypeOnly).map(({ target }) => target),
      ...Array.from(text.matchAll(/getBuiltinModule\('([^']+)'/g), ([, name]) => name!),
    ].filter((name) => name.startsWith('node:')).map((name) => [path, name.slice('node:'.length)] as const));
    expect(used.filter(([, name]) => !(name in platform.modules) && !absentModules.includes(name))).toEqual([]);
  });
});

describe('configuration', () => {
  /** The options that the configuration itself acts on, since they guard CONFIG SET or name files with secrets. */
  const inside = [
    'enable-protected-configs', 'cluster-bus-port-protected-mode',
    'requirepass-second-file', 'masterauth-file', 'tls-key-file-pass-file', 'tls-client-key-file-pass-file',
  ];
  // The benchmark writes directives, also for Redis, and reads none.
  const readers = sources.filter(({ path }) => !/^src\/(config|cli\/benchmark)\//.test(path));
  const quoted = new Set(readers.flatMap(({ text }) => text.match(/(?<=')[\w.-]+(?=')/g) ?? []));
  const words = new Set(readers.flatMap(({ code }) => code.match(/\w+/g) ?? []));
  const isRead = (name: string): boolean => (name.includes('-') ? quoted : words).has(name);

  it('has an effect where the table says so', () => {
    const rows = Object.entries<Option<unknown>>(options).filter(([, { unused }]) => unused === undefined);
    expect(rows.map(([name]) => name).filter((name) => !isRead(name) && !inside.includes(name))).toEqual([]);
  });

  it('says so of every option that is read', () => {
    const rows = Object.entries<Option<unknown>>(options).filter(([, { unused }]) => unused !== undefined);
    expect(rows.map(([name]) => name).filter((name) => name.includes('-') && isRead(name))).toEqual([]);
  });
});

describe('style', () => {
  it('leaves no notes to oneself and no tests switched off', () => {
    const note = /\b(TODO|FIXME|XXX|HACK)\b|\b(it|test|describe)\.(only|skip|todo|fails)\b|\bx(it|describe)\(/;
    const wrong = everything.filter(({ path, text }) => path !== 'test/unit/layering.test.ts' && note.test(text));
    expect(wrong.map(({ path, text }) => `${path}: ${note.exec(text)![0]}`)).toEqual([]);
  });

  it('keeps files short', () => {
    const long = everything.filter(({ text }) => text.split('\n').length > lineCountMax).map(({ path }) => path);
    expect(long).toEqual([]);
  });

  it('opens each file with what it is for', () => {
    expect(sources.filter(({ text }) => !text.startsWith('/**')).map(({ path }) => path)).toEqual([]);
  });

  it('keeps what a command is about in no variable of its module', () => {
    const handlers = sources.filter(({ path }) => path.startsWith('src/commands/') && !path.startsWith('src/commands/table/'));
    expect(handlers.filter(({ text }) => /^(export )?let /m.test(text)).map(({ path }) => path)).toEqual([]);
  });

  it('names files in kebab case, and has no barrel files', () => {
    const wrong = everything.map(({ path }) => path)
      .filter((path) => !/^[a-z0-9-]+(\.(test|config|record))?\.ts$/.test(path.split('/').at(-1)!) || path.endsWith('/index.ts'));
    expect(wrong).toEqual([]);
  });
});

/** What families declare is read at every start and lies below all else, as do the types that they declare it with. Their code lies above. */
function layerOf(path: string): string {
  if (/^src\/families\/(list|load|family|[\w-]+\/(family|[\w-]*rows))\.ts$/.test(path)) return 'family-facts';
  if (/^src\/commands\/(table\/(row-facts|key-specs)|call\/extent-kinds)\.ts$/.test(path)) return 'row-facts';
  if (/^src\/(boot\/)?[^/]+$/.test(path)) return 'main';
  const [top, second] = path.split('/');
  return top === 'src' ? second! : top!;
}

function folderOf(path: string): string | undefined {
  return /^src\/families\/([\w-]+)\//.exec(path)?.[1];
}

/** Asks `judge` about each import of one of our own files, and returns what it objects to. */
function eachImport(judge: (file: SourceFile, imported: Import) => string | undefined): string[] {
  return sources.flatMap((file) => file.imports.filter(({ target }) => /^(src|workers|test|bench)\//.test(target))
    .map((imported) => judge(file, imported))).filter((verdict) => verdict !== undefined);
}

function findCircles(): string[] {
  const circles: string[] = [];
  const done = new Set<string>();
  const visit = (path: string, trail: readonly string[]): void => {
    const start = trail.indexOf(path);
    if (start >= 0) circles.push([...trail.slice(start), path].join(' -> '));
    if (start >= 0 || done.has(path)) return;
    for (const { target, isTypeOnly } of byPath.get(path)?.imports ?? []) {
      if (!isTypeOnly && byPath.has(target)) visit(target, [...trail, path]);
    }
    done.add(path);
  };
  for (const { path } of sources) visit(path, []);
  return circles;
}

/** Groups of files each of which imports, types included and over any number of others, all the others (Tarjan). */
function findTypeCircles(): string[][] {
  const circles: string[][] = [];
  const numbers = new Map<string, number>();
  const open: string[] = [];
  /** Returns the least number among the open files that can be reached. */
  const visit = (path: string): number => {
    const number = numbers.size;
    numbers.set(path, number);
    open.push(path);
    let least = number;
    for (const { target } of byPath.get(path)!.imports) {
      if (!byPath.has(target)) continue;
      if (!numbers.has(target)) least = Math.min(least, visit(target));
      else if (open.includes(target)) least = Math.min(least, numbers.get(target)!);
    }
    if (least === number) circles.push(open.splice(open.indexOf(path)));
    return least;
  };
  for (const { path } of sources) if (!numbers.has(path)) visit(path);
  return circles.filter((files) => files.length > 1);
}
