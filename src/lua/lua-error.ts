/**
 * Errors of scripts, and where in the script they came about. A compiled chunk has each Lua line on the same line of
 * JavaScript and its name in the place of a file's, so a stack trace tells both.
 */
import type { LuaValue } from './value.ts';

/** What `error` throws, and every mistake of a script. */
export class LuaError {
  readonly value: LuaValue;
  /** The line in hand when the error was thrown, such as `user_script:3`. */
  readonly place: string;

  constructor(value: LuaValue, place: string) {
    this.value = value;
    this.place = place;
  }
}

/** Ends a script from outside; no pcall catches it. */
export class Interruption {
  readonly text: string;
  readonly place = placeAt(1);

  constructor(text: string) {
    this.text = text;
  }
}

const scheme = 'lua:';
const chunkFrame = /\(?lua:([\w%]*):(\d+):\d+\)?$/;
/** Matches frames of ours that are no function of a library: what they call is called by the script's line itself. */
const operatorFrame = /^\s*at (?:new |async )?(?:\w+\.)*(?:indexMeta|index|item|field|method|setIndex|negate|concat|equals|less|lessOrEqual|greater|greaterOrEqual|compareMeta|calculate|callable|first|take|advance|next|invoke|call|<computed>)\b/;
/** Matches the frame of a protected call. A library's function that it calls has no line of the script as its caller. */
const protectedFrame = /^\s*at (?:\w+\.)*attempt\b/;
const nearFrames = 12;
const farFrames = 20_000;
const nameCharactersMax = 60;

/** Returns the file name that a chunk is compiled under. */
export function fileNameOf(chunkName: string): string {
  return scheme + chunkName.slice(0, nameCharactersMax).replaceAll(/\W/g, (character) => `%${character.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

/** Returns where the function stands that `level` functions up has called: `user_script:3`, or '' if that is no line of a script. */
export function placeAt(level: number): string {
  return placeWithin(level, nearFrames) ?? placeWithin(level, farFrames) ?? '';
}

/** Returns what `placeAt` does, or undefined if the first `frames` of the stack do not tell. */
function placeWithin(level: number, frames: number): string | undefined {
  const holder = { stack: '' };
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = frames;
  Error.captureStackTrace(holder, placeAt);
  Error.stackTraceLimit = before;
  let left = level;
  // A library's function between two of the script is a level of its own.
  let isInLibrary = true;
  for (const line of holder.stack.split('\n')) {
    const place = placeOf(line);
    if (place === undefined && left === level && protectedFrame.test(line)) return '';
    if (place === undefined && (isInLibrary || operatorFrame.test(line))) continue;
    isInLibrary = place === undefined;
    if (--left === 0) return place ?? '';
  }
  return undefined;
}

/** Returns the place that a line of a stack trace names, or undefined if it is none of a script. */
function placeOf(line: string): string | undefined {
  const match = chunkFrame.exec(line);
  if (match === null) return undefined;
  return `${match[1]!.replaceAll(/%(..)/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))}:${match[2]}`;
}

/** Makes an error with its place before the text. */
export function fault(text: string): LuaError {
  const place = placeAt(1);
  return new LuaError(place === '' ? text : `${place}: ${text}`, place);
}

/** Returns what a script may catch of `thrown`; undefined for an interruption, or a defect of ours. */
export function asLuaError(thrown: unknown): LuaError | undefined {
  if (thrown instanceof LuaError) return thrown;
  if (!(thrown instanceof RangeError)) return undefined;
  const place = (thrown.stack ?? '').split('\n').map(placeOf).find((each) => each !== undefined) ?? '';
  if (!thrown.message.includes('call stack')) return new LuaError('not enough memory', place);
  return new LuaError(place === '' ? 'stack overflow' : `${place}: stack overflow`, place);
}
