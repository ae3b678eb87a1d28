/**
 * A call of every command that the door executes, for break-command.ts. PEER stands for the port of another server, which has the value
 * `peer` at the key `who`; in a cluster OTHER is its id, and SELF that of the server whose commands fail.
 */
import type { BrokenCommand } from './break-command.ts';

/** Commands that look at something, or concern the client that sends them, so that there is no state to compare. */
const plain = [
  'ACTIVITY',
  'AUTH x', 'ECHO x', 'HELLO 3', 'PING', 'QUIT', 'RESET', 'SELECT 1', 'LASTSAVE', 'INFO everything', 'LOLWUT', 'MONITOR', 'TIME', 'REPLCONF listening-port 5', 'ROLE',
  'WAITAOF 0 0 10', 'ASKING', 'READONLY', 'READWRITE', 'DISCARD', 'MULTI', 'UNWATCH', 'PSUBSCRIBE a*', 'PUNSUBSCRIBE',
  'SSUBSCRIBE a', 'SUBSCRIBE a b', 'SUNSUBSCRIBE', 'UNSUBSCRIBE', 'CLIENT CACHING yes', 'CLIENT CAPA redirect', 'CLIENT GETNAME', 'CLIENT GETREDIR', 'CLIENT HELP',
  'CLIENT ID', 'CLIENT IMPORT-SOURCE off', 'CLIENT INFO', 'CLIENT KILL TYPE pubsub', 'CLIENT LIST', 'CLIENT NO-EVICT on', 'CLIENT NO-TOUCH on', 'CLIENT PAUSE 20 WRITE',
  'CLIENT REPLY on', 'CLIENT SETINFO lib-name x', 'CLIENT SETNAME x', 'CLIENT TRACKING on', 'CLIENT TRACKINGINFO', 'CLIENT UNBLOCK 1', 'CLIENT UNPAUSE', 'OBJECT HELP',
  'HIMPORT DISCARD x', 'HIMPORT DISCARDALL', 'HIMPORT PREPARE x a', 'ACL CAT', 'ACL DIGEST', 'ACL DRYRUN default get x', 'ACL GENPASS', 'ACL GETROLE x', 'ACL GETUSER default', 'ACL HELP', 'ACL LIST', 'ACL LOG',
  'ACL ROLES', 'ACL SAVE', 'ACL USERS', 'ACL WHOAMI', 'BACKUP HELP', 'BACKUP LIST', 'BACKUP STATUS', 'COMMAND COUNT', 'COMMAND DOCS get', 'COMMAND GETKEYS get x',
  'COMMAND GETKEYSANDFLAGS get x', 'COMMAND HELP', 'COMMAND INFO get', 'COMMAND LIST', 'COMMANDLOG GET 1 slow', 'COMMANDLOG HELP', 'COMMANDLOG LEN slow', 'COMMANDLOG RESET slow',
  'CONFIG INFO *',
  'CONFIG GET *', 'CONFIG HELP', 'CONFIG RESETSTAT', 'CONFIG REWRITE', 'HOTKEYS GET', 'HOTKEYS HELP', 'HOTKEYS RESET', 'HOTKEYS STOP', 'LATENCY DOCTOR', 'LATENCY GRAPH command',
  'LATENCY HELP', 'LATENCY HISTOGRAM', 'LATENCY HISTORY command', 'LATENCY LATEST', 'LATENCY RESET', 'MEMORY DOCTOR', 'MEMORY HELP', 'MEMORY MALLOC-STATS', 'MEMORY PURGE',
  'MEMORY PREFIXES',
  'MEMORY STATS', 'MODULE HELP', 'MODULE LIST', 'MODULE LOAD x', 'MODULE LOADEX x', 'MODULE UNLOAD x', 'SLOWLOG GET', 'SLOWLOG HELP', 'SLOWLOG LEN', 'SLOWLOG RESET',
  'SCRIPT DEBUG no', 'SCRIPT HELP', 'SCRIPT KILL', 'FUNCTION DUMP', 'FUNCTION HELP', 'FUNCTION KILL', 'FUNCTION LIST', 'FUNCTION STATS', 'XGROUP HELP', 'XINFO HELP',
  'PUBSUB CHANNELS', 'PUBSUB HELP', 'PUBSUB NUMPAT', 'PUBSUB NUMSUB a', 'PUBSUB SHARDCHANNELS', 'PUBSUB SHARDNUMSUB a', 'SAVE', 'BGSAVE', 'BACKUP SEAL', 'BACKUP ABORT',
  // FAILOVER would pause writes for a replica whose end the server has not yet noticed.
  'BACKUP CLEANUP', 'FAILOVER', 'PSYNC ? -1', 'SYNC',
  'DEBUG HELP', 'DEBUG ERROR x', 'DEBUG LOG x', 'DEBUG QUICKLIST-PACKED-THRESHOLD 0', 'DEBUG SET-ACTIVE-EXPIRE 1',
  'DEBUG STRINGMATCH-LEN 10 x', 'DEBUG PROTOCOL string', 'DEBUG PARTITION', 'CLIENT ACT-AS default x',
  'CLIENT IMPORT-GUARD ARM 0', 'GROUP APPLY', 'GROUP DECLARE x', 'GROUP DIFF',
  'CLIENT RELAY member 1 default name 0 2 0 0', 'GROUP ADD x', 'GROUP FAILOVER', 'GROUP HELP', 'GROUP REMOVE x', 'GROUP STATUS', 'GROUP TELL',
  'GROUP BIND 1', 'GROUP HANDOVER BEGIN 1', 'GROUP USERS x', 'PUBSUB PATTERNS', 'PUBSUB RECEIVERS a',
];

const index = ['FT.DROPINDEX i', 'FT.CREATE i PREFIX 1 doc: SCHEMA t TEXT g TAG', 'HSET doc:1 t word g x'];
const searches = [
  'FT.ALTER i SCHEMA ADD n NUMERIC', 'FT.DROPINDEX i', 'FT.DROP i', 'FT.ALIASADD a i', 'FT.ALIASUPDATE a i', 'FT.ALIASDEL a', 'FT.ALIASLIST i', 'FT.INFO i', 'FT._LIST', 'FT.TAGVALS i g',
  'FT.SEARCH i word', 'FT.AGGREGATE i * GROUPBY 1 @g', 'FT.CURSOR READ i 1', 'FT.EXPLAIN i word', 'FT.EXPLAINCLI i word', '_ft.peer x y', 'FT.CONFIG GET *',
  'FT.DICTADD d word', 'FT.DICTDEL d word', 'FT.DICTDUMP d', 'FT.SYNUPDATE i g word', 'FT.SYNDUMP i', 'FT.SPELLCHECK i wort', 'FT.PROFILE i SEARCH QUERY word',
  'FT.HYBRID i SEARCH word VSIM @v $v PARAMS 2 v abcd', 'FT.GET i doc:1', 'FT.MGET i doc:1',
];

/** What a server alone executes. */
export const aloneCommands: readonly BrokenCommand[] = [
  ...plain.map((command) => ({ command })),
  { command: index[1]!, before: [index[0]!] },
  ...searches.map((command) => ({ command, before: index })),
  { command: 'CONFIG SET maxmemory 100mb hz 20 notify-keyspace-events KEA', before: ['CONFIG SET maxmemory 0 hz 10 notify-keyspace-events Kg'] },
  // A change of appendonly calls the listeners of WAIT, so a failed WAIT must leave none.
  { command: 'WAIT 1 10', isTriedWhole: true },
  { command: 'CONFIG SET appendonly yes', before: ['CONFIG SET appendonly no'], isTriedWhole: true },
  { command: 'CONFIG SET appendonly no', before: ['CONFIG SET appendonly yes'] },
  { command: 'BGREWRITEAOF', before: ['CONFIG SET appendonly yes'] },
  { command: 'BACKUP START', before: ['CONFIG SET appendonly no', 'BACKUP ABORT', 'BACKUP CLEANUP'] },
  { command: 'ACL SETUSER bob off (~b* +get)', before: ['ACL SETUSER bob reset on >x ~a* +@read'] },
  { command: 'ACL DELUSER bob eve', before: ['ACL SETUSER bob reset on', 'ACL SETUSER eve reset on nopass +@all'] },
  { command: 'ACL SETROLE reader (~b* +get)', before: ['ACL SETUSER bob reset', 'ACL DELROLE reader', 'ACL SETROLE reader ~a* +@read', 'ACL SETUSER bob role=reader'] },
  { command: 'ACL DELROLE reader', before: ['ACL SETUSER bob reset', 'ACL DELROLE reader', 'ACL SETROLE reader ~a* +@read'] },
  { command: 'ACL LOAD', before: ['ACL DELUSER bob joe', 'ACL DELROLE reader', 'ACL SETROLE reader ~a*', 'ACL SETUSER eve reset on nopass ~y +get'] },
  { command: 'HOTKEYS START METRICS 1 CPU DURATION 1', before: ['HOTKEYS STOP', 'HOTKEYS RESET'] },
  { command: 'MIGRATE 127.0.0.1 PEER k 0 500', before: ['SET k v'] },
  // PSYNC has opened the stream. These two mark it, and a change of role has to get past the marks.
  { command: 'BGSAVE', isTriedWhole: true },
  { command: 'WAIT 0 0', isTriedWhole: true },
  {
    command: 'REPLICAOF 127.0.0.1 PEER', before: ['REPLICAOF NO ONE', 'SET who node'], state: ['GET who', 'SET x y'],
    becomes: ['"node"\n"OK"', '"peer"\n{"text":"READONLY'], isTriedWhole: true,
  },
  {
    command: 'SLAVEOF NO ONE', before: ['SLAVEOF 127.0.0.1 PEER'], state: ['GET who', 'SET x y'],
    becomes: ['"peer"\n{"text":"READONLY', '"peer"\n"OK"'], isTriedWhole: true,
  },
];

const clusterViews = [
  'COUNT-FAILURE-REPORTS OTHER', 'COUNTKEYSINSLOT 1', 'HELP', 'INFO', 'KEYSLOT x', 'LINKS', 'MYID', 'MYSHARDID', 'NODES', 'REPLICAS OTHER', 'SLAVES OTHER', 'SHARDS', 'SLOTS',
  'SLOT-STATS SLOTSRANGE 0 1', 'GETSLOTMIGRATIONS', 'SYNCSLOTS ESTABLISH x y 1 2', 'SET-CONFIG-EPOCH 7', 'FAILOVER', 'BUMPEPOCH', 'SAVECONFIG',
];

/** What a member of a cluster executes. The other member has the slots from 16000 on. */
export const clusterCommands: readonly BrokenCommand[] = [
  ...clusterViews.map((rest) => `CLUSTER ${rest}`),
  'DEBUG DROP-CLUSTER-PACKET-FILTER -1', 'DEBUG CLOSE-CLUSTER-LINK-ON-PACKET-DROP 0', 'DEBUG CLUSTERLINK KILL ALL OTHER',
].map((command): BrokenCommand => ({ command })).concat([
  { command: 'CLUSTER ADDSLOTS 1 2 3', before: ['CLUSTER DELSLOTS 1 2 3'] },
  { command: 'CLUSTER DELSLOTS 1 2 3', before: ['CLUSTER ADDSLOTS 1 2 3'] },
  { command: 'CLUSTER ADDSLOTSRANGE 300 400', before: ['CLUSTER DELSLOTSRANGE 300 400'] },
  { command: 'CLUSTER DELSLOTSRANGE 300 400', before: ['CLUSTER ADDSLOTSRANGE 300 400'] },
  { command: 'CLUSTER SETSLOT 5 NODE OTHER', before: ['CLUSTER SETSLOT 5 NODE SELF'] },
  { command: 'CLUSTER MEET 127.0.0.1 PEER BUS', isTriedWhole: true },
  // A migration may complete before it is cancelled, so the slots are not compared. slot-moves.ts checks their owners.
  { command: 'CLUSTER MIGRATESLOTS SLOTSRANGE 7 9 NODE OTHER', before: ['CLUSTER CANCELSLOTMIGRATIONS'], state: [] },
  { command: 'CLUSTER MIGRATION IMPORT 16000 16001', before: ['CLUSTER MIGRATION CANCEL ALL'], state: [] },
  { command: 'CLUSTER CANCELSLOTMIGRATIONS', before: ['CLUSTER MIGRATION CANCEL ALL'], state: [] },
  // These end the cluster as it was, so they come last, and nothing is compared.
  { command: 'CLUSTER FORGET OTHER', state: [] },
  { command: 'CLUSTER FLUSHSLOTS', before: ['FLUSHALL'], state: [] },
  { command: 'CLUSTER REPLICATE OTHER', state: [] },
  { command: 'CLUSTER RESET', state: [] },
]);

/**
 * Commands that stop the clock or end the process, those that load all data anew, which reloads.ts tries, and those
 * that the door leaves to a shard, for which break-door.ts has a PUBLISH.
 */
export const others: readonly string[] = [
  'sentinel', 'shutdown', 'debug loadaof', 'debug reload', 'debug segfault', 'debug advance-time', 'debug freeze-time',
  'publish', 'spublish',
];
