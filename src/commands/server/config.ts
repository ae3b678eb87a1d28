/** CONFIG: reads and changes the configuration while the server runs; src/config/config.ts does the work. */
import { byteText, fromBytes } from '../../base/text-file.ts';
import * as errors from '../../protocol/errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import { changeInGroup, hasGroupSettings } from '../call/group-change.ts';
import { isLocal } from '../call/is-local.ts';
import { containerRow, doorRow, helpRow } from './family.ts';

export const config = containerRow('config', {
  since: '2.0.0', summary: 'Holds the commands about the configuration.', syntax: 'CONFIG', complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('get', {
      arity: -3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.0.0', summary: 'Gives parameters and their values.', syntax: 'CONFIG GET parameter [parameter ...]',
      complexity: perParameter(),
      execute: get,
    }),
    helpRow('CONFIG', '5.0.0', [
      'GET <pattern>',
      '    Return parameters matching the glob-like <pattern> and their values.',
      'INFO <pattern>',
      '    Return the types of the parameters matching <pattern>, and which values they take.',
      'SET <directive> <value>',
      '    Set the configuration <directive> to <value>.',
      'RESETSTAT',
      '    Reset statistics reported by the INFO command.',
      'REWRITE',
      '    Rewrite the configuration file.',
    ]),
    doorRow('info', {
      arity: -3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '9.2.0', summary: 'Tells the types of parameters, and which values they take.',
      syntax: 'CONFIG INFO pattern [pattern ...]', complexity: perParameter(),
      execute: describe,
    }),
    doorRow('resetstat', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.0.0', summary: 'Sets the statistics back to zero.', syntax: 'CONFIG RESETSTAT',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute(call) {
        call.server.observer.reset(call.server.clock.now());
        call.reply.ok();
      },
    }),
    doorRow('rewrite', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.8.0', summary: 'Writes the configuration into its file.', syntax: 'CONFIG REWRITE',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: rewrite,
    }),
    doorRow('set', {
      arity: -4, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.0.0', summary: 'Changes parameters, all or none.', syntax: 'CONFIG SET parameter value [parameter value ...]',
      complexity: perParameter(),
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      execute: set,
    }),
  ],
});

function perParameter(): string {
  return 'O(N) when N is the number of configuration parameters provided';
}

function get(call: DoorCall): void {
  const found = call.server.config.configGet(patternsOf(call));
  call.reply.map(found.length);
  for (const [name, value] of found) {
    call.reply.bulkLatin1(byteText(name));
    call.reply.bulkLatin1(byteText(value));
  }
}

function describe(call: DoorCall): void {
  const { reply } = call;
  const found = call.server.config.configInfo(patternsOf(call));
  reply.array(found.length);
  for (const { name, alias, option } of found) {
    const { kind, immutable, sensitive, isProtected, hidden } = option;
    const flags = { immutable, sensitive, protected: isProtected, hidden, alias: alias !== undefined };
    const fields = Object.entries({
      name: alias ?? name,
      type: kind.type,
      flags: Object.entries(flags).filter(([, isSet]) => isSet).map(([flag]) => flag),
      alias: alias === undefined ? (option.aliases[0] ?? '') : name,
      ...(kind.type === 'enum' && { values: kind.values }),
      ...(kind.type === 'numeric' && { range: kind.range.map(String) }),
    });
    reply.map(fields.length);
    for (const [field, value] of fields) {
      reply.bulkString(field);
      if (typeof value !== 'string') reply.array(value.length);
      for (const text of [value].flat()) reply.bulkString(text);
    }
  }
}

function patternsOf(call: DoorCall): string[] {
  return Array.from({ length: call.argc - 2 }, (_, i) => wordOf(call, i + 2));
}

async function set(call: DoorCall): Promise<void> {
  if (call.argc % 2 !== 0) return call.fail(errors.syntax);
  const pairs: [string, string][] = [];
  for (let i = 2; i < call.argc; i += 2) {
    const [name, value] = [wordOf(call, i), wordOf(call, i + 1)];
    if (call.server.config.isSensitive(name)) call.hide(i + 1);
    pairs.push([name, value]);
  }
  const { config: target, door } = call.server;
  const setter = { isLocal: isLocal(call.session.connection), isLoading: door.loading };
  const shared = hasGroupSettings(call) ? pairs.filter(([name]) => call.server.isGroupWide(name)) : [];
  const own = pairs.filter((pair) => !shared.includes(pair));
  const before = shared.length === 0 ? [] : target.configGet(own.map(([name]) => name));
  await answer(call, () => target.configSet(own, setter), shared.length === 0);
  if (shared.length === 0 || call.failed) return undefined;
  await changeInGroup(call, () => answer(call, () => target.configSet(shared, setter)), ['CONFIG', 'SET', ...shared.flat()]);
  return call.failed ? await target.configSet(before, setter) : undefined;
}

/** Returns an argument as text from which its bytes can be had again, whatever they are. */
function wordOf(call: DoorCall, i: number): string {
  return fromBytes(call.latin1(i));
}

function rewrite(call: DoorCall): Promise<void> {
  return answer(call, async () => {
    await call.server.config.rewrite();
    await call.server.group?.files.refresh();
  });
}

/** Makes a change, and answers with what the configuration says against it, or with +OK if it `isLast`. */
async function answer(call: DoorCall, change: () => void | Promise<void>, isLast = true): Promise<void> {
  try {
    await change();
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'ConfigError') throw error;
    return call.fail(error.message);
  }
  return isLast ? call.reply.ok() : undefined;
}
