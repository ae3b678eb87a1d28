import { readFileSync, readdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { printNodesConf } from '../../../src/cluster/nodes-conf.ts';
import {
  NodesFile, loadNodesFile, syncNodesFile, systemCalls, writeNodesFile,
} from '../../../src/cluster/nodes-file.ts';
import type { NodesFileCalls } from '../../../src/cluster/nodes-file.ts';
import { openClusterNode } from '../../../src/cluster/open-cluster-node.ts';
import { sized } from '../../support/long-run.ts';
import { makeTempDir, removeTempDir } from '../../support/temp-dir.ts';
import { TestHost, address, idOf, me, myShard, settings, stateWith } from './support.ts';

const dirs: string[] = [];
afterEach(() => {
  for (const dir of dirs.splice(0)) removeTempDir(dir);
});

function tempFile(): { dir: string; path: string } {
  const dir = makeTempDir('nodes-conf');
  dirs.push(dir);
  return { dir, path: join(dir, 'nodes.conf') };
}

/** Returns the calls with some of them replaced, and the order in which they come. */
function traced(replaced: Partial<NodesFileCalls> = {}): { calls: NodesFileCalls; trace: string[] } {
  const trace: string[] = [];
  const calls = Object.fromEntries(
    Object.entries({ ...systemCalls, ...replaced }).map(([name, call]) => [
      name,
      (...args: never[]) => {
        trace.push(name);
        return (call as (...all: never[]) => unknown)(...args);
      },
    ]),
  ) as unknown as NodesFileCalls;
  return { calls, trace };
}

async function openNode(...args: Parameters<typeof openClusterNode>) {
  const opened = openClusterNode(...args);
  await opened.written;
  return opened;
}

function noSpace(): never {
  throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC', errno: -28 });
}

async function save(path: string, text: string, calls?: NodesFileCalls): Promise<void> {
  await writeNodesFile(path, text, calls);
  await syncNodesFile(path, calls);
}

describe('syncing in the background', () => {
  test('leaves the last synced version in place until it has ended', async () => {
    const { dir, path } = tempFile();
    const file = new NodesFile(path);
    await file.write('first\n');
    await file.sync();
    await file.write('second\n');
    await file.write('third\n');
    expect([readFileSync(path, 'utf8'), readFileSync(`${path}.synced`, 'utf8')]).toEqual(['third\n', 'first\n']);
    await file.sync();
    expect(readdirSync(dir)).toEqual(['nodes.conf']);
  });

  test('tells what the system says', async () => {
    await expect(new NodesFile('/nowhere/nodes.conf').sync()).rejects.toThrow('ENOENT');
  });
});

describe('writing', () => {
  test('syncs a first version, as it has none to go back to', async () => {
    const { dir, path } = tempFile();
    const { calls, trace } = traced();
    await writeNodesFile(path, 'first\n', calls);
    expect(trace).toEqual(['link', 'open', 'write', 'fsync', 'rename']);
    expect(readdirSync(dir)).toEqual(['nodes.conf']);
  });

  test('syncs no other, but keeps the last synced one beside it until the next sync', async () => {
    const { dir, path } = tempFile();
    await save(path, 'synced');
    const { calls, trace } = traced();
    let mayOverwrite = false;
    for (const text of ['longer than it', 'short', 'longer again']) {
      mayOverwrite = await writeNodesFile(path, text, calls, mayOverwrite);
      expect([readFileSync(path, 'utf8'), readFileSync(`${path}.synced`, 'utf8')]).toEqual([text, 'synced']);
    }
    expect(trace).not.toContain('fsync');
    expect(trace.filter((name) => name === 'rename')).toHaveLength(1);
    await syncNodesFile(path);
    expect(readdirSync(dir)).toEqual(['nodes.conf']);
  });

  test('makes a new file of a version that may need room on the disk', async () => {
    const { path } = tempFile();
    await save(path, 'synced');
    await writeNodesFile(path, 'a');
    const { calls, trace } = traced();
    await writeNodesFile(path, 'b'.repeat(4097), calls, true);
    expect(trace).toContain('rename');
    expect([readFileSync(path, 'utf8'), readFileSync(`${path}.synced`, 'utf8')]).toEqual(['b'.repeat(4097), 'synced']);
  });

  test('makes a new file of each version of several blocks, of which a power failure could mix two', async () => {
    const { path } = tempFile();
    await save(path, 'synced');
    await writeNodesFile(path, 'a'.repeat(5000));
    const { calls, trace } = traced();
    await writeNodesFile(path, 'b'.repeat(5000), calls, true);
    expect(trace).toContain('rename');
  });

  test('syncs each version where files cannot have two names', async () => {
    const { dir, path } = tempFile();
    await save(path, 'old');
    const { calls, trace } = traced({ link: () => { throw Object.assign(new Error('EPERM'), { code: 'EPERM' }); } });
    await writeNodesFile(path, 'new', calls);
    expect(trace.indexOf('fsync')).toBeLessThan(trace.indexOf('rename'));
    expect(trace).toContain('fsync');
    expect(readdirSync(dir)).toEqual(['nodes.conf']);
  });

  test('goes on after a short write', async () => {
    const { path } = tempFile();
    const { calls } = traced({ write: (file, bytes, at) => systemCalls.write(file, bytes.subarray(0, at + 1), at) });
    await save(path, 'whole', calls);
    expect(readFileSync(path, 'utf8')).toBe('whole');
  });

  test('on a full disk writes into the file that there is, and syncs it', async () => {
    const { dir, path } = tempFile();
    await save(path, 'old, and longer');
    const { calls, trace } = traced({
      open: (file, flags) => (flags === 'w' ? noSpace() : systemCalls.open(file, flags)),
    });
    await writeNodesFile(path, 'new', calls);
    expect(readFileSync(path, 'utf8')).toBe('new');
    expect(trace.at(-1)).toBe('fsync');
    expect(readdirSync(dir)).toEqual(['nodes.conf']);
    await expect(writeNodesFile(path, 'x'.repeat(5000), calls)).rejects.toThrow('ENOSPC');
    expect(readFileSync(path, 'utf8')).toBe('new');
  });

  test.each<keyof NodesFileCalls>(['open', 'write'])('leaves the old version alone when %s fails', async (name) => {
    const { dir, path } = tempFile();
    await save(path, 'old');
    await expect(writeNodesFile(path, 'new', traced({ [name]: noSpace }).calls)).rejects.toThrow('ENOSPC');
    expect(readFileSync(path, 'utf8')).toBe('old');
    expect(readdirSync(dir)).toEqual(['nodes.conf']);
  });
});

describe('after a power failure', () => {
  const [old, fresh] = [stateWith({ id: me, port: 7001, busPort: 17001 }), stateWith({ id: me, port: 7001, busPort: 17001, hostname: 'fresh' })];

  test.each([
    ['nothing is left of the file', () => Buffer.alloc(0)],
    ['only a block of it is left', () => Buffer.from(`${printNodesConf(fresh).trimEnd().padStart(4097)}`).subarray(0, 4096)],
    ['zeros are left', (text: string) => Buffer.alloc(text.length)],
    ['its second half is that of another version', (text: string) => Buffer.from(text.slice(0, 150) + text.slice(0, 150))],
  ])('the synced version is taken when %s', async (_, cut) => {
    const { path } = tempFile();
    await save(path, printNodesConf(old));
    await writeNodesFile(path, printNodesConf(fresh));
    expect(loadNodesFile(path, 0, myShard)).toEqual({ state: fresh, wasCut: false });
    writeFileSync(path, cut(printNodesConf(fresh)));
    expect(loadNodesFile(path, 0, myShard)).toEqual({ state: old, wasCut: true });
  });

  test('a file that is cut at any byte gives one whole version', async () => {
    const { path } = tempFile();
    const kept = { ...old, currentEpoch: 123n, lastVoteEpoch: 123n };
    const written = { ...fresh, currentEpoch: 123n, lastVoteEpoch: 123n };
    const text = printNodesConf(written);
    await save(path, printNodesConf(kept));
    await writeNodesFile(path, text);
    for (let length = 0; length < text.length; length += length < text.length - 50 ? sized(17, 1) : 1) {
      writeFileSync(path, text.slice(0, length));
      expect(loadNodesFile(path, 0, myShard)?.state, `${length} bytes`).toEqual(length < text.length - 1 ? kept : written);
    }
  });

  test('a file that somebody has removed or edited is not brought back', async () => {
    const { path } = tempFile();
    await save(path, printNodesConf(old));
    await writeNodesFile(path, printNodesConf(old));
    writeFileSync(path, printNodesConf(fresh).trimEnd());
    expect(loadNodesFile(path, 0, myShard)).toEqual({ state: fresh, wasCut: false });
    unlinkSync(path);
    expect(loadNodesFile(path, 0, myShard)).toBeUndefined();
  });
});

describe('loading', () => {
  test('gives nothing for a file that is absent or empty', () => {
    const { path } = tempFile();
    expect(loadNodesFile(path, 0, myShard)).toBeUndefined();
    writeFileSync(path, '');
    expect(loadNodesFile(path, 0, myShard)).toBeUndefined();
  });

  test('gives back what was saved', async () => {
    const { path } = tempFile();
    const state = stateWith({ id: me, port: 7001, busPort: 17001 });
    await save(path, printNodesConf(state));
    expect(loadNodesFile(path, 0, idOf('f'))).toEqual({ state, wasCut: false });
  });

  test.each<BufferEncoding>(['utf8', 'utf16le'])('reads a file that an editor has saved as %s with a byte-order mark', async (encoding) => {
    const { path } = tempFile();
    const state = stateWith({ id: me, port: 7001, busPort: 17001 });
    writeFileSync(path, `\uFEFF${printNodesConf(state).replaceAll('\n', '\r\n')}`, encoding);
    expect(loadNodesFile(path, 0, idOf('f'))?.state).toEqual(state);
    const { node } = await openNode(path, settings, new TestHost());
    expect(readFileSync(path, 'utf8')).toBe(printNodesConf(node.state));
  });

  test('names file, line and a way out when the file is corrupt', () => {
    const { path } = tempFile();
    writeFileSync(path, `${me} x\n`);
    expect(() => loadNodesFile(path, 0, myShard)).toThrow(
      `the cluster config file ${path} is corrupt: line 1: a node needs 8 fields, here are 2. ` +
        'Restore it from a copy, or move it away to start as a new node without slots.',
    );
  });

  test('does not take an unreadable path for a new node', () => {
    expect(() => loadNodesFile(tempFile().dir, 0, myShard)).toThrow('EISDIR');
  });
});

describe('opening a node', () => {
  test('makes a new one with ids of its own and writes the file at once', async () => {
    const { path } = tempFile();
    const { node, wasKnown } = await openNode(path, settings, new TestHost());
    expect(wasKnown).toBe(false);
    expect(node.myself.id).toMatch(/^[0-9a-f]{40}$/);
    expect(node.myself.shardId).not.toBe(node.myself.id);
    expect(readFileSync(path, 'utf8')).toBe(printNodesConf(node.state));
  });

  test('id, shard, epochs and slots survive a restart; the address is that of the configuration', async () => {
    const { path } = tempFile();
    const { node: first } = await openNode(path, settings, new TestHost());
    expect(first.changeSlotRanges('add', ['0', '99'])).toBeUndefined();
    expect(first.bumpEpoch() ?? await first.saved()).toBeUndefined();
    const { node, wasKnown } = await openNode(path, { ...settings, address: { ...address, port: 8001, busPort: 18001 } }, new TestHost());
    expect(wasKnown).toBe(true);
    expect(node.state).toMatchObject({ myId: first.state.myId, currentEpoch: 1n, owners: first.state.owners });
    expect(node.myself).toEqual({ ...first.myself, port: 8001, busPort: 18001 });
    expect(readFileSync(path, 'utf8')).toContain(':8001@18001,,');
  });

  test('fails when the file cannot be written', async () => {
    const { dir } = tempFile();
    await expect(openNode(join(dir, 'absent', 'nodes.conf'), settings, new TestHost()))
      .rejects.toThrow('ENOENT');
  });
});
