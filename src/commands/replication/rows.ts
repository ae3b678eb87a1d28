/** The family of commands about replication. */
import type { CommandRow } from '../table/command.ts';
import { failover } from './failover.ts';
import { psync, sync } from './psync.ts';
import { replconf } from './replconf.ts';
import { replicaof, slaveof } from './replicaof.ts';
import { role } from './role.ts';
import { sentinel } from './sentinel.ts';
import { wait, waitaof } from './wait.ts';

export const replicationCommands: readonly CommandRow[] = [failover, psync, replconf, replicaof, role, sentinel, slaveof, sync, wait, waitaof];
