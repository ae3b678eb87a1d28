/** The families of commands that make up the table. */
import type { CommandRow } from './command.ts';
import { familyCommands } from './family-rows.ts';
import { bitmapCommands } from '../bitmap/rows.ts';
import { connectionCommands } from '../connection/rows.ts';
import { clusterCommands } from '../cluster/rows.ts';
import { geoCommands } from '../geo/rows.ts';
import { genericCommands } from '../generic/rows.ts';
import { listCommands } from '../list/rows.ts';
import { hashCommands } from '../hash/rows.ts';
import { hyperLogLogCommands } from '../hyperloglog/rows.ts';
import { replicationCommands } from '../replication/rows.ts';
import { scriptingCommands } from '../scripting/rows.ts';
import { serverCommands } from '../server/rows.ts';
import { sortedSetCommands } from '../sorted-set/rows.ts';
import { pubsubCommands } from '../pubsub/rows.ts';
import { setCommands } from '../set/rows.ts';
import { streamCommands } from '../stream/rows.ts';
import { stringCommands } from '../string/rows.ts';
import { transactionCommands } from '../transactions/rows.ts';

export const families: readonly (readonly CommandRow[])[] = [
  connectionCommands,
  stringCommands,
  bitmapCommands,
  listCommands,
  setCommands,
  hyperLogLogCommands,
  genericCommands,
  geoCommands,
  hashCommands,
  serverCommands,
  replicationCommands,
  scriptingCommands,
  sortedSetCommands,
  clusterCommands,
  streamCommands,
  transactionCommands,
  pubsubCommands,
  familyCommands,
];
