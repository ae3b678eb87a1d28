/**
 * Pipelines of several clients while their values are read from disk at any time, in seeded orders. Shards without a disk execute the same
 * pipelines, and have to answer them alike.
 */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { noRun, type ReadRequest, toClose } from '../../../src/cold/read-queue.ts';
import { Wait } from '../../../src/door/clients/wait.ts';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { ColdUpkeep } from '../../../src/eviction/cold-upkeep.ts';
import { sized } from '../../support/long-run.ts';
import { DoorRig, type RigClient } from '../door/door-rig.ts';
import { type ColdFixture, makeColdFiles } from './cold-fixture.ts';

const seed = Number(process.env['TEST_SEED'] ?? 20_261);
const [scheduleCount, stepCount] = [sized(2, 6), 300];
const clientCount = 4;
const text = 'x'.repeat(200);

/** Shards with values on disk, whose reader does what it is told. */
class Schedule {
  readonly fixtures: readonly ColdFixture[];
  readonly rig: DoorRig;
  readonly #shifts: readonly ColdUpkeep[];
  readonly #request: ReadRequest = { file: 0, offset: 0, length: 0, number: 0 };

  constructor(shardCount = 1) {
    this.fixtures = Array.from({ length: shardCount }, () => makeColdFiles());
    this.rig = new DoorRig(shardCount, { cold: this.fixtures.map(({ files }) => files) });
    const { keyspaces, control } = this.rig.node;
    this.#shifts = keyspaces.map((keyspace) => new ColdUpkeep(keyspace));
    // Whatever is on disk has to be read there.
    control.settings[Setting.allCold] = 1;
  }

  /** Ends a shard's next read, as door/shards/cold-reads.ts does; false if none is under way. */
  read(shard = 0): boolean {
    const { files, disk } = this.fixtures[shard]!;
    const { door, control } = this.rig;
    if (!files.ahead.take(this.#request)) return false;
    const { file, length, number } = this.#request;
    if (length === toClose) disk.close(file);
    if (number === noRun || Atomics.sub(control.pendingReads, number, 1) > 1) return true;
    const session = door.sessions.at(number);
    if (session !== undefined) door.resume(session);
    return true;
  }

  moveAll(): void {
    for (const shift of this.#shifts) shift.moveAll();
  }

  /** Has a client write values, and moves them to disk. */
  async store(...commands: string[]): Promise<void> {
    send(this.rig.connect(), ...commands);
    await this.finish();
    this.moveAll();
  }

  async finish(): Promise<void> {
    do {
      await this.rig.drain();
      for (const shard of this.fixtures.keys()) while (this.read(shard));
      await this.rig.settle();
    } while ([...this.rig.door.sessions].some(({ replies, wait }) => !replies.isSettled || wait.reason !== Wait.nothing));
  }
}

function send(client: RigClient, ...commands: string[]): void {
  client.sendBytes(Buffer.concat(commands.map((command) => encodeRequest(...command.split(' ')))));
}

function makeCommand(random: Random, client: number): string {
  const key = (): string => `${client}:${random.below(4)}`;
  const forms = [
    () => `SET ${key()} ${random.below(100)}${text}`, () => `GET ${key()}`, () => `GET ${key()}`, () => `APPEND ${key()} ${random.below(10)}`, () => `STRLEN ${key()}`,
    () => `DEL ${key()}`, () => `RENAME ${key()} ${key()}`, () => `EXISTS ${key()}`, () => `TYPE ${key()}`, () => `RPUSH ${key()} ${random.below(100)}${text}`,
    () => `LRANGE ${key()} 0 -1`, () => `LPOP ${key()}`, () => `MGET ${key()} ${key()} ${key()}`, () => `EXPIRE ${key()} ${random.below(2) * 1000}`, () => `PERSIST ${key()}`,
    () => `COPY ${key()} ${key()}`, () => `SETRANGE ${key()} 3 ${random.below(10)}`, () => `UNLINK ${key()}`,
  ];
  return forms[random.below(forms.length)]!();
}

test(`each client's commands are executed in order, whenever their values come (TEST_SEED=${seed})`, async () => {
  let readCount = 0;
  for (let number = 0; number < scheduleCount; number++) {
    const random = new Random(seed + number);
    const shardCount = 1 + (number % 2);
    const [schedule, plain] = [new Schedule(shardCount), new Schedule(shardCount)];
    plain.rig.control.settings[Setting.allCold] = 0;
    const clients = Array.from({ length: clientCount }, () => [schedule.rig.connect(), plain.rig.connect()] as const);
    const act = [
      () => {
        const client = random.below(clientCount);
        const commands = Array.from({ length: 1 + random.below(4) }, () => makeCommand(random, client));
        for (const each of clients[client]!) send(each, ...commands);
      },
      () => schedule.rig.drain(random.below(shardCount)),
      () => { if (schedule.read(random.below(shardCount))) readCount++; },
      () => schedule.moveAll(),
    ];
    for (let step = 0; step < stepCount; step++) await act[random.below(act.length)]!();
    for (const each of [schedule, plain]) await each.finish();
    expect({ number, replies: clients.map(([{ received }]) => received) }).toEqual({ number, replies: clients.map(([, { received }]) => received) });
    for (const { files } of [...schedule.fixtures, ...plain.fixtures]) files.close();
  }
  expect(readCount).toBeGreaterThan(scheduleCount * 10);
});

test('other clients go on while a value is read, and the client\'s own commands wait for it', async () => {
  const schedule = new Schedule();
  const { rig } = schedule;
  const [client, other] = [rig.connect(), rig.connect()];
  await schedule.store(`SET a ${text}`);
  send(client, 'GET a', 'SET b 1');
  await rig.drain();
  send(other, 'GET b', 'DEL a');
  for (let i = 0; i < 3; i++) await rig.drain();
  expect([client.received, other.received]).toEqual(['', '$-1\r\n:1\r\n']);
  await schedule.finish();
  expect(client.received).toBe('$-1\r\n+OK\r\n');
});

test('the values of a pipeline are asked for all at once, and its commands count once', async () => {
  const schedule = new Schedule(2);
  const { rig } = schedule;
  const client = rig.connect();
  const keys = Array.from({ length: 10 }, (_, i) => `key${i}`);
  await schedule.store(...keys.map((key) => `SET ${key} ${text}`));
  send(client, ...keys.slice(2).map((key) => `GET ${key}`), `MGET ${keys[0]} ${keys[1]}`);
  await rig.drain();
  expect([rig.control.pendingReads[client.session.index], client.received]).toEqual([10, '']);
  await schedule.finish();
  expect([client.received.split(text).length - 1, client.session.commandCount]).toEqual([10, 9]);
});

test('a client that leaves while its value is read keeps nobody waiting who gets its position', async () => {
  const schedule = new Schedule();
  const { rig } = schedule;
  await schedule.store(`SET a ${text}`);
  const gone = rig.connect();
  send(gone, 'GET a');
  await rig.drain();
  gone.disconnect();
  await rig.drain();
  const next = rig.connect();
  send(next, 'STRLEN a');
  await schedule.finish();
  expect(next.received).toBe(':200\r\n');
});

test('a value that cannot be read is an error for its command, and nobody else notices', async () => {
  const schedule = new Schedule();
  const client = schedule.rig.connect();
  // More than the buffer in front of the file takes.
  await schedule.store(...Array.from({ length: 100 }, (_, i) => `SET ${i} ${'y'.repeat(2000)}`));
  schedule.fixtures[0]!.disk.read = () => { throw Object.assign(new Error('EIO: i/o error'), { errno: -5 }); };
  schedule.fixtures[0]!.disk.readAtHand = () => false;
  send(client, 'GET 1', 'STRLEN none');
  await schedule.finish();
  expect(client.received).toMatch(/^-[^\r]*\r\n:0\r\n$/);
});
