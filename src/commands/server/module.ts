/** MODULE: there is what is built in, and none can be loaded. */
import * as errors from '../../protocol/errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import { isLocal } from '../call/is-local.ts';
import type { FlagName } from '../table/command.ts';
import { replyModules } from './built-in-modules.ts';
import { anyDoorRow, containerRow, doorRow, helpRow } from './family.ts';

const change: readonly FlagName[] = ['admin', 'noscript', 'no_async_loading'];

export const module = containerRow('module', {
  since: '4.0.0', summary: 'Holds the commands about modules.', syntax: 'MODULE', complexity: 'Depends on subcommand.',
  subcommands: [
    helpRow('MODULE', '5.0.0', ['LIST', '    Return a list of loaded modules.']),
    anyDoorRow('list', {
      arity: 2, flags: ['admin', 'noscript'], needsOnlySession: true,
      since: '4.0.0', summary: 'Lists the modules that are loaded.', syntax: 'MODULE LIST',
      complexity: 'O(N) where N is the number of loaded modules.',
      tips: ['nondeterministic_output_order'],
      execute: ({ reply }) => replyModules(reply),
    }),
    doorRow('load', {
      arity: -3, flags: change,
      since: '4.0.0', summary: 'Refuses to load a module.', syntax: 'MODULE LOAD path [arg [arg ...]]',
      execute: refuseToLoad,
    }),
    doorRow('loadex', {
      arity: -3, flags: change,
      since: '7.0.0', summary: 'Refuses to load a module.',
      syntax: 'MODULE LOADEX path [CONFIG name value [CONFIG name value ...]] [ARGS args [args ...]]',
      execute: refuseToLoad,
    }),
    doorRow('unload', {
      arity: 3, flags: change,
      since: '4.0.0', summary: 'Finds no module to unload.', syntax: 'MODULE UNLOAD name',
      execute: (call) => call.fail(isAllowed(call) ? errors.noSuchModule : errors.modulesDisabled),
    }),
  ],
});

function refuseToLoad(call: DoorCall): void {
  if (!isAllowed(call)) return call.fail(errors.modulesDisabled);
  call.server.logger.warning(`Module ${call.text(2)} failed to load: there are no modules`);
  return call.fail(errors.moduleNotLoaded);
}

function isAllowed({ server, session }: DoorCall): boolean {
  const who = server.config.values['enable-module-command'];
  return who === 'yes' || (who === 'local' && isLocal(session.connection));
}
