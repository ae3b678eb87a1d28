/** The library `redis` of scripts, also called `server`. */
import { crypto } from '../base/lazy-modules.ts';
import type { LogLevel } from '../base/logger.ts';
import { inForms, type ResultUse, type SiteMaker, withSites } from '../lua/call-forms.ts';
import { countBytes } from '../lua/countdown.ts';
import { LuaError, placeAt } from '../lua/lua-error.ts';
import { tableWith } from '../lua/libraries/library.ts';
import { textOf, toNumber } from '../lua/operators.ts';
import { giving } from '../lua/result-kinds.ts';
import type { LuaTable } from '../lua/table.ts';
import type { LuaFunction, LuaValue } from '../lua/value.ts';
import * as errors from '../protocol/script-errors.ts';
import type { CommandCaller } from './command-caller.ts';
import { type CommandSite, siteOfCommand } from './command-site.ts';
import { errorTable } from './error-table.ts';

export interface RedisLibraryParts {
  /** Executes a command; its errors are tables with `err`, whatever becomes of the result. */
  readonly execute: (args: readonly LuaValue[], use: ResultUse) => LuaValue;
  /** Puts commands together whose names are written out. */
  readonly caller: Pick<CommandCaller, 'open' | 'add'>;
  /** Executes the command that was put together, as `execute` does. */
  readonly close: (site: CommandSite, use: ResultUse) => LuaValue;
  /** Whether the script's caller may execute a command; undefined if there is none. */
  readonly allows: (args: readonly LuaValue[]) => boolean | undefined;
  /** Whether the last command has been answered with an error. */
  readonly hasFailed: () => boolean;
  readonly setResp: (resp: 2 | 3) => void;
  /** Keeps what the script writes from replicas, or no more. */
  readonly keepFromReplicas: (isKept: boolean) => void;
  readonly log: (level: LogLevel, text: string) => void;
  /** The version as clients are told it: '8.8.0'. */
  readonly version: string;
}

const levelNames: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];
const levels = { LOG_DEBUG: 0, LOG_VERBOSE: 1, LOG_NOTICE: 2, LOG_WARNING: 3 };
const replication = { REPL_NONE: 0, REPL_AOF: 1, REPL_SLAVE: 2, REPL_REPLICA: 2, REPL_ALL: 3 };

function refuse(text: string): never {
  throw new LuaError(errorTable(`ERR ${text}`), placeAt(1));
}

/** Makes an error reply. Its text begins with a word for its kind, which is ERR if it has none. */
const errorReply: LuaFunction = (...args) => {
  const [text] = args;
  if (args.length !== 1 || typeof text !== 'string') return tableWith({ err: errors.replyArguments });
  const bare = text.startsWith('-') ? text.slice(1) : text;
  return tableWith({ err: bare.includes(' ') ? bare : `ERR ${bare}` });
};

const statusReply: LuaFunction = (...args) => {
  const [text] = args;
  return args.length === 1 && typeof text === 'string' ? tableWith({ ok: text }) : tableWith({ err: errors.replyArguments });
};

const sha1hex: LuaFunction = (...args) => {
  if (args.length !== 1) return refuse('wrong number of arguments');
  const [value] = args;
  const text = typeof value === 'string' || typeof value === 'number' ? textOf(value) : '';
  countBytes(text.length);
  return crypto().hash('sha1', Buffer.from(text, 'latin1'), 'hex');
};

/** Makes the functions of calls whose command is written out. `throws`: whether they are calls of redis.call. */
function siteMaker({ execute, caller, close, hasFailed }: RedisLibraryParts, throws: boolean): SiteMaker {
  return (name, use) => {
    const site = siteOfCommand(name);
    if (site === undefined) return undefined;
    return function () {
      const { length } = arguments;
      let isWhole = caller.open(site, length + 1);
      for (let i = 0; isWhole && i < length; i++) isWhole = caller.add(arguments[i] as LuaValue);
      const value = isWhole ? close(site, use) : execute([name, ...(arguments as unknown as LuaValue[])], use);
      if (throws && hasFailed()) throw new LuaError(value, placeAt(1));
      return value;
    };
  };
}

export function redisLibrary(parts: RedisLibraryParts): LuaTable {
  const { execute, allows, hasFailed, setResp, keepFromReplicas, log, version } = parts;
  const call = inForms((use) => (...args) => {
    const value = execute(args, use);
    if (hasFailed()) throw new LuaError(value, placeAt(1));
    return value;
  });
  const [major, minor, patch] = version.split('.').map(Number) as [number, number, number];
  return tableWith({
    call: withSites(giving('one', call), siteMaker(parts, true)),
    pcall: withSites(giving('one', inForms((use) => (...args) => execute(args, use))), siteMaker(parts, false)),
    error_reply: giving('one', errorReply),
    status_reply: giving('one', statusReply),
    sha1hex: giving('string', sha1hex),
    log: (...args) => {
      if (args.length < 2) refuse('redis.log() requires two arguments or more.');
      const level = args[0];
      if (typeof level !== 'number') return refuse('First argument must be a number (log level).');
      const name = levelNames[Math.trunc(level)];
      if (name === undefined) return refuse('Invalid log level.');
      log(name, args.slice(1).filter((arg) => typeof arg === 'string' || typeof arg === 'number').map(textOf).join(' '));
      return [];
    },
    setresp: (...args) => {
      if (args.length !== 1) refuse('redis.setresp() requires one argument.');
      const resp = Math.trunc(toNumber(args[0]) ?? 0);
      if (resp !== 2 && resp !== 3) return refuse('RESP version must be 2 or 3.');
      setResp(resp);
      return [];
    },
    replicate_commands: () => true,
    // The file gets every write, whatever the flags say: later effects may build on it, and the data would not load without it.
    set_repl: (...args) => {
      if (args.length !== 1) return refuse('redis.set_repl() requires one argument.');
      const flags = toNumber(args[0]) ?? replication.REPL_NONE;
      if ((flags & ~replication.REPL_ALL) !== 0) return refuse('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.');
      keepFromReplicas((flags & replication.REPL_REPLICA) === 0);
      return [];
    },
    acl_check_cmd: (...args) => {
      if (args.length === 0) return refuse(errors.noArguments.slice('ERR '.length));
      if (args.some((arg) => typeof arg !== 'string' && typeof arg !== 'number')) return refuse(errors.badArguments.slice('ERR '.length));
      return allows(args) ?? refuse(errors.invalidAclCommand.slice('ERR '.length));
    },
    breakpoint: () => false,
    debug: () => [],
    ...levels, ...replication,
    REDIS_VERSION: version,
    REDIS_VERSION_NUM: major * 0x10000 + minor * 0x100 + patch,
  });
}
