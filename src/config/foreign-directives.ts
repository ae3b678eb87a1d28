/** Directives of Redis that are not options, and that have nothing to act on in this server. */
import { basename } from 'node:path';
import { families } from '../families/list.ts';
import { nearestName } from './nearest-name.ts';
import { OptionError } from './option.ts';
import { optionsByName } from './options.ts';

const reasons = new Map([
  ['list-max-ziplist-entries', 'replaced by list-max-listpack-size'],
  ['list-max-ziplist-value', 'replaced by list-max-listpack-size'],
  ['lua-replicate-commands', 'scripts always replicate their effects'],
  ['gopher-enabled', 'there is no Gopher listener'],
  // Only release candidates had these.
  ['aof-load-broken', 'a corrupt record never loads'],
  ['aof-load-broken-max-size', 'a corrupt record never loads'],
  ['auto-failover-on-shutdown', "replaced by the word 'failover' in shutdown-on-sigterm"],
  ['bgsave-default-method', 'snapshots never fork'],
]);

/** The names of options of the modules that Redis 8 bundles, and names such as `module.option`. */
const moduleOption = /^(bf|cf|search|ts|json)-|\./;

/** Directives that are no options. */
const otherDirectives: readonly string[] = ['include', 'rename-command', 'user', 'role', 'loadmodule'];

/** Throws OptionError unless a `loadmodule` line names a module that is built in, and asks nothing more of it. */
export function checkModule(path: string, args: readonly string[]): void {
  const file = basename(path).toLowerCase().replace(/\.so$/, '');
  const family = families.find(({ module }) => module?.files.includes(file));
  if (family === undefined) {
    throw new OptionError('this module is not built in, and none can be loaded: remove the line if nothing needs this one');
  }
  if (args.length === 0) return;
  const names = (family.directives ?? []).map(({ name }) => name).join(', ');
  throw new OptionError(`this module is built in and takes no arguments: remove them${names === '' ? '' : `, and use the directives ${names}`}`);
}

/** Returns why the directive has no effect. Throws OptionError if there is no such directive, or if somebody may rely on its effect. */
export function readForeign(name: string, args: readonly string[]): string {
  const reason = reasons.get(name) ?? (moduleOption.test(name) ? 'no module that is built in has this directive' : undefined);
  // The value of a module's option may have several words.
  if (reason !== undefined && (args.length === 1 || (args.length > 1 && !reasons.has(name)))) return reason;
  if (name === 'sentinel') throw new OptionError('sentinel directive while not in sentinel mode');
  if (reason !== undefined || otherDirectives.includes(name)) throw new OptionError('Bad directive or wrong number of arguments');
  const meant = nearestName(name, [...optionsByName.keys(), ...otherDirectives]);
  throw new OptionError(`unknown directive '${name}'${meant === undefined ? '' : `, did you mean '${meant}'?`}`);
}
