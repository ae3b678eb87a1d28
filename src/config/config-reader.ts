/**
 * Reads configuration sources into values. The syntax is that of Redis: a directive in each line, `#` comments, quoting, and
 * `include` with wildcards; later lines replace earlier ones. An unknown directive or a bad value throws ConfigFileError with the
 * source, the line, the directive and the reason. A directive that has no effect here leaves a note.
 */
import { globSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { textLines } from '../base/text-file.ts';
import { CommandRenames } from './command-renames.ts';
import { ConfigFileError } from './config-error.ts';
import type { Place } from './config-error.ts';
import { checkModule, readForeign } from './foreign-directives.ts';
import { OptionError } from './option.ts';
import { findOption } from './options.ts';
import type { ConfigValues, OptionName } from './options.ts';
import { readSourceFile } from './source-file.ts';
import { systemReason } from './system-reason.ts';
import { addUserLine } from './user-lines.ts';
import type { UserLine } from './user-lines.ts';
import { tesseraVersion } from './version.ts';
import { plainLine, splitWords } from '../base/words.ts';

/** How deep includes may be nested, so that a file that includes itself comes to an end. */
const includeDepthMax = 16;

/** Everything that has been read so far. */
export class ReadState {
  readonly values: Record<string, unknown>;
  /** The place of the last line of each directive. */
  readonly places = new Map<string, Place>();
  /** The reasons why directives that were given have no effect, by the names of the directives. */
  readonly ignored = new Map<string, string>();
  /** The files that `include` has read. */
  readonly included = new Set<string>();
  readonly renames = new CommandRenames();
  readonly userLines: UserLine[] = [];
  /** The directory from which relative paths start. */
  directory: string;

  constructor(values: ConfigValues, directory: string) {
    this.values = { ...values, dir: directory };
    this.directory = directory;
  }
}

/** Reads a file that must exist; `path` is relative to the state's directory. */
export function readConfigFile(path: string, state: ReadState, depth = 0): void {
  const absolutePath = resolve(state.directory, path);
  if (depth > 0) state.included.add(absolutePath);
  let content: Buffer;
  try {
    content = readSourceFile(absolutePath);
  } catch (error) {
    throw new ConfigFileError(`Fatal error, can't open config file '${absolutePath}': ${systemReason(error)}`, { cause: error });
  }
  readConfigText(absolutePath, content, state, depth);
}

export function readConfigText(source: string, content: string | Uint8Array, state: ReadState, depth = 0): void {
  for (const [index, line] of textLines(typeof content === 'string' ? Buffer.from(content) : content).entries()) {
    const place = { source, lineNumber: index + 1, line: line.replaceAll(/^[ \t]+|[ \t]+$/g, '') };
    try {
      readLineAsMeant(place, state, depth);
    } catch (error) {
      if (error instanceof OptionError) throw fatal(error.message, place);
      throw error;
    }
  }
}

/** Returns the error with the block of text that redis-server prints, with our name and the source. */
export function fatal(reason: string, place?: Place): ConfigFileError {
  const where = place === undefined
    ? ''
    : `Reading the configuration file, at line ${place.lineNumber} (${place.source})\n>>> '${place.line}'\n`;
  return new ConfigFileError(`\n*** FATAL CONFIG FILE ERROR (Tessera ${tesseraVersion}) ***\n${where}${reason}`);
}

/**
 * Reads a line. Web pages and word processors leave other blanks and quotes than those that count here. If the line makes sense
 * with them, they are part of its value. If not, they are read as the plain characters that they look like.
 */
function readLineAsMeant(place: Place, state: ReadState, depth: number): void {
  try {
    readLine(place, state, depth);
  } catch (error) {
    const line = plainLine(place.line);
    if (!(error instanceof OptionError) || line === place.line) throw error;
    try {
      readLine({ ...place, line }, state, depth);
    } catch (second) {
      throw second instanceof OptionError ? error : second;
    }
  }
}

function readLine(place: Place, state: ReadState, depth: number): void {
  if (place.line === '' || place.line.startsWith('#')) return;
  if (place.line.includes('\0')) throw new OptionError('this is no text in UTF-8 or UTF-16');
  const words = splitWords(place.line);
  if (words === undefined) throw new OptionError('Unbalanced quotes in configuration line');
  const [first, ...args] = words;
  if (first === undefined) return;
  const name = first.toLowerCase();
  const found = findOption(name);
  if (found !== undefined) {
    let reason: string | undefined;
    try {
      setOption(found.name, args, state);
      reason = found.option.ignoredReason(state.values[found.name]);
    } catch (error) {
      const mayLeaveOut = found.option.onlyTunes && args.length === 1 && plainLine(place.line) === place.line;
      if (!(error instanceof OptionError && mayLeaveOut)) throw error;
      reason = error.message;
    }
    if (reason === undefined) state.ignored.delete(found.name);
    else state.ignored.set(found.name, reason);
  } else if (name === 'include' && args.length === 1) {
    include(args[0]!, state, depth);
  } else if (name === 'loadmodule' && args.length > 0) {
    checkModule(args[0]!, args.slice(1));
  } else if (name === 'rename-command' && args.length === 2) {
    state.renames.rename(args[0]!, args[1]!);
  } else if ((name === 'user' || name === 'role') && args.length > 0) {
    addUserLine(state.userLines, name, args, place);
  } else {
    state.ignored.set(name, readForeign(name, args));
  }
  state.places.set(found?.name ?? name, place);
}

function setOption(name: OptionName, args: readonly string[], state: ReadState): void {
  const { option } = findOption(name)!;
  // An option that takes several words may be given as one quoted word, as in Redis.
  const words = option.variadic && args.length === 1 && args[0] !== '' ? splitWords(args[0]!) : args;
  if (words === undefined) throw new OptionError('Unbalanced quotes in configuration line');
  state.values[name] = option.parse(words, {
    current: state.values[name],
    isFirst: !state.places.has(name),
    directory: state.directory,
  });
  if (name === 'dir') state.directory = (state.values as unknown as ConfigValues).dir;
}

function include(pattern: string, state: ReadState, depth: number): void {
  if (depth >= includeDepthMax) throw new OptionError(`includes are nested more than ${includeDepthMax} deep`);
  if (!/[*?[]/.test(pattern)) {
    readConfigFile(pattern, state, depth + 1);
    return;
  }
  const isShown = (path: string): boolean => !basename(path).startsWith('.') || basename(pattern).startsWith('.');
  for (const path of globSync(pattern, { cwd: state.directory }).filter(isShown).toSorted()) {
    readConfigFile(path, state, depth + 1);
  }
}
