/** SAVE, BGSAVE, LASTSAVE, BGREWRITEAOF. Clients are served while data is written, whichever it is; SAVE answers at the end. */
import * as errors from '../../protocol/errors.ts';
import * as persistenceErrors from '../../protocol/persistence-errors.ts';
import { doorRow } from './family.ts';

const scheduleWord = 'schedule';

export const save = doorRow('save', {
  arity: 1, flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  since: '1.0.0', summary: 'Writes all data to the disk.', syntax: 'SAVE',
  complexity: 'O(N) where N is the total number of keys in all databases',
  async execute(call) {
    const { saves } = call.server.persistence;
    if (saves.isRunning) return call.fail(persistenceErrors.saving);
    try {
      await saves.save();
      return call.reply.ok();
    } catch {
      return call.fail(persistenceErrors.saveFailed);
    }
  },
});

export const bgsave = doorRow('bgsave', {
  arity: -1, flags: ['admin', 'noscript', 'no_async_loading'],
  since: '1.0.0', summary: 'Writes all data to the disk in the background.', syntax: 'BGSAVE [SCHEDULE]',
  /** Begins a snapshot. Nothing but another snapshot keeps it from beginning, so there is never anything to schedule. */
  async execute(call) {
    const { saves } = call.server.persistence;
    if (call.argc > 2 || (call.argc === 2 && call.latin1(1).toLowerCase() !== scheduleWord)) return call.fail(errors.syntax);
    if (saves.isRunning) return call.fail(persistenceErrors.saving);
    saves.save(false).catch(() => undefined);
    // What the client writes from here on is not in the snapshot.
    await saves.begun;
    return call.reply.simple('Background saving started');
  },
});

export const lastsave = doorRow('lastsave', {
  arity: 1, flags: ['loading', 'stale', 'fast'], acl: ['admin', 'dangerous'],
  since: '1.0.0', summary: 'Tells when all data was last written to the disk.', syntax: 'LASTSAVE',
  tips: ['nondeterministic_output'],
  execute: (call) => call.reply.integer(Math.floor(call.server.persistence.saves.lastSavedMs / 1000)),
});

export const bgrewriteaof = doorRow('bgrewriteaof', {
  arity: 1, flags: ['admin', 'noscript', 'no_async_loading'],
  since: '1.0.0', summary: 'Rewrites the append-only files, dropping what is obsolete.', syntax: 'BGREWRITEAOF',
  execute(call) {
    const { compaction } = call.server.persistence;
    if (compaction.isRunning) return call.fail(persistenceErrors.rewriting);
    compaction.run().catch(() => undefined);
    return call.reply.simple('Background append only file rewriting started');
  },
});
