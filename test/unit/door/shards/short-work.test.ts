/** Tests what a door executes itself, and what it leaves to a shard's worker. */
import { MessageChannel } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import { effectBytesMin, tapBytes } from '../../../../src/base/capacities.ts';
import { keySlot } from '../../../../src/base/crc16.ts';
import { Setting } from '../../../../src/channel/control.ts';
import { firstCommandOf } from '../../../../src/channel/records.ts';
import { elementsToRead } from '../../../../src/commands/call/extent.ts';
import { extentOf, fullNames } from '../../../../src/commands/table/table.ts';
import { EffectLog } from '../../../../src/effects/effect-log.ts';
import { type SnapshotHandle, SnapshotReader } from '../../../../src/effects/snapshot-logs.ts';
import { doorAsStreamReader, StreamLog } from '../../../../src/effects/stream-log.ts';
import { createTapLogs, doorAsReader } from '../../../../src/effects/tap.ts';
import { familyDirectives } from '../../../../src/families/list.ts';
import { plainArgcOf } from '../../../../src/shard/work-bound.ts';
import { ShardRig } from '../../shard/shard-rig.ts';
import { DoorRig } from '../door-rig.ts';

const ten = '0 1 2 3 4 5 6 7 8 9';

/** Returns whether the door answers a pipeline without a worker. Workers then execute what is left. */
async function executes(rig: DoorRig, ...lines: string[]): Promise<boolean> {
  const client = rig.connect();
  client.send(...lines);
  await rig.settle();
  const { isSettled } = client.session.replies;
  await rig.drain();
  return isSettled;
}

/** Has the worker open a snapshot, of which the door has not heard. */
function openSnapshot(rig: DoorRig, overflowBytes?: number) {
  const reader = new SnapshotReader();
  const log = EffectLog.create(2 << 20, rig.logControl, reader);
  const snapshot: SnapshotHandle = {
    id: 'one', notes: { kind: 'none', nowMs: 0, decayMinutes: 0 }, slots: new Uint8Array(16384).fill(1),
    databases: new Uint8Array(16).fill(1), views: new SharedArrayBuffer(1024),
    compresses: false, dialect: 'redis', isCommands: false, logs: [log.handle], reader: reader.buffer,
    ...(overflowBytes && { overflowLogs: [EffectLog.create(overflowBytes, rig.logControl, reader).handle] }),
  };
  rig.node.workers[0]!.taps.open(snapshot);
  return { log, snapshot };
}

describe('a door', () => {
  it('executes quick commands, also over several shards, and no slow ones', async () => {
    const rig = new DoorRig(2, { doorsExecute: true });
    const [a, b] = [rig.keyOf(0), rig.keyOf(1)];
    expect(await executes(rig, `SET ${a} 1`, `INCR ${b}`)).toBe(true);
    expect(await executes(rig, `MSET ${a} 1 ${b} 2`)).toBe(true);
    expect(await executes(rig, 'SWAPDB 1 2')).toBe(false);
    expect(await executes(rig, `EVAL "return 1" 2 ${a} ${b}`)).toBe(false);
  });

  it('executes what applications send with keys that have no hash tag', async () => {
    const rig = new DoorRig(4, { doorsExecute: true });
    const keys = ten.replace(/\d/g, 'key$&');
    for (const line of [`MSET ${keys.replace(/\S+/g, '$& v')}`, `MGET ${keys}`, `EXISTS ${keys}`, `DEL ${keys}`]) expect([line, await executes(rig, line)]).toEqual([line, true]);
    expect(await executes(rig, 'MULTI', `SADD ${rig.keyOf(0)} low`, `LPUSH ${rig.keyOf(3)} job`, 'EXEC')).toBe(true);
    expect(await executes(rig, `BRPOP ${rig.keyOf(1)} ${rig.keyOf(2)} ${rig.keyOf(3)} 2`)).toBe(true);
  });

  it('goes by the work of a command and not by its form', async () => {
    const rig = new DoorRig(4, { doorsExecute: true });
    const limiter = ['MULTI', 'ZREMRANGEBYSCORE window 0 5', 'ZADD window 6 a', 'HGETALL hash', 'EXPIRE window 60', 'EXEC'];
    expect(await executes(rig, `HSET hash ${times(40, (i) => `f${i} v`).join(' ')}`)).toBe(true);
    for (const name of ['MGET', 'DEL']) expect(await executes(rig, `${name} ${times(200, (i) => `k${i}`).join(' ')}`)).toBe(true);
    expect(await executes(rig, ...limiter)).toBe(true);
    expect(await executes(rig, `ZADD window ${times(5000, (i) => `1 ${i}`).join(' ')}`)).toBe(false);
    expect(await executes(rig, ...limiter)).toBe(false);
  });

  it('leaves a part to the worker that reads many elements in all', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    await executes(rig, `RPUSH list ${`${ten} `.repeat(2000)}`, 'XADD stream 1-1 a b');
    expect(await executes(rig, 'LRANGE list 0 -1')).toBe(true);
    expect(await executes(rig, 'LRANGE list 0 -1', 'LRANGE list 0 99')).toBe(true);
    expect(await executes(rig, ...times(3, () => 'LRANGE list 0 -1'))).toBe(false);
    expect(await executes(rig, 'XTRIM stream MAXLEN 1000000', ...times(3, () => 'LRANGE list 0 -1'))).toBe(false);
  });

  it('goes on executing after a large reply', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    await executes(rig, 'SETRANGE k 3000000 x');
    expect([await executes(rig, 'GET k'), await executes(rig, 'GET none')]).toEqual([true, true]);
  });

  it('never writes while what replicas are to be sent could fill its ring', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    rig.node.openStream({ number: 1, doorLogs: [], logs: [StreamLog.create(1 << 20, rig.logControl, doorAsStreamReader(rig.control)).handle] });
    expect([await executes(rig, 'SET k v'), await executes(rig, 'GET k')]).toEqual([false, true]);
  });

  it('never writes while the shard has a tap that it does not know', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    const logs = createTapLogs(1, 4096, rig.logControl, doorAsReader(rig.control, false)).map(({ handle }) => handle);
    rig.node.workers[0]!.taps.open({ id: 'one', slots: new Uint8Array(16384), databases: new Uint8Array(16), mayFallBehind: false, logs });
    expect([await executes(rig, 'SET k v'), await executes(rig, 'GET k')]).toEqual([false, true]);
    rig.node.workers[0]!.taps.close('one');
    expect(await executes(rig, 'SET k v')).toBe(true);
  });

  it.each([
    [tapBytes, 'RENAME {moving}large {moving}other'],
    [effectBytesMin / 2, 'SET moving v', 'EXPIRE {moving}large 1000', 'RENAME {moving}large {moving}other'],
  ])('writes to migrating slots while their feed of %d bytes has room for it', async (bytes, ...forWorker) => {
    const rig = new DoorRig(1, { doorsExecute: true });
    await executes(rig, 'SETRANGE {moving}large 400000 x');
    const logs = createTapLogs(1, bytes, rig.logControl, doorAsReader(rig.control, false)).map(({ handle }) => handle);
    const slots = new Uint8Array(16384).with(keySlot(Buffer.from('moving'), 0, 6), 1);
    const feed = { id: 'one', slots, databases: new Uint8Array(16).fill(1), mayFallBehind: false, logs };
    for (const taps of rig.node.threadTaps) taps.follow([feed]);
    rig.node.workers[0]!.taps.open(feed);
    for (const count of [1, 40]) {
      for (const line of ['SET moving v', 'GET moving', 'SET staying v']) {
        expect([line, await executes(rig, ...times(count, () => line))]).toEqual([line, !forWorker.includes(line)]);
      }
    }
    for (const line of ['EXPIRE {moving}large 1000', 'RENAME {moving}large {moving}other']) {
      expect([line, await executes(rig, line)]).toEqual([line, !forWorker.includes(line)]);
    }
  });

  it('executes during a snapshot that it knows, unless a large key has to be saved first', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    for (const command of ['SET small before', 'SETRANGE large 400000 x']) await executes(rig, command);
    const { log, snapshot } = openSnapshot(rig);
    expect(await executes(rig, 'DEL none')).toBe(false);
    for (const taps of rig.node.threadTaps) taps.follow([snapshot]);
    for (const command of ['GET small', 'STRLEN large', 'SET small after', 'SET small last']) expect(await executes(rig, command)).toBe(true);
    expect(Buffer.from(log.ring.subarray(0, log.written)).toString().match(/before|after|last/g)).toEqual(['before']);
    expect([await executes(rig, 'EXPIRE large 100'), await executes(rig, 'EXPIRE large 200')]).toEqual([false, true]);
  });

  it('reads the announcement of a snapshot when it meets one that it does not know', async () => {
    const rig = new DoorRig(1, { doorsExecute: true });
    const { snapshot } = openSnapshot(rig);
    const ports = rig.node.threadTaps.map((taps) => {
      const { port1, port2 } = new MessageChannel();
      taps.listenTo(port2);
      port1.postMessage([snapshot]);
      return port1;
    });
    const client = rig.connect();
    client.send('SET key value');
    expect(client.received).toBe('+OK\r\n');
    for (const port of ports) port.close();
  });

  it('saves keys of up to 4 MB, however many commands write them and however many members they have', async () => {
    const rig = await rigWith([
      ...['a 3000000', 'b 3000000', 'c 3000000', 'huge 4500000'].map((key) => `SETRANGE ${key} x`),
      ...times(20, (i) => `ZADD ranking ${times(1000, (j) => `1 ${i}:${j}`).join(' ')}`),
    ]);
    const { snapshot } = openSnapshot(rig, 32 << 20);
    for (const taps of rig.node.threadTaps) taps.follow([snapshot]);
    expect(await executes(rig, ...times(40, (i) => `EXPIRE ${'ab'[i % 2]} 100`))).toBe(true);
    expect(await executes(rig, 'MULTI', ...times(20, () => 'EXPIRE c 100'), 'EXEC')).toBe(true);
    expect([await executes(rig, 'ZADD ranking 2 new'), await executes(rig, 'EXPIRE huge 100')]).toEqual([true, false]);
  });
});

const times = (count: number, make: (i: number) => string): string[] => Array.from({ length: count }, (_, i) => make(i));

const rdbCount = (n: number): string => `80${n.toString(16).padStart(8, '0')}`;
/** In LZF, a literal byte and then references that each repeat it 264 times. */
const compressedString = (n: number): string =>
  `00c3${rdbCount(2 + 3 * n)}${rdbCount(1 + 264 * n)}0078${'e0ff00'.repeat(n)}`;
const setOf = (n: number): string => `02${rdbCount(n)}${times(n, (i) => `02${(0x4000 + i).toString(16)}`).join('')}`;

async function rigWith(lines: readonly string[]): Promise<DoorRig> {
  const rig = new DoorRig(1, { doorsExecute: true });
  for (const [i, directive] of familyDirectives.entries()) {
    if (directive.kind === 'integer' || directive.kind === 'real') rig.control.settings[Setting.familyDirectives + i] = directive.usual;
  }
  const client = rig.connect();
  client.send(...lines, 'PING');
  while (!client.received.endsWith('+PONG\r\n')) await rig.drain();
  expect(client.received).not.toMatch(/^-/m);
  return rig;
}

describe('the bound on work', () => {
  const fields = times(5000, (i) => `f${i}`).join(' ');
  const stream = times(6000, (i) => `XADD k ${i + 1}-0 f v`);
  const series = ['TS.CREATE k', 'TS.CREATE d', 'TS.CREATERULE k d AGGREGATION avg 100000',
    ...times(8, (i) => `TS.MADD ${times(1000, (j) => `k ${i * 1000 + j + 1} ${Math.sqrt(j)}`).join(' ')}`)];
  const document = `JSON.SET k $ '{"a":["b","c"]}'`;
  const large = 'v'.repeat(50_000);

  it.each<[string, readonly string[], readonly string[], readonly string[]]>([
    ['JSON paths', [document], ['JSON.GET k $.a[*]', 'JSON.GET k $.a $.b', 'JSON.SET k $.a[0] 1'],
      [`JSON.GET k '$.a[?(@=~"b")]'`, 'JSON.TYPE k $..*', 'JSON.GET k $.a[0,0]', 'JSON.SET k $.a[*] 1', 'JSON.GET k INDENT x $']],
    ['several JSON documents', [document, `JSON.SET d $ '"${large}"'`], ['JSON.MGET k d none $.a[*]'],
      ['JSON.MGET k k $..*', 'JSON.MGET k d d d d d d $']],
    ['trimming', [...stream, 'XGROUP CREATE k g 0'], ['XADD k * f v', 'XADD k MAXLEN ~ 6000 * f v', 'XADD k MINID 150 * f v', 'XAUTOCLAIM k g c 0 0'],
      ['XADD k ACKED MAXLEN 0 * f v', 'XADD k MINID = 5900 ACKED * f v', 'XAUTOCLAIM k g c 0 0 COUNT 100000']],
    ['groups', [...stream, 'XGROUP CREATE k g 0', 'XGROUP CREATE k idle 0', 'XREADGROUP GROUP g c STREAMS k >'],
      ['XGROUP DELCONSUMER k idle c', 'XGROUP DESTROY k idle'], ['XGROUP DELCONSUMER k g c']],
    ['sorting', [`RPUSH l ${fields}`, `RPUSH a ${ten}`, `RPUSH m ${`${ten} `.repeat(100)}`],
      ['SORT a DESC STORE b', 'SORT a BY w* GET # GET h*->f', 'SORT_RO m'], ['SORT l ALPHA', 'SORT m BY w* GET v*']],
    ['sorting by large values', [`RPUSH a ${ten}`, 'SETRANGE w1 2000000 x'], ['SORT a'], ['SORT a GET w*']],
    ['pairs of strings', ['SETRANGE a 999 x', 'SETRANGE b 9999 x'], ['LCS a a', 'LCS b none'], ['LCS a b LEN']],
    ['all keys', times(3000, (i) => `SET k${i} 1`), ['DBSIZE'], ['KEYS x']],
    ['arrays', [`ARINSERT k ${fields}`, ...times(3, () => `ARINSERT k ${fields}`)],
      ['ARGETRANGE k 5 99', 'AROP k 0 999 USED', 'ARRING k 20000 x', 'ARLASTITEMS k 9', 'ARDELRANGE k 1 2 7 9',
        'ARINFO k'],
      ['ARGETRANGE none 0 99999', 'ARSCAN k 0 99999', 'ARGREP none - + RE x', 'ARRING k 19000 x']],
    ['producers', ['XADD k IDMP p 1 * f v', 'XADD plain * f v'], ['XCFGSET plain IDMP-MAXSIZE 5'],
      ['XCFGSET k IDMP-MAXSIZE 5']],
    ['a list of one block', [`RPUSH l ${`${ten} `.repeat(300)}`], ['LMPOP 1 l LEFT COUNT 50'], []],
    ['new sketches', [], ['BF.RESERVE a 0.01 1000', 'CMS.INITBYDIM b 2000 5', 'TDIGEST.CREATE c'],
      ['BF.RESERVE d 0.01 1000000', 'CMS.INITBYPROB e 0.000001 0.5', 'TOPK.RESERVE f 50 9000 9 0.9']],
    ['reads of streams', [...stream, 'XGROUP CREATE k g 0'],
      ['XREADGROUP GROUP g count COUNT 20 STREAMS k >', 'XREAD COUNT 9 STREAMS k none 0 0', 'XREAD STREAMS k $', 'XREVRANGE k + - COUNT 1'],
      ['XREAD COUNT 1 COUNT 0 STREAMS k 0', 'XRANGE k - +', 'XREADGROUP GROUP g c STREAMS k 0', 'XREADGROUP GROUP g c STREAMS k >']],
    ['counts and sizes', [`SADD s ${fields}`, `RPUSH l ${ten}`, 'SETRANGE k 2000000 x'],
      ['SPOP s 100', 'LINDEX l 3', 'LPOP l 5', 'APPEND small x', 'BITCOUNT small', 'MEMORY USAGE s',
        `APPEND small ${large}${large}`],
      ['SRANDMEMBER s -100000', `APPEND k ${large}${large}`]],
    ['long lists', times(8, () => `RPUSH l ${fields}`),
      ['LINDEX l 20000', 'LSET l 20000 x', 'LTRIM l 1 -2'], ['LTRIM l 0 0']],
    ['a list with a large element', [`RPUSH l a ${'v'.repeat(500_000)}`], ['LLEN l'], ['LINDEX l 1']],
    ['parts of strings', ['SETRANGE k 20000000 x'],
      ['GETRANGE k 5 100', 'GETRANGE k -9 -1', 'BITCOUNT k 0 999 BIT', 'BITPOS k 1 0 9', 'BITCOUNT none'],
      ['GETRANGE k 0 -1', 'GETRANGE k 0 19000000', 'BITCOUNT k', 'BITPOS k 1 5', 'BITCOUNT k 1 9223372036854775807']],
    ['the keys of a database', [`MSET ${fields}`], ['SCAN 0', 'DBSIZE'], ['KEYS *', 'KEYS ""']],
    ['a small database', [`MSET ${times(200, String).join(' ')}`], ['KEYS *'], [`KEYS ${'a*'.repeat(1000)}`]],
    ['scans and pops', [`SADD s ${fields}`, `RPUSH l ${fields}`, 'HSET h a 1'],
      ['SCAN 0 COUNT 1000', 'DBSIZE', 'SSCAN s 0 MATCH f*', 'HSCAN h 0', 'LMPOP 2 none l LEFT COUNT 9', 'HRANDFIELD h'],
      ['SCAN 0 COUNT 1 COUNT 100000', 'SSCAN s 0 COUNT 5000', 'LMPOP 1 l LEFT COUNT 4000', 'HRANDFIELD h -50000']],
    ['whole values', [`SADD s ${fields}`, `SADD a ${ten}`, 'PFADD p x'],
      ['SINTER a a', 'ZUNIONSTORE z 1 a', 'COPY a b', 'RENAME b c', 'PFCOUNT p'],
      ['SUNION a s', 'ZUNIONSTORE z 2 a s', 'COPY s t']],
    ['strings that grow', ['SETRANGE k 2000000 x'],
      ['SETBIT k 15000000 1', 'SETBIT new 999 1', 'SETRANGE k 5 x', 'BITFIELD f SET u32 #10 4000000000'],
      ['SETBIT k 17000000 1', 'SETRANGE new 900000 x', 'BITFIELD f GET u8 0 SET i64 #100000 1', 'BITOP NOT n k']],
    ['combined bits', ['SETRANGE k 500000 x'], ['BITOP AND n k k'], ['BITOP OR n k k k k k']],
    ['what is pending in a long stream',
      [...times(1000, (i) => `XADD k 1-${i + 1} a b`), 'XGROUP CREATE k g 0', 'XREADGROUP GROUP g c STREAMS k >'],
      ['XPENDING k g', 'XPENDING k g IDLE 5 - + 10', 'XINFO STREAM k', 'XINFO GROUPS k', 'XINFO CONSUMERS k g'],
      ['XPENDING k g - + 1000', 'XPENDING k g IDLE 5 - + 1000', 'XINFO STREAM k FULL COUNT 0']],
    ['many groups and consumers',
      [...times(600, (i) => `XGROUP CREATE k ${i} 0 MKSTREAM`), ...times(600, (i) => `XGROUP CREATECONSUMER k 0 ${i}`)],
      ['XPENDING k 1', 'XINFO CONSUMERS k 1'], ['XPENDING k 0', 'XINFO CONSUMERS k 0', 'XINFO GROUPS k']],
    ['long keys', [`SET ${large} 1`], ['GET small'], ['SCAN 0 COUNT 1000']],
    ['a path with many fields', times(400, (i) => `PHSET k p FIELDS 1 f${i} ${'v'.repeat(999)}`), [], ['PHGETALL k p', 'COPY k c']],
    ['a large string', ['SETRANGE k 20000000 x', 'SET small 1', `SADD s ${fields}`],
      ['GET small', 'MGET small small', 'SRANDMEMBER s', 'STRLEN k', 'GETBIT k 5', 'EXPIRE k 100'], ['DIGEST k', 'DELEX k IFDEQ 0000000000000000']],
    ['large elements', [`HSET k ${times(600, (i) => `f${i} ${i}`).join(' ')}`, ...times(2, (i) => `HSET k f${i} ${large}`), 'HSET small a 1'],
      ['HSET k a 1', 'HLEN k', 'HGETALL small'], ['HKEYS k']],
    ['sketches', ['CMS.INITBYDIM k 1 60000', 'CMS.INITBYDIM c 100 5', 'CF.RESERVE cf 100 MAXITERATIONS 60000', 'BF.RESERVE bf 0.01 10 EXPANSION 30000'],
      ['CMS.INCRBY c a 1', 'BF.ADD new a', 'BF.INSERT new ITEMS a', 'CF.ADD other a', 'CF.EXISTS cf a', 'BF.EXISTS bf a'],
      ['CMS.QUERY k a', 'CF.ADD cf a', 'BF.ADD bf a', 'BF.INSERT third CAPACITY 1000 ITEMS a']],
    ['time series', series, ['TS.ADD k 20001 1', 'TS.INCRBY k 1 TIMESTAMP 20002', 'TS.GET k', 'TS.RANGE k 7900 +'],
      ['TS.ADD k 5 1 ON_DUPLICATE LAST', 'TS.RANGE k - +',
        'TS.RANGE k 7900 + AGGREGATION min 1 EMPTY', 'TS.DEL k 1 2']],
  ])('knows %s', async (_, before, short, long) => {
    const rig = await rigWith(before);
    for (const line of [...short, ...long]) expect([line, await executes(rig, line)]).toEqual([line, short.includes(line)]);
  });

  it('goes by what a payload holds, and not by its length', async () => {
    const rig = await rigWith([]);
    const short = [compressedString(99), setOf(99)];
    for (const hex of [...short, compressedString(4500), setOf(3000)]) {
      // The footer has a version, and zeros for a checksum.
      const payload = `${hex}0a00${'00'.repeat(8)}`.replace(/../g, '\\x$&');
      expect(await executes(rig, `RESTORE k 0 "${payload}"`)).toBe(short.includes(hex));
      expect(rig.node.keyspaces[0]!.keyCount(0)).toBe(1);
      await executes(rig, 'DEL k');
    }
  });

  it('does not count a value that stays where it is, unless later commands are weighed with it', async () => {
    const rig = await rigWith([`SADD s ${fields}`, 'SETRANGE k 2000000 x', 'APPEND k x']);
    for (const line of ['RENAME s t', 'RENAMENX t s', 'APPEND k x', 'MOVE k 1']) {
      expect([line, await executes(rig, line)]).toEqual([line, true]);
    }
    expect(await executes(rig, 'MULTI', 'RENAME s t', 'SORT t ALPHA', 'EXEC')).toBe(false);
  });

  it.each([[0, 't', 'RENAME k t'], [1, 'k', 'MOVE k 1']])(
    'counts a value that a waiting client of database %d may be served',
    async (db, key, line) => {
      const rig = await rigWith(stream);
      rig.connect().send(`SELECT ${db}`, `XREAD BLOCK 0 STREAMS ${key} 0`);
      await rig.drain();
      expect(await executes(rig, line)).toBe(false);
    },
  );

  it('counts the values that the AOF gets whole after RENAME', async () => {
    const rig = await rigWith([
      ...series, 'TS.CREATE sums', 'TS.CREATERULE k sums AGGREGATION sum 100000',
      `SADD {0}s ${times(200, (i) => `member${i}`).join(' ')}`,
    ]);
    expect(await executes(rig, 'RENAME sums other')).toBe(false);
    expect(await executes(rig, ...times(40, (i) => `RENAME {0}${'st'[i % 2]} {0}${'ts'[i % 2]}`))).toBe(true);
    expect(await executes(rig, ...times(40, (i) => `RENAME {${i}}s {${i + 1}}s`))).toBe(false);
  });

  it('counts a value that goes to another shard', async () => {
    const rig = new DoorRig(2, { doorsExecute: true });
    await executes(rig, `SETRANGE ${rig.keyOf(0)} 2000000 x`);
    expect(await executes(rig, `RENAME ${rig.keyOf(0)} ${rig.keyOf(1)}`)).toBe(false);
  });

  it('counts the entries that a transaction of XADD may trim', async () => {
    const rig = await rigWith(stream);
    expect(await executes(rig, 'MULTI', ...times(30, () => 'XADD k MAXLEN 6000 * f v'), 'EXEC')).toBe(true);
    expect(await executes(rig, 'MULTI', ...times(30, () => 'XADD k MAXLEN 0 * f v'), 'EXEC')).toBe(false);
  });

  it('counts what earlier commands of a transaction store or delete', async () => {
    const rig = await rigWith([`SADD s ${times(1000, (i) => `m${i}`).join(' ')}`, 'SETRANGE bits 20000000 x']);
    expect(await executes(rig, 'MULTI', 'ZUNIONSTORE a 1 s', 'EXEC')).toBe(true);
    expect(await executes(rig, 'MULTI', 'ZUNIONSTORE b 1 s', ...times(5, () => 'ZUNIONSTORE c 1 b'), 'EXEC')).toBe(false);
    expect(await executes(rig, 'MULTI', 'UNLINK bits', 'SETBIT bits 159000000 1', 'EXEC')).toBe(false);
  });

  it('draws no random key among those whose time is over', async () => {
    const rig = await rigWith(['SET k v PX 5000']);
    expect(await executes(rig, 'RANDOMKEY')).toBe(true);
    rig.nowMs += 6000;
    expect(await executes(rig, 'RANDOMKEY')).toBe(false);
  });

  it('counts the fields whose time is over', async () => {
    const rig = await rigWith([`HSET k stays 1 ${fields.replaceAll(' ', ' 1 ')} 1`, `HPEXPIRE k 5000 FIELDS 5000 ${fields}`]);
    expect(await executes(rig, 'HLEN k')).toBe(true);
    rig.nowMs += 6000;
    expect([await executes(rig, 'GET other'), await executes(rig, 'HLEN k'), await executes(rig, 'HLEN k')]).toEqual([true, false, true]);
  });

  it('counts the reads of a large value that the same transaction writes', async () => {
    const rig = await rigWith([]);
    expect(await executes(rig, 'MULTI', `SET k ${large}`, ...times(400, () => 'GET k'), 'EXEC')).toBe(false);
  });

  it('looks into transactions', async () => {
    const rig = await rigWith(['CMS.INITBYDIM k 1 60000']);
    expect(await executes(rig, 'MULTI', 'SET a 1', 'XADD s * f v', 'EXEC')).toBe(true);
    expect(await executes(rig, 'MULTI', 'SET a 1', 'CMS.QUERY k a', 'EXEC')).toBe(false);
  });

  it('lets a large string be replaced and deleted, which only returns its pages, and forgets it then', async () => {
    const rig = await rigWith(['SETRANGE a 20000000 x', 'SETRANGE b 20000000 x']);
    const { arena } = rig.node.keyspaces[0]!;
    expect([await executes(rig, 'SET a 1'), arena.hasLargeValues, await executes(rig, 'DEL b'), arena.hasLargeValues]).toEqual([true, true, true, false]);
  });

  // A command belongs here only if neither an option nor the number of elements in its value can make it long. Else its row needs `weigh`.
  it('takes these commands for a few steps without looking at them', () => {
    expect(fullNames.filter((_, id) => plainArgcOf[id]! > 0).map((name) => name.toLowerCase()).toSorted()).toEqual(`
      arcount ardel arget arinfo
      arinsert arlen armget armset arnext arseek arset bf.card bitfield_ro bless|clear bless|get bless|set blpop brpop
      bzpopmax bzpopmin cf.debug cms.info decr decrby del delex delifeq digest exists expire expireat expiretime ft.suglen geoadd geodist geohash geopos
      get getbit getdel getex getset hdel hexists hexpire hexpireat hexpiretime hget hgetdel hgetex hincrby hincrbyfloat hlen hmget hmset
      hpersist hpexpire hpexpireat hpexpiretime hpttl hset hsetex hsetnx hstrlen httl incr incrby incrbyfloat increx
      llen lpop lpush lpushx mget mset msetex msetnx object|encoding object|freq object|idletime object|refcount
      persist pexpire pexpireat pexpiretime pfadd phget phmget phmset phpathexists phset psetex pttl publish rpop rpush rpushx
      sadd saddex scard script|exists set setex setnx sexpire sexpireat sexpiretime sismember smismember smove spersist spexpire spexpireat spexpiretime spop
      spttl spublish srandmember srem strlen sttl tdigest.info tdigest.max tdigest.min topk.info touch ts.get ttl type unlink vcard vdim vgetattr
      vinfo vismember vsetattr watch xack xclaim xdel xidmprecord xlen xnack xsetid zadd zcard zcount zincrby zlexcount zmscore zpopmax zpopmin
      zrank zrem zrevrank zscore
    `.trim().split(/\s+/));
  });
});

it.each([
  ['LRANGE', [`RPUSH key ${ten}`], 'LRANGE key 0 -1', 10],
  ['LRANGE of a part', [`RPUSH key ${ten} ${ten}`], 'LRANGE key -5 30', 5],
  ['LRANGE of nothing', [`RPUSH key ${ten}`], 'LRANGE key 5 3', 0],
  ['SMEMBERS', [`SADD key ${ten}`], 'SMEMBERS key', 10],
  ['HGETALL', ['HSET key a 1 b 2'], 'HGETALL key', 2],
  ['HKEYS', ['HSET key a 1 b 2'], 'HKEYS key', 2],
  ['ZRANGE', ['ZADD key 1 a 2 b 3 c'], 'ZRANGE key 1 1', 1],
  ['ZRANGE by scores', ['ZADD key 1 a 2 b 3 c'], 'ZRANGE key 1 1 BYSCORE', 3],
  ['ZRANGEBYSCORE', ['ZADD key 1 a 2 b 3 c'], 'ZRANGEBYSCORE key 1 1', 3],
  ['an XTRIM that has nothing to remove', ['XADD key 1-1 a b'], 'XTRIM key MAXLEN 1000', 0],
  ['a key of another type', ['SET key 1'], 'HGETALL key', 0],
  ['no key', ['SET other 1'], 'SMEMBERS key', 0],
])('the elements that a command reads are known beforehand: %s', (_, before, read, elements) => {
  const rig = new ShardRig();
  rig.request(before);
  rig.drain();
  rig.request([read]);
  rig.links[0]!.publish();
  const { call, queue } = rig.shard;
  queue.peek();
  const { i32, u8, firstRun, bytesOffset } = queue.first;
  call.load(i32, firstCommandOf(i32, firstRun), u8, bytesOffset);
  expect(elementsToRead(call, extentOf[call.id]!)).toBe(elements);
});
