/**
 * How registers travel. A node that wants something of the keepers tells them its register; each merges it into its own, saves that, and answers
 * with the result. So one message asks for a promise, stores a roster, and refuses both. Every Tessera does this, with or without
 * `sync-replication`. Statements go as module messages, which Redis and Valkey pass over.
 */
import { assert } from '../../base/assert.ts';
import type { ModuleMessage } from '../bus/message.ts';
import { composeHeader } from '../core/compose.ts';
import type { CoreContext } from '../core/context.ts';
import { hurry } from '../core/pace.ts';
import { nodeOf } from '../state.ts';
import { hasKeysOf } from './bid.ts';
import { encode, merge, parseStatement, registerOf, withRegister, withoutRegisters } from './register.ts';
import { registerToMerge } from './switching.ts';

/** The letters of "tessera". */
const moduleId = 0x74_65_73_73_65_72_61_00n;

export function sendStatement(core: CoreContext, link: number, shardId: string, wantsAnswer: boolean): void {
  if (core.links.get(link)?.isConnected !== true) return;
  const copyId = core.sync?.port.copyId() ?? '';
  const register = registerOf(core.state, shardId);
  const { roster } = register;
  const isOutOfSync = copyId !== '' && shardId === core.me.shardId && roster?.copies.includes(copyId) === false;
  const isEmpty = isOutOfSync && !hasKeysOf(core, roster);
  const payload = encode({ shardId, register, copyId, isEmpty, ...(isOutOfSync ? core.sync!.port.files() : {}), wantsAnswer });
  core.send(link, { kind: 'module', header: composeHeader(core), moduleId, moduleType: 0, payload });
}

export function takeStatement(core: CoreContext, link: number, message: ModuleMessage): void {
  const statement = message.moduleId === moduleId ? parseStatement(message.payload) : undefined;
  if (statement === undefined || statement.register.epoch > core.state.currentEpoch) return;
  const { shardId } = statement;
  const sender = nodeOf(core.state, message.header.sender);
  if (shardId !== sender.shardId && shardId !== core.me.shardId) return;
  const former = registerToMerge(core, statement);
  if (former === undefined) return;
  const register = merge(former, statement.register);
  assert(register.epoch >= former.epoch, 'a keeper never takes a promise back');
  if (register !== former) core.state = withRegister(core.state, shardId, register);
  if (statement.wantsAnswer) sendStatement(core, link, shardId, false);
  if (core.sync?.shardId !== shardId) return;
  core.sync.heard.set(sender.id, statement);
  core.sync.isDue = true;
  hurry(core);
}

/** Drops the registers that are of no use any more. Called at each tick. */
export function tidyRegisters(core: CoreContext): void {
  if (core.state.registers === undefined) return;
  const shardIds = new Set([...core.state.nodes.values()].map(({ shardId }) => shardId));
  core.state = withoutRegisters(core.state, (shardId) => !shardIds.has(shardId));
}
