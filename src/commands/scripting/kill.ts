/** SCRIPT KILL and FUNCTION KILL: each ends what runs of its kind, as long as that has written nothing. */
import { ScriptKind } from '../../channel/script-store.ts';
import * as errors from '../../protocol/script-errors.ts';
import { askOtherMembers, hasOtherMembers } from '../call/other-members.ts';
import type { DoorCommand } from '../table/command.ts';
import { anyDoorRow } from './family.ts';

/** Makes the row of a command that ends what runs of `kind`, which is a ScriptKind. */
export function killRow(kind: number, since: string, summary: string, syntax: string): DoorCommand {
  return anyDoorRow('kill', {
    arity: 2, flags: ['noscript', 'allow_busy'],
    since, summary, syntax,
    tips: ['request_policy:all_shards', 'response_policy:one_succeeded'], isImmediate: true,
    execute(call) {
      const { scripts, shardCount } = call.server.door;
      const { killed, writing, others } = scripts.kill(shardCount, kind);
      if (killed > 0) return call.reply.ok();
      if (writing > 0) return call.fail(errors.unkillable);
      if (others > 0) return call.fail(kind === ScriptKind.function ? errors.busyScript : errors.busyFunction);
      if (!hasOtherMembers(call) || !call.mayTakeTime) return call.fail(errors.noScriptsRunning);
      return askOtherMembers(call).then((replies) => {
        const refusal = replies.find((reply) => /^-(BUSY|UNKILLABLE) /.test(reply))?.slice(1, -2);
        return replies.includes('+OK\r\n') ? call.reply.ok() : call.fail(refusal ?? errors.noScriptsRunning);
      });
    },
  });
}
