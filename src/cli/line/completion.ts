/**
 * Shell completion. A shell's script passes the words up to the cursor to `tessera completion SHELL -- WORD...`, so it
 * stays valid through upgrades. Where that prints nothing, the shell offers files.
 */
import { options as directives } from '../../config/options.ts';
import { type Command, listArguments } from './command.ts';
import { findCommand } from './parse.ts';

export const scripts = {
  bash: `_tessera() {
  COMPREPLY=($(tessera completion bash -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2> /dev/null))
}
complete -o default -F _tessera tessera`,
  zsh: `_tessera() {
  local -a found
  found=($(tessera completion zsh -- "\${(@)words[2,CURRENT]}" 2> /dev/null))
  if (( $#found )); then compadd -a found; else _files; fi
}
compdef _tessera tessera`,
  fish: `function __tessera_complete
  set -l current (commandline -ct)
  tessera completion fish -- (commandline -opc)[2..] "$current" 2> /dev/null | string match -er .
  or __fish_complete_path "$current"
end
complete -c tessera -f -a '(__tessera_complete)'`,
} as const;

/** Returns the completions of the last word. */
export function complete(commands: readonly Command[], words: readonly string[]): string[] {
  const current = words.at(-1)!;
  const all = candidates(commands, words.slice(0, -1), current.startsWith('-'));
  return [...new Set(all)].filter((word) => word.startsWith(current));
}

function candidates(commands: readonly Command[], before: readonly string[], isOption: boolean): readonly string[] {
  const serverOptions = isOption ? Object.keys(directives).map((name) => `--${name}`) : [];
  const found = findCommand(commands, before);
  if (found === undefined) {
    const names = commands
      .map(({ name }) => name.split(' '))
      .filter((name) => before.every((word, at) => word === name[at]));
    if (!isOption) return names.map((name) => name[before.length]!);
    if (before.length === 0) return ['--help', '--version', ...serverOptions];
    return names.length === 0 ? serverOptions : ['--help'];
  }
  const { command, words } = found;
  if (words.includes('--')) return '--' in command.arguments ? serverOptions : [];
  const options = listArguments(command.arguments, 'option');
  const previous = options.find(({ name, short }) => [`--${name}`, short && `-${short}`].includes(before.at(-1)));
  if (previous?.value !== undefined) return previous.choices ?? [];
  if (isOption) return [...options.map(({ name }) => `--${name}`), '--help'];
  return listArguments(command.arguments, 'operand')[words.length]?.choices ?? [];
}
