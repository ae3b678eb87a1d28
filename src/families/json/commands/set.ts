/** JSON.SET, JSON.MSET and JSON.MERGE. They replace what a path selects, or add the member that a path without wildcards names. */
import type { Call } from '../../../commands/call/call.ts';
import { beginEffect, noteChange } from '../../../commands/log-change.ts';
import * as general from '../../../protocol/errors.ts';
import { memberOverheadBytes } from '../document/editor.ts';
import { depthMax, Form, JsonType } from '../document/text.ts';
import * as errors from '../errors.ts';
import { JsonError } from '../errors.ts';
import type { Matches } from '../path/matches.ts';
import { isSingular, type Path } from '../path/query.ts';
import {
  assureRoom, checkDepth, draftBytes, effectName, hasNumberElement, log, logDocument, logged, roomFor,
} from './change.ts';
import { atomically, createPath, createsPaths, creationSteps, lacking, lastNames, logCreated } from './deep-paths.ts';
import { mergeDraft } from './merge-patch.ts';
import { documentsOf, draft, expectArity, findForWrite, jsonType, parseArgument, pathAt, renewBudget, select } from './target.ts';

/** What a command is going to do with the draft. It is filled anew for each key and path. */
class Plan {
  /** The index of the key argument, and its entry or 0. */
  key = 0;
  entry = 0;
  /** What is replaced or gets a member; undefined for a new key. */
  matches: Matches | undefined;
  /** The escaped name of a new member. */
  name: Uint8Array | undefined;
}

const Condition = { none: 0, isAbsent: 1, isPresent: 2 } as const;
const conditions = new Map<string, number>([['nx', Condition.isAbsent], ['xx', Condition.isPresent]]);
const floatForms = new Map<string, number>([['fp16', Form.float16], ['bf16', Form.bfloat16], ['fp32', Form.float32], ['fp64', Form.doubles]]);
const [setCommand, msetCommand, mergeCommand] = [logged('json.set'), logged('json.mset'), logged('json.merge')];
const plan = new Plan();
const emptyObject = Buffer.from('{}');

export function set(call: Call): void {
  const condition = readOptions(call);
  if (condition === Condition.isPresent || !needsSeed(call, 1, condition)) return setIf(call, condition);
  return atomically(call, () => {
    seed(call, 1);
    setIf(call, Condition.none, condition === Condition.isAbsent);
  });
}

/** With `dropsNx` the effect lacks that option, since the effects before it have created its path. */
function setIf(call: Call, condition: number, dropsNx = false): void {
  if (!prepare(call, 1, condition)) return call.reply.nil();
  if (plan.matches !== undefined && plan.matches.count > 1) assureRoom(call, 1, roomOfPlan(call));
  carryOut(call, false);
  const path = pathAt(call, 2);
  if (dropsNx && !path.isStandard) logWithoutNx(call);
  else log(call, setCommand, path);
  return call.reply.ok();
}

function logWithoutNx(call: Call): void {
  if (!call.effects.enabled) return;
  noteChange(call, 1, setCommand.event);
  beginEffect(call, 1, setCommand.name, call.argc - 2);
  for (let i = 2; i < call.argc; i++) {
    if (i < 4 || !conditions.has(call.latin1(i).toLowerCase())) {
      call.effects.bytes(call.bytes, call.offset(i), call.length(i));
    }
  }
}

export function merge(call: Call): void {
  if (call.argc > 4) throw new JsonError(general.syntax);
  if (!needsSeed(call, 1, Condition.none)) return mergeValue(call);
  return atomically(call, () => {
    seed(call, 1);
    mergeValue(call);
  });
}

function mergeValue(call: Call): void {
  if (!prepare(call, 1, Condition.none)) return call.reply.nil();
  if (plan.matches !== undefined) assureRoom(call, 1, roomOfPlan(call));
  const isRefusedByRedis = plan.matches !== undefined && hasNumberElement(documentsOf(call).values, plan.matches);
  carryOut(call, true);
  if (isRefusedByRedis) logDocument(call, mergeCommand);
  else log(call, mergeCommand, pathAt(call, 2));
  return call.reply.ok();
}

/** As in Redis, what is wrong or missing is decided by the documents as they were before the command. */
export function mset(call: Call): void {
  expectArity(call.argc % 3 === 1, 'json.mset');
  const byKey = new Map<string, { triples: number[]; textBytes: number; roomBytes: number }>();
  const roomByShard = new Map<number, number>();
  for (let i = 1; i < call.argc; i += 3) {
    draft.clear();
    if (maySeed(call, i)) parseForSeed(call, i);
    else if (!prepare(call, i, Condition.none)) continue;
    const key = call.latin1(i);
    if (!byKey.has(key)) byKey.set(key, { triples: [], textBytes: 0, roomBytes: 0 });
    const changes = byKey.get(key)!;
    changes.triples.push(i);
    changes.textBytes += textBytesOfPlan();
    const roomBytes = roomFor(documentsOf(call, i), plan.entry, changes.textBytes) + 2 * call.length(i);
    const { shard } = call.keyspaceOf(i);
    roomByShard.set(shard, (roomByShard.get(shard) ?? 0) + roomBytes - changes.roomBytes);
    changes.roomBytes = roomBytes;
    assureRoom(call, i, roomByShard.get(shard)!);
  }
  renewBudget(call);
  atomically(call, () => {
    for (const { triples } of byKey.values()) setOfOneKey(call, triples);
  });
  call.changes = byKey.size;
  call.reply.ok();
}

/** Carries out the triples of JSON.MSET that have the same key. Each leaves an effect of its own. */
function setOfOneKey(call: Call, keys: readonly number[]): void {
  for (const i of keys) {
    draft.clear();
    try {
      if (needsSeed(call, i, Condition.none)) seed(call, i);
      if (!prepare(call, i, Condition.none)) continue;
    } catch (error) {
      // An earlier triple has taken away what this one was to change.
      if (error instanceof JsonError) continue;
      throw error;
    }
    carryOut(call, false);
    if (!call.effects.enabled) continue;
    const path = pathAt(call, i + 1);
    if (path.isStandard) {
      logDocument(call, msetCommand, i);
      continue;
    }
    noteChange(call, i, msetCommand.event);
    beginEffect(call, i, effectName(msetCommand.name, path), 3);
    for (const argument of [i + 1, i + 2]) call.effects.bytes(call.bytes, call.offset(argument), call.length(argument));
  }
}

/** Whether the path behind a key argument is one that is created where it is missing. A new key needs a path of names alone. */
function maySeed(call: Call, key: number): boolean {
  if (!createsPaths(call)) return false;
  const path = pathAt(call, key + 1);
  const { length } = lastNames(path);
  return length > 0 && (findForWrite(call, key) !== 0 || (length === path.segments.length && !path.segments[0]!.isRecursive));
}

/** Checks the value, and leaves a plan by which its room is judged. */
function parseForSeed(call: Call, key: number): void {
  Object.assign(plan, { key, entry: findForWrite(call, key), matches: undefined, name: undefined });
  parseArgument(call, key + 2);
  if (pathAt(call, key + 1).segments.length + draft.depth > depthMax) throw new JsonError(errors.tooDeep);
}

/** Checks the value, and returns its depth. */
function depthOfValue(call: Call, key: number): number {
  const { floatForm } = draft;
  parseForSeed(call, key);
  const { depth } = draft;
  draft.clear();
  draft.floatForm = floatForm;
  return depth;
}

/** Whether the key or a part of the path is missing, and is to be created. */
function needsSeed(call: Call, key: number, condition: number): boolean {
  if (!maySeed(call, key)) return false;
  if (condition === Condition.isAbsent && !isSingular(pathAt(call, key + 1).segments)) return false;
  const [entry, depth] = [findForWrite(call, key), depthOfValue(call, key)];
  if (entry === 0) return true;
  return creationSteps(call, key, entry, depth).some((step) => lacking(call, key, entry, step).length > 0);
}

/** Creates the key, and the path with null at its end. */
function seed(call: Call, key: number): void {
  const [{ floatForm }, depth] = [draft, depthOfValue(call, key)];
  if (findForWrite(call, key) === 0) {
    draft.parse(emptyObject, 0, emptyObject.length);
    create(call, key);
    draft.clear();
    draft.floatForm = floatForm;
    logCreated(call, key, '$', '{}');
  }
  const entry = findForWrite(call, key);
  createPath(call, key, entry, creationSteps(call, key, entry, depth), 'null');
}

/** Returns the condition, and tells the draft of FPHA. */
function readOptions(call: Call): number {
  let condition: number = Condition.none;
  for (let i = 4; i < call.argc; i++) {
    const word = call.latin1(i).toLowerCase();
    if (condition === Condition.none && conditions.has(word)) {
      condition = conditions.get(word)!;
      continue;
    }
    if (word !== 'fpha') throw new JsonError(general.syntax);
    expectArity(++i < call.argc, 'json.set');
    draft.floatForm = floatForms.get(call.latin1(i).toLowerCase()) ?? 0;
    if (draft.floatForm === 0) throw new JsonError(errors.badFloatType);
  }
  return condition;
}

/** Fills the draft and the plan for the key, path and value from argument `key` on. Returns false if there is nothing to do. */
function prepare(call: Call, key: number, condition: number): boolean {
  const entry = findForWrite(call, key);
  parseArgument(call, key + 2);
  const path = pathAt(call, key + 1);
  plan.key = key;
  plan.entry = entry;
  plan.matches = plan.name = undefined;
  if (entry === 0) {
    if (condition === Condition.isPresent) return false;
    if (path.segments.length > 0) throw new JsonError(errors.notAtRoot);
    return true;
  }
  const matches = plan.matches = select(documentsOf(call, key), entry, path);
  if (condition === Condition.isAbsent && !isSingular(path.segments)) throw new JsonError(errors.notStatic);
  if (matches.count === 0) return condition !== Condition.isPresent && prepareMember(call, path);
  if (condition === Condition.isAbsent) return false;
  for (let match = 0; match < matches.count; match++) checkDepth(matches.depthOf(matches.place(match)));
  return true;
}

function prepareMember(call: Call, path: Path): boolean {
  if (!isSingular(path.segments)) throw new JsonError(errors.notStatic);
  const last = path.segments.at(-1)!.selectors[0]!;
  if (last.kind !== 'name') throw new JsonError(errors.indexOutOfRange);
  const documents = documentsOf(call, plan.key);
  const parents = select(documents, plan.entry, { ...path, segments: path.segments.slice(0, -1) });
  if (parents.count === 0 || documents.values.type(parents.ref(0)) !== JsonType.object) return false;
  checkDepth(path.segments.length);
  plan.name = last.name;
  return true;
}

function roomOfPlan(call: Call): number {
  return roomFor(documentsOf(call, plan.key), plan.entry, textBytesOfPlan());
}

function textBytesOfPlan(): number {
  return (plan.matches?.count ?? 1) * draft.length + (plan.name?.length ?? 0);
}

function carryOut(call: Call, isMerge: boolean): void {
  const { matches, name } = plan;
  if (matches === undefined) return create(call, plan.key);
  const documents = documentsOf(call, plan.key);
  const { bytes, length } = draft;
  const addedBytes = draftBytes();
  documents.beginChange(plan.entry);
  try {
    if (name !== undefined) return documents.reach(matches.place(0), addedBytes + name.length + memberOverheadBytes).addMember(name, bytes, 0, length);
    const order = matches.deepestFirst();
    for (let i = 0; i < order.length; i++) {
      const place = matches.place(order[i]!);
      if (isMerge) mergeDraft(documents, place);
      else documents.reach(place, addedBytes).replace(bytes, 0, length);
    }
  } finally {
    documents.endChange();
  }
}

function create(call: Call, i: number): void {
  const keyspace = call.keyspaceOf(i);
  const entry = keyspace.prepare(call.bytes, call.offset(i), call.length(i), jsonType, 'none');
  try {
    documentsOf(call, i).create(entry, draft);
  } catch (error) {
    keyspace.discard(entry);
    throw error;
  }
  keyspace.install(call.db, call.slotOf(i), 0, entry);
  call.touch(keyspace, entry);
}
