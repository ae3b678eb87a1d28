/** The family of commands about the server itself. */
import { acl } from '../acl/rows.ts';
import type { CommandRow } from '../table/command.ts';
import { activity } from './activity.ts';
import { backup } from './backup.ts';
import { command } from './command.ts';
import { commandlog, slowlog } from './command-logs.ts';
import { config } from './config.ts';
import { debug } from './debug/debug.ts';
import { group } from './group.ts';
import { hotkeys } from './hotkeys.ts';
import { info } from './info.ts';
import { latency } from './latency.ts';
import { lolwut } from './lolwut.ts';
import { memory } from './memory.ts';
import { module } from './module.ts';
import { monitor } from './monitor.ts';
import { bgrewriteaof, bgsave, lastsave, save } from './save.ts';
import { shutdown } from './shutdown.ts';
import { time } from './time.ts';

export const serverCommands: readonly CommandRow[] = [
  bgrewriteaof, bgsave, lastsave, save,
  acl, activity, backup, command, commandlog, config, debug, group, hotkeys, info, latency, lolwut, memory, module, monitor, shutdown, slowlog, time,
];
