/** The twelve data sets of the part `footprint`. Each is an endless series of keys, the same in every run. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { Random } from '../../../src/base/random.ts';

export type Command = readonly (string | Uint8Array)[];

export interface DataSet {
  readonly name: string;
  readonly keyAt: (index: number) => string;
  /** A command with its arguments behind the key. */
  readonly read: Command;
  /** Returns such commands, which make the value of a key. */
  readonly writesAt: (index: number) => Command[];
}

type Package = Readonly<Record<string, string>>;

const packageCountMin = 10_000;
const briefFields = ['Package', 'Version', 'Architecture', 'Section', 'Priority', 'Size', 'Installed-Size'];
const firstMs = 1_700_000_000_000;
const some = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

/** Returns the records of the packages that apt knows, which are none on a host without it. */
export function readPackageIndex(): Package[] {
  let text: string;
  try {
    text = execFileSync('apt-cache', ['dumpavail'], { encoding: 'utf8', maxBuffer: 2 ** 29 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
  const records = text
    .split('\n\n')
    .map((record) => Array.from(record.matchAll(/^([\w-]+): (.*(?:\n .*)*)/gm), ([, name, value]) => [name!, value!]));
  const packages = records.filter((fields) => fields.length > 0).map((fields) => Object.fromEntries(fields) as Package);
  // Without the package lists, apt knows only a few.
  return packages.length < packageCountMin ? [] : packages;
}

export function dataSetsOf(packages: readonly Package[]): DataSet[] {
  const at = (index: number): Package => packages[index % packages.length]!;
  // The index is smaller than a data set, so each use of a record gets checksums of its own.
  const unique = (index: number): Package => ({
    ...at(index),
    MD5sum: hash('md5', `${index}`),
    SHA256: hash('sha256', `${index}`),
  });
  const brief = (index: number): string[] => briefFields.flatMap((name) => [name, at(index)[name] ?? '']);
  const dependencies = (index: number): string[] =>
    (at(index)['Depends'] ?? 'none').split(/[,|]/).map((item) => item.trim().split(' ')[0]!);
  const sized = (index: number): string[] => [at(index)['Size'] ?? '0', at(index)['Package']!];
  const job = (id: number): string => {
    const { Package: name, Version: version, Filename: file, SHA256: checksum } = unique(id);
    return JSON.stringify({
      id,
      type: 'download',
      attempts: 0,
      createdAt: firstMs + 7 * id,
      name,
      version,
      file,
      checksum,
    });
  };
  const logEntry = (id: number): string[] => {
    const { Package: name, Filename: file, Size: size } = at(id);
    return ['XADD', `${firstMs + 7 * id}-0`, 'level', 'info', 'package', name!, 'message', `GET /${file} 200 ${size}`];
  };
  return [
    cache(22, 54, 4),
    cache(18, 18, 37),
    cache(52, 20, 273),
    cache(29, 36, 799),
    numbered('JSON strings of records', 'package', ['GET'], (i) => [['SET', JSON.stringify(unique(i))]]),
    numbered('hashes of records', 'package', ['HGETALL'], (i) => [['HSET', ...Object.entries(unique(i)).flat()]]),
    numbered('hashes of 7 fields', 'package', ['HGETALL'], (i) => [['HSET', ...brief(i)]]),
    {
      name: 'long keys with a checksum each',
      keyAt: (i) => `file:${at(i)['Filename']}:${i}`,
      read: ['GET'],
      writesAt: (i) => [['SET', hash('md5', `${i}`)]],
    },
    numbered('sets of dependencies', 'depends', ['SMEMBERS'], (i) => [['SADD', ...dependencies(i)]]),
    numbered('sorted sets', 'sizes', ['ZRANGE', '0', '-1'], (i) => [
      ['ZADD', ...some(100, (k) => sized(100 * i + k)).flat()],
    ]),
    numbered('lists of jobs in JSON', 'queue', ['LRANGE', '0', '-1'], (i) =>
      some(1000, (k) => ['RPUSH', job(1000 * i + k)]),
    ),
    numbered('streams of log entries', 'log', ['XRANGE', '-', '+'], (i) => some(1000, (k) => logEntry(1000 * i + k))),
  ];
}

function numbered(name: string, prefix: string, read: Command, writesAt: DataSet['writesAt']): DataSet {
  return { name, keyAt: (index) => `${prefix}:${index}`, read, writesAt };
}

/** The sizes are the means of a cluster in the statistics of Twitter's cache traces, whose contents are not public. */
function cache(cluster: number, keyBytes: number, valueBytes: number): DataSet {
  const namespaces = ['user:', 'feed:', 'item:', 'edge:'].map((name) => name.padEnd(keyBytes - 12, 'profile:'));
  return {
    name: `cache ${cluster}: ${valueBytes} random bytes`,
    // The factor shares no divisor with the modulus, so no number comes twice.
    keyAt: (index) => namespaces[index % namespaces.length] + String((index * 79_190_003) % 1e12).padStart(12, '0'),
    read: ['GET'],
    writesAt: (index) => {
      const random = new Random(index);
      return [['SETEX', '86400', new Uint8Array(valueBytes).map(() => random.below(256))]];
    },
  };
}
