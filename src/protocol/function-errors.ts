/** Error replies of FUNCTION and FCALL, exactly in Redis's words (see errors.ts). */
import { cString } from './errors.ts';

// The text of a library

export const noMetadata = 'ERR Missing library metadata';
export const invalidMetadata = 'ERR Invalid library metadata';
export const nameMissing = 'ERR Library name was not given';
export const nameGivenTwice = 'ERR Invalid metadata value, name argument was given multiple times';
export const badName = 'ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long';
export const noFunctions = 'ERR No functions registered';
export const loadTimeout = 'ERR FUNCTION LOAD timeout';

export function unknownMetadata(word: string): string {
  return `ERR Invalid metadata value given: ${word}`;
}

export function unknownEngine(name: string): string {
  return `ERR Engine '${name}' not found`;
}

export function notCompiled(reason: string): string {
  return `ERR Error compiling function: ${reason}`;
}

export function notRegistered(reason: string): string {
  return `ERR Error registering functions: ${reason}`;
}

// redis.register_function

export const wrongArgumentCount = 'ERR wrong number of arguments to redis.register_function';
export const tableExpected =
  'ERR calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).';
export const nameNotText = 'ERR first argument to redis.register_function must be a string';
export const callbackNotFunction = 'ERR second argument to redis.register_function must be a function';
export const optionNameNotText = 'ERR named argument key given to redis.register_function is not a string';
export const unknownOption = 'ERR unknown argument given to redis.register_function';
export const nameOptionNotText = 'ERR function_name argument given to redis.register_function must be a string';
export const descriptionNotText = 'ERR description argument given to redis.register_function must be a string';
export const callbackOptionNotFunction = 'ERR callback argument given to redis.register_function must be a function';
export const flagsNotTable = 'ERR flags argument to redis.register_function must be a table representing function flags';
export const unknownFlag = 'ERR unknown flag given';
export const nameNotGiven = 'ERR redis.register_function must get a function name argument';
export const callbackNotGiven = 'ERR redis.register_function must get a callback argument';
export const functionTwice = 'ERR Function already exists in the library';

// FUNCTION and FCALL

export const libraryNotFound = 'ERR Library not found';
export const functionNotFound = 'ERR Function not found';
export const badKeyCount = 'ERR Bad number of keys provided';
export const flushMode = 'ERR FUNCTION FLUSH only supports SYNC|ASYNC option';
export const patternMissing = 'ERR library name argument was not given';
export const restorePolicy = 'ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.';
export const badPayload = 'ERR DUMP payload version or checksum are wrong';
export const notLibraries = 'ERR given type is not a function';
export const payloadNotLoaded = 'ERR failed loading the given functions payload';
export const librariesFull = 'ERR The memory for functions is full. Use FUNCTION DELETE to remove libraries that are not needed.';
export const libraryReplaced = 'TRYAGAIN The library was replaced while the call was waiting. The function has not been executed.';

export function libraryExists(name: string): string {
  return `ERR Library '${name}' already exists`;
}

/** Used for a library in a payload that is being restored. */
export function joinedLibraryExists(name: string): string {
  return `ERR Library ${name} already exists`;
}

export function functionExists(name: string): string {
  return `ERR Function ${name} already exists`;
}

export function unknownLoadOption(word: string): string {
  return `ERR Unknown option given: ${word}`;
}

export function unknownListArgument(word: string): string {
  return `ERR Unknown argument ${cString(word, Infinity)}`;
}
