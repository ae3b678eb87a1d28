/** CLIENT IMPORT-GUARD, by which `tessera import` uses the guards of databases (channel/import-guards.ts). */
import { importContext } from '../../channel/records.ts';
import * as errors from '../../protocol/errors.ts';
import { importRefused } from '../../protocol/import-errors.ts';
import type { AnyDoorCall } from '../call/door-call.ts';

export function importGuard(call: AnyDoorCall): void {
  const action = call.latin1(2).toLowerCase();
  if (action === 'on' && call.argc === 3) {
    // Another node would take a forwarded write for that of an ordinary client.
    Object.assign(call.session.modes, { importBit: importContext, redirects: true });
    return call.reply.ok();
  }
  if (!['arm', 'check', 'claim', 'resume'].includes(action)) return call.fail(errors.syntax);
  const { config, pool } = call.server;
  const guards = pool.control.importGuards;
  const databases = Array.from({ length: call.argc - 3 }, (_, i) => call.int(i + 3));
  if (!databases.every((db) => db >= 0 && db < config.values.databases)) return call.fail(errors.dbIndexOutOfRange);
  if (action !== 'check') for (const db of databases) guards[action as 'arm' | 'claim' | 'resume'](db);
  const refused = databases.find((db) => !guards.isArmed(db) && !guards.isSuspended(db));
  if (refused !== undefined) return call.fail(importRefused(refused, guards.isTripped(refused)));
  return databases.some((db) => guards.isSuspended(db)) ? call.reply.simple('SUSPENDED') : call.reply.ok();
}
