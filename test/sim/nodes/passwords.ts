/**
 * Seeds with users. The operator, the nodes and the applications have users whose passwords stay. The password of the
 * default user is rotated, while intruders try to reach data without a password, or with a retired one.
 */
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection, logins, type Words } from './connection.ts';
import { askPrimary } from './group.ts';
import type { Node } from './node.ts';
import { ownerOf, type Pair } from './operator.ts';
import type { Directives } from './plan.ts';
import type { Task, World } from './world.ts';

/** The applications' user has a key pattern other than `*`, so that the keys of each command are checked. */
export const userDirectives: Directives = {
  [`user ${logins.operator[0]}`]: `on >${logins.operator[1]} ~* &* +@all`,
  [`user ${logins.application[0]}`]: `on >${logins.application[1]} ~[^#]* &* +@all -@admin +role`,
  masteruser: logins.operator[0],
  masterauth: logins.operator[1],
};

export class Passwords {
  readonly #world: World;
  readonly #intruders = new Set<Connection>();
  /** The passwords that no longer count. The empty one stands for a client that does not log in. */
  readonly #retired: string[] = [];
  #current: string;
  #isRotating = false;
  #isStopped = false;

  constructor(world: World) {
    this.#world = world;
    this.#current = String(world.plan.directives['requirepass'] ?? '');
    if (this.#current !== '') this.#retired.push('');
  }

  /** A group is told once, and its files stay. Other nodes each get the password in their files and by CONFIG SET. */
  *rotate(probed: Node): Task {
    if (this.#isRotating || !this.#world.has('users')) return;
    this.#isRotating = true;
    const world = this.#world;
    const password = `password-${this.#retired.length + 1}`;
    const command = ['CONFIG', 'SET', 'requirepass', password];
    if (world.plan.topology === 'group') {
      yield* askPrimary(world, () => [command]);
    } else {
      for (const node of world.nodes) node.directives['requirepass'] = password;
      yield* world.all(world.nodes.map((node) => node.insist(command)));
    }
    world.note('--', `${password} is in force`);
    this.#retired.push(this.#current);
    this.#current = password;
    this.#isRotating = false;
    this.intrude(probed);
  }

  /** Has an intruder for each retired password connect as soon as the node listens. */
  intrude(node: Node): void {
    for (const password of this.#retired) this.#world.spawn(this.#tryPassword(node, password));
  }

  /** Checks all nodes once more, and that the current password does reach data. Ends the intruders. */
  *finish(pairs: readonly Pair[]): Task {
    const world = this.#world;
    if (!world.has('users')) return;
    for (const node of world.nodes) this.intrude(node);
    const group = world.plan.groups[0]!;
    const { primary } = ownerOf(pairs, group);
    const connection = yield* Connection.open(world, primary.machine.ip, ['default', this.#current]);
    const [reply] = connection === undefined ? [] : yield* connection.call([['GET', `${group}secret`]]);
    connection?.close();
    if (reply !== null && !world.isDisturbed) {
      fail('passwords', `${primary.name} answers a client with the current password: ${JSON.stringify(reply)}`);
    }
    yield* world.sleep(20);
    this.#isStopped = true;
    for (const intruder of this.#intruders) intruder.close();
  }

  /** The intruder stays connected, since a node that has let it in may serve data only later. */
  *#tryPassword(node: Node, password: string): Task {
    const world = this.#world;
    const { process } = node;
    let connection: Connection | undefined;
    while ((connection = yield* Connection.open(world, node.machine.ip, [])) === undefined) {
      if (process === undefined || node.process !== process) return;
      yield* world.sleep(world.scheduler.spread(0.5, 20));
    }
    this.#intruders.add(connection);
    if (password !== '') yield* connection.call([['AUTH', password]]);
    let isReadOnly = false;
    for (let pauseMs = 5; !this.#isStopped && !connection.isOver; pauseMs = Math.min(1000, 2 * pauseMs)) {
      const key = `${world.scheduler.pick(world.plan.groups)}secret`;
      const commands = world.scheduler.pick<Words[]>([[['GET', key]], [['DEL', key]], [['READONLY'], ['GET', key]]]);
      // No change waits for a removed member. Like one that is cut off, it serves its own copy until it notices.
      isReadOnly ||= commands.length > 1;
      const mayRead = isReadOnly && commands[0]![0] !== 'DEL' && world.nowMs < node.unawareUntilMs;
      const reply = (yield* connection.call(commands))[commands.length - 1];
      if (reply === undefined) break;
      const login = password === '' ? 'without a password' : `with the retired ${password}`;
      if (!(reply instanceof ReplyError) && !mayRead) {
        fail('passwords', `${node.name} serves ${commands.join(' ')} ${login}`);
      }
      world.used.add('users');
      yield* world.sleep(pauseMs);
    }
    connection.close();
  }
}
