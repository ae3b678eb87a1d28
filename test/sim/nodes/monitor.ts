/** A client that sends MONITOR to any node for a while, and notes the tokens of the writes that it is shown. */
import { Connection } from './connection.ts';
import type { Node } from './node.ts';
import type { MonitorLog, Observations } from './observations.ts';
import { pause } from './subscriber.ts';
import type { Task, World } from './world.ts';

const write = /^[\d.]+ \[\d+ (\S+)\] "(?:APPEND|RPUSH|M?SET|S?PUBLISH|SETBIT)" "(?:\{[\w:]+\}|\w+:)?(?:(?:text|list|register|cached|queue|jobs|news|shard)\d"|mark-)/i;
const token = /(?<="|mark-)t0\w{4}\b/g;
/** The time in which a line reaches a monitor once the faults are over. */
const lateMs = 200;

export class Monitor {
  isStopping = false;
  readonly #world: World;
  readonly #observations: Observations;

  constructor(world: World, observations: Observations) {
    this.#world = world;
    this.#observations = observations;
  }

  *run(): Task {
    const world = this.#world;
    for (let count = 0; !this.isStopping; count++) {
      const node = world.scheduler.pick(world.nodes);
      const connection = yield* Connection.open(world, node.machine.ip);
      if (connection !== undefined) yield* this.#watch(connection, node, `m1.${count} to ${node.name}`);
      connection?.close();
      do yield* pause(world);
      while (!world.isCalm && world.scheduler.chance(0.8));
    }
  }

  *#watch(connection: Connection, node: Node, name: string): Task {
    const world = this.#world;
    const { settledMs } = world;
    const [role, reply] = yield* connection.call([['ROLE'], ['MONITOR']]);
    if (reply !== 'OK') return;
    world.note(name, 'begins');
    const log: MonitorLog = { name, server: node.server, fromMs: world.nowMs, toMs: 0, tokens: [], scriptTokens: [] };
    const end = world.spawn(read(connection, log));
    while (!this.isStopping && !connection.isOver && !world.scheduler.chance(0.1)) yield* pause(world);
    // A connection to a node that has lost power since seems to be open.
    if (world.isCalm && world.settledMs === settledMs) {
      const toMs = world.nowMs;
      yield* world.sleep(lateMs);
      if (!connection.isOver) log.toMs = toMs;
    }
    connection.close();
    yield* end;
    world.note(name, 'ends');
    const hasLed = Array.isArray(role) && role[0] === 'master' && world.nodes.every(({ electedMs }) => electedMs < settledMs);
    if (hasLed || world.plan.topology !== 'group') this.#observations.monitorLogs.push(log);
  }
}

function* read(connection: Connection, log: MonitorLog): Task {
  for (let line = yield* connection.reply(); typeof line === 'string'; line = yield* connection.reply()) {
    const [, caller] = write.exec(line) ?? [];
    if (caller !== undefined) (caller === 'lua' ? log.scriptTokens : log.tokens).push(...line.match(token) ?? []);
  }
}
