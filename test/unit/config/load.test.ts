import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { tesseraVersion } from '../../../src/config/version.ts';
import { directoryWith, load, loadText, messageOf } from './support.ts';

describe('loading a configuration', () => {
  it('starts from defaults without a file', () => {
    const { config, warnings } = load([]);
    expect(warnings).toEqual([]);
    expect(config.filePath).toBeUndefined();
    expect(config.values.port).toBe(6379);
    expect(config.values.bind).toEqual(['*', '-::*']);
    expect(config.values.shards).toBeGreaterThanOrEqual(1);
    expect(config.values.dir).toBe(process.cwd());
  });

  it('reads values in the units of Redis', () => {
    const { values } = loadText(`
      # a comment
      MaxMemory 100mb
      client-query-buffer-limit 2G
      unixsocketperm 750
      slave-read-only no
      client-output-buffer-limit slave 1mb 512k 30
      client-output-buffer-limit pubsub 0 0 0
      requirepass "\\x41 b"
      tls-auth-clients OPTIONAL
    `).config;
    expect(values).toMatchObject({
      maxmemory: 104857600,
      'client-query-buffer-limit': 2_000_000_000,
      unixsocketperm: 0o750,
      'replica-read-only': false,
      requirepass: 'A b',
      'tls-auth-clients': 'optional',
      'client-output-buffer-limit': {
        normal: { hardBytes: 0, softBytes: 0, softSeconds: 0 },
        replica: { hardBytes: 1048576, softBytes: 512000, softSeconds: 30 },
        pubsub: { hardBytes: 0, softBytes: 0, softSeconds: 0 },
      },
    });
  });

  it('lets later lines win: file, then standard input, then options', () => {
    const directory = directoryWith({ 'a.conf': 'port 1\nport 2\ntimeout 2\nmaxclients 2\n' });
    const { values } = load([join(directory, 'a.conf'), '--maxclients', '4', '-'], 'timeout 3\nmaxclients 3').config;
    expect([values.port, values.timeout, values.maxclients]).toEqual([2, 3, 4]);
  });

  it('adds up the save lines of a file, which replace the default, until an empty one', () => {
    expect(loadText('appendonly yes\nsave 10 1\nsave 20 2 30 3').config.values.save).toEqual([
      { seconds: 10, changeCount: 1 }, { seconds: 20, changeCount: 2 }, { seconds: 30, changeCount: 3 },
    ]);
    expect(loadText('save 10 1\nsave ""\n').config.configGet(['save'])).toEqual([['save', '']]);
    expect(load(['--save', '']).config.configGet(['save'])).toEqual([['save', '']]);
  });

  it('reads included files in place, by wildcard in the order of their names, and not the hidden ones', () => {
    const directory = directoryWith({
      'b.inc': 'port 2\ntimeout 2\n', 'a.inc': 'port 1', '.c.inc': 'port 3\n', 'main.conf': 'dir "."\ninclude *.inc\ninclude none-*.inc\n',
    });
    const { values } = load(['--dir', directory, '--include', 'main.conf', '--timeout', '9']).config;
    expect([values.port, values.timeout]).toEqual([2, 9]);
  });

  it('resolves paths after dir from there', () => {
    const directory = directoryWith({ 'a.conf': 'dir sub\nlogfile x.log\n' });
    mkdirSync(join(directory, 'sub'));
    const { values } = load(['--dir', directory, '--include', 'a.conf']).config;
    expect(values.dir).toBe(join(directory, 'sub'));
  });

  it('stops at an include that includes itself', () => {
    const directory = directoryWith({ 'a.conf': 'include a.conf\n' });
    expect(messageOf(() => load(['--dir', directory, '--include', 'a.conf']))).toContain('nested more than 16 deep');
  });
});

describe('a start that is refused', () => {
  it('names file, line, directive and reason', () => {
    const directory = directoryWith({ 'a.conf': 'port 1\nmaxmemory 1x\n' });
    const path = join(directory, 'a.conf');
    expect(messageOf(() => load([path]))).toBe(`
*** FATAL CONFIG FILE ERROR (Tessera ${tesseraVersion}) ***
Reading the configuration file, at line 2 (${path})
>>> 'maxmemory 1x'
argument must be a memory value`);
  });

  it('names the included file, and the command line', () => {
    const directory = directoryWith({ 'a.conf': 'include b.conf\n', 'b.conf': '\n\nfoo bar\n' });
    expect(messageOf(() => load(['--dir', directory, '--include', 'a.conf'])))
      .toContain(`at line 3 (${join(directory, 'b.conf')})\n>>> 'foo bar'\nunknown directive 'foo'`);
    expect(messageOf(() => load(['--foo', 'bar']))).toContain(`at line 1 (command line)\n>>> 'foo "bar"'\nunknown directive 'foo'`);
    expect(messageOf(() => load(['-'], 'port x'))).toContain('at line 1 (standard input)');
  });

  it.each([
    ['port abc', "argument couldn't be parsed into an integer"],
    ['port 70000', 'argument must be between 0 and 65535 inclusive'],
    ['port', 'wrong number of arguments'],
    ['port 1 2', 'wrong number of arguments'],
    ['port "7', 'Unbalanced quotes in configuration line'],
    ['shards 0', 'argument must be between 1 and 128 inclusive'],
    ['loglevel loud', 'argument(s) must be one of the following: debug, verbose, notice, warning, nothing'],
    ['unixsocketperm 8', "argument couldn't be parsed as an octal number"],
    ['unixsocketperm 1000', 'argument must be between 0 and 777 inclusive'],
    ['maxmemory-policy lru', 'argument(s) must be one of the following: volatile-lru, volatile-lfu, volatile-random, volatile-ttl, volatile-lrm, allkeys-lru, allkeys-lfu, allkeys-random, allkeys-lrm, noeviction'],
    ['loadmodule /m/redistimeseries.so RETENTION_POLICY 5', 'this module is built in and takes no arguments: remove them, and use the directives ts-retention-policy, ' +
      'ts-chunk-size-bytes, ts-duplicate-policy, ts-encoding, ts-ignore-max-time-diff, ts-ignore-max-val-diff, ts-compaction-policy'],
    ['ts-compaction-policy avg:1M', "invalid compaction rule 'avg:1M': it has to be aggregator:bucket:retention[:alignment]"],
    ['ts-compaction-policy max:1s:0;mean:1s:0', "invalid compaction rule 'mean:1s:0': unknown aggregator"],
    ['ts-compaction-policy avg:0s:0', "invalid compaction rule 'avg:0s:0': the bucket must be longer than 0"],
    ['ts-compaction-policy avg:10:0', "invalid compaction rule 'avg:10:0': a time is a whole number with the unit m (milliseconds), s, M (minutes), h or d"],
    ['ts-retention-policy 30d', "argument couldn't be parsed into an integer"],
    ['loadmodule auth.so', 'this module is not built in, and none can be loaded: remove the line if nothing needs this one'],
    ['appendfilename a/b', "appendfilename can't be a path, just a filename"],
    ['appenddirname ""', "appenddirname can't be empty"],
    ['dir /nonexistent', 'No such file or directory'],
    ['sentinel monitor a b 1 1', 'sentinel directive while not in sentinel mode'],
    ['maxmemmory 1gb', "unknown directive 'maxmemmory', did you mean 'maxmemory'?"],
    ['Appendolny yes', "unknown directive 'appendolny', did you mean 'appendonly'?"],
    ['includ other.conf', "unknown directive 'includ', did you mean 'include'?"],
    ['prot 7000', "unknown directive 'prot', did you mean 'port'?"],
    ['cluster_enabled yes', "unknown directive 'cluster_enabled', did you mean 'cluster-enabled'?"],
    ['nonsense 1', "unknown directive 'nonsense'"],
    ['constructor 1', "unknown directive 'constructor'"],
    ['rename-command CONFIG', 'Bad directive or wrong number of arguments'],
    ['role', 'Bad directive or wrong number of arguments'],
    ['save 10', 'Invalid save parameters'],
    ['logfile "\\xff"', 'argument is not valid UTF-8'],
    ['requirepass \uFFFD', 'argument is not valid UTF-8'],
  ])('%s: %s', (line, reason) => {
    expect(messageOf(() => loadText(line)).split('\n').at(-1)).toBe(reason);
  });

  it('says which file cannot be opened', () => {
    expect(messageOf(() => load(['/nonexistent/a.conf'])))
      .toBe("Fatal error, can't open config file '/nonexistent/a.conf': No such file or directory");
    expect(messageOf(() => load(['--logfile', '/nonexistent/a.log']))).toContain("Can't open the log file: No such file or directory: /nonexistent/a.log");
  });
});

describe('directives without effect', () => {
  it('give one warning a reason, with names and places, and still show in CONFIG GET', () => {
    const { config, warnings, path } = loadText('lookahead 4\nhz 20\nlookahead 5\nbgsave-cpulist 1\n\naof-rewrite-cpulist 2', '--dynamic-hz', 'no');
    expect(warnings).toEqual([
      `'lookahead' is accepted without effect: a shard takes whatever has arrived as one batch (${path}, line 3)`,
      `'hz' and 'dynamic-hz' are accepted without effect: background work follows its own clock (${path}, line 2; command line, line 1)`,
      `'bgsave-cpulist' and 'aof-rewrite-cpulist' are accepted without effect: threads are not pinned (${path}, lines 4 and 6)`,
    ]);
    expect(config.configGet(['lookahead', 'hz'])).toEqual([['lookahead', '5'], ['hz', '20']]);
  });

  it('need no attention while they have their defaults, as in the file that comes with Redis', () => {
    expect(loadText('hz 10\ndynamic-hz yes\noom-score-adj no\noom-score-adj-values 0 200 800\n').warnings).toEqual([]);
  });

  it.each([
    ['disable-thp', 'yes', 'no'],
    ['propagation-error-behavior', 'panic', 'ignore'], ['oom-score-adj', 'yes', 'no'],
  ])('are warned of where they would save memory or protect data, as %s %s', async (name, asking, actual) => {
    const warning = expect.stringContaining(`'${name}' is accepted without effect`);
    const { config, warnings } = loadText(`${name} ${asking}\n`);
    expect([warnings, loadText(`${name} ${actual}\n`).warnings]).toEqual([[warning], []]);
    if (name === 'disable-thp') return;
    const logged: string[] = [];
    config.onIgnored = (text) => logged.push(text);
    await config.configSet([[name, asking]], { isLocal: true, isLoading: false });
    expect(logged).toEqual([warning]);
  });

  it('include a directive of a module that only tunes and has a bad value', () => {
    const { config, warnings } = loadText('bf-error-rate 0\ncf-bucket-size 4\ncf-bucket-size 256\nts-encoding gorilla\nts-chunk-size-bytes \u201c128\u201d\n');
    expect(warnings.map((warning) => warning.split(' ')[0])).toEqual(["'bf-error-rate'", "'cf-bucket-size'", "'ts-encoding'"]);
    expect(warnings[1]).toContain('is accepted without effect: argument must be between 1 and 255 inclusive');
    expect(config.values).toMatchObject({ 'bf-error-rate': 0.01, 'cf-bucket-size': 4, 'ts-encoding': 'compressed', 'ts-chunk-size-bytes': 128 });
  });

  it('do not include the longest times that Redis accepts for time series', () => {
    const { config, warnings } = loadText('ts-retention-policy 9223372036854775807\nts-ignore-max-time-diff 9223372036854775807\n');
    expect(warnings).toEqual([]);
    expect(config.values).toMatchObject({ 'ts-retention-policy': 2 ** 53 - 1, 'ts-ignore-max-time-diff': 2 ** 53 - 1 });
  });

  it('include those of Redis that are no options, and bear the name that the file gives', () => {
    const { warnings } = loadText('search-gc-scan-size 5\nmy.option 1\nlist-max-ziplist-value 1\nLua-Enable-Deprecated-Api yes\n');
    expect(warnings.map((warning) => warning.split(' (')[0])).toEqual([
      "'search-gc-scan-size' and 'my.option' are accepted without effect: no module that is built in has this directive",
      "'list-max-ziplist-value' is accepted without effect: replaced by list-max-listpack-size",
      "'lua-enable-deprecated-api' is accepted without effect: scripts have what Redis gives them without it",
    ]);
  });

  it('are not named where they ask for nothing', () => {
    expect(loadText('save ""\nmin-replicas-to-write 0\nnotify-keyspace-events ""\nreplicaof no one\naclfile ""\n').warnings).toEqual([]);
  });
});
