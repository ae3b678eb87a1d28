/**
 * Atomic slot migration: CLUSTER MIGRATION as Redis 8.4 has it, sent to the destination; CLUSTER MIGRATESLOTS,
 * GETSLOTMIGRATIONS and CANCELSLOTMIGRATIONS as Valkey 9 has them, sent to the source; and CLUSTER SYNCSLOTS, which
 * nodes say to each other.
 */
import type { Answer, SourceMessage } from '../../cluster/migration/message.ts';
import type { Range } from '../../cluster/migration/ranges.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import type { DoorCommand, FlagName } from '../table/command.ts';
import type { DoorFacts } from '../table/family.ts';
import { doorRow } from './family.ts';
import type { DoorCall } from '../call/door-call.ts';
import type { JobView, SlotMigrations } from '../call/moves.ts';
import { replyMap } from './cluster-replies.ts';

type Handler = (call: DoorCall, migrations: SlotMigrations) => void | Promise<void>;

const admin: readonly FlagName[] = ['admin', 'stale', 'no_async_loading'];
const FIRST = 2;

export const migrationCommands: readonly DoorCommand[] = [
  migrationRow('cancelslotmigrations', {
    arity: 2, flags: admin,
    since: '9.0.0', summary: 'Cancels the slot migrations from this node.', syntax: 'CLUSTER CANCELSLOTMIGRATIONS',
    complexity: 'O(N) with N migrations',
    execute: cancelExports,
  }),
  migrationRow('getslotmigrations', {
    arity: 2, flags: admin,
    since: '9.0.0', summary: 'Lists slot migrations that are under way or over.', syntax: 'CLUSTER GETSLOTMIGRATIONS',
    complexity: 'O(N) with N migrations',
    execute: (call, migrations) => replyJobs(call, migrations.views()),
  }),
  migrationRow('migrateslots', {
    arity: -4, flags: admin,
    since: '9.0.0', summary: 'Moves slots of this node to others.',
    syntax: 'CLUSTER MIGRATESLOTS SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id [AUTH username password] [SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id [AUTH username password] ...]',
    complexity: 'O(N) with N slots',
    execute: migrateSlots,
  }),
  migrationRow('migration', {
    arity: -4, flags: admin,
    since: '8.4.0', summary: 'Moves slots of another node to this one, tells how far that is, and cancels it.',
    syntax: 'CLUSTER MIGRATION <IMPORT start-slot end-slot [start-slot end-slot ...] | CANCEL <ID task-id | ALL> | STATUS <[ID task-id] | [ALL]>>',
    complexity: 'O(N) with N slots',
    execute: migration,
  }),
  migrationRow('syncslots', {
    arity: -3, flags: admin,
    since: '9.0.0', summary: 'What nodes say to each other about slots that move.', syntax: 'CLUSTER SYNCSLOTS word [argument ...]',
    complexity: 'As of the message',
    isInternal: true,
    execute: syncSlots,
  }),
];

/** Makes the row of a command that only a node of a cluster executes, with what it knows of migrations. */
function migrationRow(name: string, { execute, ...facts }: Omit<DoorFacts, 'execute'> & { readonly execute: Handler }): DoorCommand {
  return doorRow(name, {
    ...facts, isNotForScripts: true,
    execute(call) {
      const { migrations } = call.server;
      if (migrations === undefined) return call.fail(clusterErrors.clusterDisabled);
      return execute(call, migrations);
    },
  });
}

function cancelExports(call: DoorCall, migrations: SlotMigrations): void {
  if (migrations.cancelExports()) call.reply.ok();
  else call.fail(clusterErrors.noMigrations);
}

function migrateSlots(call: DoorCall, migrations: SlotMigrations): void {
  const words = wordsFrom(call, FIRST);
  for (const [i, word] of words.entries()) if (word.toLowerCase() === 'auth') call.hide(FIRST + i + 1, FIRST + i + 2);
  const failure = migrations.beginExports(words);
  if (failure === undefined) call.reply.ok();
  else call.fail(failure);
}

function migration(call: DoorCall, migrations: SlotMigrations): void {
  const action = call.latin1(FIRST).toLowerCase();
  if (action === 'import') importSlots(call, migrations);
  else if (action === 'cancel' || action === 'status') aboutTasks(call, migrations, action === 'cancel');
  else call.fail(clusterErrors.unknownMigrationArgument);
}

function importSlots(call: DoorCall, migrations: SlotMigrations): void {
  const words = wordsFrom(call, FIRST + 1);
  if (words.length % 2 !== 0) return call.fail(errors.wrongArity('cluster|migration'));
  const ranges = migrations.readRanges(words);
  if (typeof ranges === 'string') return call.fail(ranges);
  const begun = migrations.requestImport(ranges);
  if ('error' in begun) call.fail(begun.error);
  else call.reply.bulkString(begun.id);
  return undefined;
}

function aboutTasks(call: DoorCall, migrations: SlotMigrations, cancels: boolean): void {
  const which = call.latin1(FIRST + 1).toLowerCase();
  if (which !== 'id' && which !== 'all') return call.fail(clusterErrors.unknownMigrationArgument);
  if (call.argc !== (which === 'id' ? FIRST + 3 : FIRST + 2)) return call.fail(errors.wrongArity('cluster|migration'));
  const id = which === 'id' ? call.latin1(FIRST + 2) : undefined;
  if (cancels) call.reply.integer(migrations.cancel(id));
  else replyTasks(call, migrations.views().filter((view) => id === undefined || view.id === id));
  return undefined;
}

function replyTasks({ reply }: DoorCall, views: readonly JobView[]): void {
  reply.array(views.length);
  for (const view of views) {
    replyMap(reply, [
      ['id', view.id], ['slots', shown(view.ranges)], ['source', view.sourceId], ['dest', view.targetId],
      ['operation', view.operation === 'import' ? 'import' : 'migrate'], ['state', view.state.redis], ['last_error', view.failure],
      ['retries', view.retries], ['create_time', view.createdMs], ['start_time', view.startedMs], ['end_time', view.endedMs],
      ['write_pause_ms', view.pausedMs],
    ]);
  }
}

function replyJobs({ reply }: DoorCall, views: readonly JobView[]): void {
  reply.array(views.length);
  for (const view of views) {
    replyMap(reply, [
      ['name', view.id], ['operation', view.operation === 'import' ? 'IMPORT' : 'EXPORT'], ['slot_ranges', shown(view.ranges)],
      ['target_node', view.targetId], ['source_node', view.sourceId], ['create_time', seconds(view.createdMs)],
      ['last_update_time', seconds(view.updatedMs)], ['last_ack_time', seconds(view.heardMs)], ['state', view.state.valkey],
      // Nothing is forked, so nothing is copied on write.
      ['message', view.failure], ['cow_size', 0],
    ]);
  }
}

function seconds(ms: number): number {
  return Math.floor(ms / 1000);
}

function shown(ranges: readonly Range[]): string {
  return ranges.map(({ start, end }) => `${start}-${end}`).join(' ');
}

/**
 * CLUSTER SYNCSLOTS word task …; see server/cluster/slot-migration/migration-link.ts. What it leads to, such as executing commands of
 * the other node, begins once the door is through with this command.
 */
function syncSlots(call: DoorCall, migrations: SlotMigrations): void | Promise<void> {
  // Redis and Valkey tell their replicas and append-only files of each step of a migration. The keys come and go by commands of their own.
  if (call.session.who.isReplaying) return call.reply.ok();
  const isData = call.argc === FIRST + 4 && call.latin1(FIRST).toLowerCase() === 'data';
  const answer = isData
    ? migrations.apply(call.session, call.latin1(FIRST + 1), call.int(FIRST + 2), call.view(FIRST + 3))
    : answerTo(call, migrations);
  return answer instanceof Promise ? answer.then((late) => replyAnswer(call, late)) : replyAnswer(call, answer);
}

function replyAnswer(call: DoorCall, answer: Answer | undefined): void {
  if (answer === undefined) return call.fail(errors.syntax);
  if (answer.kind === 'aborted') return call.fail(`ABORTED ${answer.reason}`);
  return call.reply.simple(answer.kind === 'taken' ? `TAKEN ${answer.epoch}` : 'OK');
}

async function answerTo(call: DoorCall, migrations: SlotMigrations): Promise<Answer | undefined> {
  call.keepArguments();
  await Promise.resolve();
  if (call.argc < FIRST + 2) return undefined;
  const word = call.latin1(FIRST).toLowerCase();
  const id = call.latin1(FIRST + 1);
  if (word === 'establish' && valkeyFields.has(id.toLowerCase())) return await establishFromValkey(call, migrations);
  if (word === 'establish' || word === 'request') {
    const ranges = migrations.readRanges(wordsFrom(call, FIRST + 3));
    if (typeof ranges === 'string' || ranges.length === 0) return undefined;
    if (word === 'establish') return await migrations.establish(call.session, id, call.latin1(FIRST + 2), ranges);
    const failure = migrations.requested(id, call.latin1(FIRST + 2), ranges);
    return failure === undefined ? { kind: 'ok' } : { kind: 'aborted', reason: failure };
  }
  const message = messageOf(call, word);
  return message === undefined ? undefined : await migrations.receive(call.session, id, message);
}

const nameLength = 40;
const valkeyFields = new Set(['source', 'name', 'slotsrange']);

/** ESTABLISH as Valkey says it: SOURCE id, NAME task and SLOTSRANGE start end … in any order. */
async function establishFromValkey(call: DoorCall, migrations: SlotMigrations): Promise<Answer | undefined> {
  const fields = new Map<string, string[]>();
  let values: string[] = [];
  for (const word of wordsFrom(call, FIRST + 1)) {
    if (valkeyFields.has(word.toLowerCase())) fields.set(word.toLowerCase(), values = []);
    else values.push(word);
  }
  const [[sourceId] = [], [id] = [], ranges] = [fields.get('source'), fields.get('name'), migrations.readRanges(fields.get('slotsrange') ?? [])];
  if (sourceId === undefined || id === undefined || id.length !== nameLength || typeof ranges === 'string' || ranges.length === 0) return undefined;
  return await migrations.establishFromValkey(call.session, id, sourceId, ranges);
}

function messageOf(call: DoorCall, word: string): SourceMessage | undefined {
  if (word === 'sync') return { kind: word, sendsLibraries: call.argc > FIRST + 2 };
  if (word === 'outcome' || word === 'done' || word === 'alive') return { kind: word };
  if (call.argc < FIRST + 3) return undefined;
  const argument = call.latin1(FIRST + 2);
  if (word === 'take' && /^\d{1,20}$/.test(argument)) {
    const keys = call.argc < FIRST + 5 ? {} : { keys: { count: call.int(FIRST + 3), digest: call.int(FIRST + 4) } };
    return { kind: 'take', epoch: BigInt(argument), ...keys };
  }
  return word === 'abort' ? { kind: 'abort', reason: argument } : undefined;
}

function wordsFrom(call: DoorCall, first: number): string[] {
  return Array.from({ length: call.argc - first }, (_, i) => call.latin1(first + i));
}
