import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { Control } from '../../../../src/channel/control.ts';
import { fileBytesMax, type SocketDriver } from '../../../../src/socket/wire/socket-driver.ts';
import { Wire } from '../../../../src/socket/wire/wire.ts';
import { sized } from '../../../support/long-run.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { behaveAsDialer } from './dialing-behaviour.ts';
import { listenOn, until } from './wire-rig.ts';

const megabyte = 2 ** 20;

/** Tests the wire over one driver. A thread sleeps in one wire only, so each driver has a test file of its own. */
export function describeWire(name: SocketDriver['name']): void {
  const opened = Wire.open(name);
  describe.runIf(opened instanceof Wire)(`a wire over ${name}`, () => { behaveAsWire(opened as Wire); });
}

function behaveAsWire(wire: Wire): void {
  const { owners, join, quit, leaveWorkBehind } = listenOn(wire);

  it('hands on a large request in one piece where the driver can, all around its ring of buffers', async () => {
    const { client, owner } = await join();
    const random = new Random(7);
    let wholeCount = 0;
    for (let round = 0; round < 100; round++) {
      const request = randomBytes(random, 32 * 1024 + (round % 3) - 1);
      owner.received.length = 0;
      client.write(request);
      await until(() => Buffer.concat(owner.received).length >= request.length);
      expect(Buffer.concat(owner.received).equals(request)).toBe(true);
      if (owner.received.length === 1) wholeCount++;
    }
    expect(wholeCount > 50).toBe(wire.driverName === 'io_uring');
    client.destroy();
  });

  it('has the kernel read files, or leaves that to threads', async () => {
    const directory = makeTempDir('wire');
    writeFileSync(`${directory}/data`, Buffer.alloc(3 * fileBytesMax, 'x'));
    const file = openSync(`${directory}/data`, 'r');
    const isForKernel = wire.driverName === 'io_uring';
    let [asked, done] = [0, 0];
    const read = (descriptor: number, offset: number, length: number): boolean => {
      const isTaken = wire.readFile(descriptor, offset, length, () => { done++; });
      if (isTaken) asked++;
      return isTaken;
    };
    for (let i = 0; i < 3000; i++) expect(read(file, i * 60, 1000)).toBe(isForKernel);
    // The end of a file, and what is no file, are over like any other.
    expect([read(file, 4 * fileBytesMax, 10), read(-1, 0, 10), read(file, 0, fileBytesMax)]).toEqual([isForKernel, isForKernel, isForKernel]);
    expect(read(file, 0, fileBytesMax + 1)).toBe(false);
    wire.submit();
    closeSync(file);
    await until(() => done === asked);
    expect(asked).toBe(isForKernel ? 3003 : 0);
  });

  it('carries random bytes of many clients, in any pieces, both ways', async () => {
    const random = new Random(7);
    await Promise.all(Array.from({ length: 40 }, async () => {
      const { client, owner } = await join();
      owner.answer = (bytes) => owner.send(bytes);
      const sent = randomBytes(random, 60_000);
      const echoed: Buffer[] = [];
      client.on('data', (chunk: Buffer) => echoed.push(chunk));
      for (let at = 0; at < sent.length;) {
        const length = 1 + Math.floor(random.float() ** 4 * 20_000);
        client.write(sent.subarray(at, at + length));
        at += length;
        if (random.float() < 0.3) await nextTurn();
      }
      await until(() => Buffer.concat(echoed).length === sent.length);
      expect(Buffer.concat(echoed).equals(sent)).toBe(true);
      client.destroy();
    }));
  });

  it('sends a client that is slow to read everything in order, and serves others meanwhile', async () => {
    const slow = await join();
    const quick = await join();
    quick.owner.answer = (bytes) => quick.owner.send(bytes);
    const sent = Buffer.alloc(40 * megabyte);
    for (let i = 0; i < sent.length; i += 4) sent.writeUInt32LE(i, i);
    for (let at = 0; at < sent.length; at += 300_000) slow.owner.send(sent.subarray(at, at + 300_000));
    quick.client.write('there?');
    expect(String((await once(quick.client, 'data'))[0])).toBe('there?');
    const { output } = slow.owner.connection;
    expect(output.pendingBytes).toBeGreaterThan(10 * megabyte);
    expect(output.takenBytes + output.pendingBytes).toBe(sent.length);
    const taken: Buffer[] = [];
    // Sessions ask for a flush whenever the client has taken something.
    slow.owner.onWritable = () => {
      slow.owner.writableCount++;
      output.flush();
    };
    slow.client.on('data', (chunk: Buffer) => taken.push(chunk));
    await until(() => output.pendingBytes === 0);
    await until(() => taken.reduce((sum, { length }) => sum + length, 0) === sent.length);
    expect(Buffer.concat(taken).equals(sent)).toBe(true);
    expect(slow.owner.writableCount).toBeGreaterThan(0);
  });

  it('stops reading a client while that is wanted, and loses nothing', async () => {
    const { client, owner } = await join();
    client.write('a');
    await until(() => owner.received.length === 1);
    owner.connection.reading = false;
    await sleep(20);
    const sent = Buffer.alloc(8 * megabyte, 'b');
    client.write(sent);
    await sleep(50);
    // What the kernel had begun may still come.
    const count = (): number => owner.received.reduce((sum, { length }) => sum + length, 0);
    for (let before = 0; before < count();) {
      before = count();
      await sleep(20);
    }
    expect(count()).toBeLessThan(megabyte);
    for (const reading of [true, false, true, false, true]) owner.connection.reading = reading;
    await until(() => count() === 1 + sent.length);
    client.destroy();
  });

  it('closes a connection as soon as its last words are sent, with nothing else to wake it', async () => {
    expect(await quit(await join())).toBe('bye');
  });

  it('tells of clients that end, and sends them what is left', async () => {
    const { client, owner } = await join();
    client.end('last words');
    await until(() => owner.hasEnded);
    expect(String(Buffer.concat(owner.received))).toBe('last words');
    expect(owner.isClosed).toBe(false);
    const reply = Buffer.alloc(3 * megabyte, 'r');
    owner.send(reply);
    owner.connection.closeAfterFlush();
    const taken: Buffer[] = [];
    client.on('data', (chunk: Buffer) => taken.push(chunk));
    await once(client, 'end');
    expect(Buffer.concat(taken).equals(reply)).toBe(true);
    await until(() => owner.isClosed);
  });

  it('forgets hundreds of clients that go in every way, and their descriptors', async () => {
    const before = readdirSync('/proc/self/fd').length;
    const random = new Random(11);
    const first = owners.length;
    for (let round = 0; round < sized(8, 20); round++) {
      await Promise.all(Array.from({ length: 50 }, async () => {
        const { client, owner } = await join();
        owner.answer = (bytes) => owner.send(bytes);
        if (random.float() < 0.8) client.write(Buffer.alloc(1 + random.below(100_000)));
        const way = random.below(4);
        if (way === 0) client.resetAndDestroy();
        else if (way === 1) client.destroy();
        else if (way === 2) owner.connection.closeNow();
        else owner.connection.closeAfterFlush();
        await until(() => owner.isClosed || owner.hasEnded);
        owner.connection.closeNow();
        await until(() => owner.isClosed);
        client.destroy();
      }));
    }
    expect(owners.length - first).toBe(sized(400, 1000));
    await until(() => readdirSync('/proc/self/fd').length <= before);
    const positions = new Set(owners.slice(first).map(({ connection }) => connection.position));
    expect(positions.size).toBeLessThan(200);
  });

  it('sleeps without keeping Node from timers, promises, immediates and sockets of its own', async () => {
    expect((await leaveWorkBehind()).toSorted()).toEqual(['immediate', 'promise', 'socket', 'soon', 'tick', 'timer']);
  });

  it('is woken by other threads, as often as it has announced that it sleeps', async () => {
    const control = Control.create(1);
    control.setDoorBell(0, wire.bell);
    const path = new URL('../../../../src/channel/control.ts', import.meta.url).href;
    const worker = new Worker(`
      const { workerData } = require('node:worker_threads');
      import(${JSON.stringify(path)}).then(({ Control }) => {
        const control = Control.attach(workerData, 1);
        while (!control.stopping) control.wakeDoor();
      });`, { eval: true, workerData: control.buffer });
    let rings = 0;
    const rest = () => {
      do control.doorLooks(0);
      while (!control.doorSleeps(0));
    };
    wire.onBell = () => {
      rings++;
      if (rings < 1000) rest();
    };
    rest();
    await until(() => rings === 1000);
    await sleep(20);
    expect(rings).toBe(1000);
    control.stop();
    await once(worker, 'exit');
  });

  it('uses no processor while nothing happens', async () => {
    await sleep(50);
    const turns = wire.turnCount;
    await sleep(300);
    expect(wire.turnCount - turns).toBeLessThan(60);
  });

  it.runIf(wire.driverName === 'io_uring')('writes into a file, and tells when it cannot', async () => {
    const path = `${makeTempDir()}/file`;
    writeFileSync(path, 'abcdef');
    const [writable, readable] = [openSync(path, 'r+'), openSync(path, 'r')];
    const results = await Promise.all([writable, readable].map((file) => wire.writeFile(file, 2, Buffer.from('XY'))));
    for (const file of [writable, readable]) closeSync(file);
    expect([results, readFileSync(path, 'utf8')]).toEqual([[true, false], 'abXYef']);
  });

  behaveAsDialer(wire);
}

function randomBytes(random: Random, length: number): Buffer {
  return Buffer.from(new Uint32Array(Math.ceil(length / 4)).map(() => random.uint32()).buffer, 0, length);
}
