/** SCRIPT KILL and FUNCTION KILL: each ends what runs of its kind, as long as that has written nothing. */
import { ScriptKind } from '../../channel/script-store.ts';
import * as errors from '../../protocol/script-errors.ts';
import type { DoorCommand } from '../table/command.ts';
import { doorRow } from './family.ts';

/** Makes the row of a command that ends what runs of `kind`, which is a ScriptKind. */
export function killRow(kind: number, since: string, summary: string, syntax: string): DoorCommand {
  return doorRow('kill', {
    arity: 2, flags: ['noscript', 'allow_busy'],
    since, summary, syntax,
    tips: ['request_policy:all_shards', 'response_policy:one_succeeded'], isImmediate: true, inAnyDoor: true,
    execute(call) {
      const { scripts, shardCount } = call.server.door;
      const { killed, writing, others } = scripts.kill(shardCount, kind);
      if (killed > 0) return call.reply.ok();
      if (writing > 0) return call.fail(errors.unkillable);
      if (others === 0) return call.fail(errors.noScriptsRunning);
      return call.fail(kind === ScriptKind.function ? errors.busyScript : errors.busyFunction);
    },
  });
}
