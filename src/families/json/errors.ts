/** The error replies of JSON commands. Most have Redis's words, also where those lack `ERR`. */

/** A client's mistake. Its message is the error reply, and nothing has changed when it is thrown. */
export class JsonError extends Error {
  override readonly name = 'JsonError';
}

export const wrongKeyType = 'Existing key has wrong Redis type';
export const noKey = "ERR could not perform this operation on a key that doesn't exist";
export const notAtRoot = 'ERR new objects must be created at the root';
export const noPath = 'ERR Path does not exist';
export const noArray = `${noPath} or not an array`;
export const noObject = `${noPath} or not an object`;
export const noString = `${noPath} or not a string`;
export const noBoolean = `${noPath} or not a bool`;
export const noNumber = `${noPath} or does not contains a number`;
export const notStatic = 'Err wrong static path';
export const indexOutOfRange = 'ERR array index out of range';
export const indexOutOfBounds = 'ERR index out of bounds';
export const notInteger = "Couldn't parse as integer";
export const notUtf8 = "Couldn't parse as UTF-8 string";
export const badNumber = 'ERR bad input number';
export const overflow = 'ERR numeric overflow';
export const notFinite = 'ERR result is not a number';
export const tooDeep = 'ERR recursion limit exceeded';
export const badFloatType = 'ERR invalid FPHA type';
export const formatNeedsResp3 = 'ERR FORMAT argument is not supported on RESP2';
export const badFormat = 'ERR wrong reply format';
export const unknownDebug = 'ERR unknown subcommand - try `JSON.DEBUG HELP`';
export const pathTooLong = 'ERR path is too long';
export const pathTooDeep = 'ERR path is nested too deeply';
export const pathTooCostly = 'ERR path visits too many values';
export const patternTooLarge = 'ERR regular expression is too large';
export const replyTooLarge = 'ERR reply is too large';

export function wrongValueType(expected: string): string {
  return `WRONGTYPE wrong type of path value - expected ${expected}`;
}

export function badPath(position: number, expected: readonly string[]): string {
  return `Error occurred at position ${position}, Error at position ${position}: expected one of the following: ${expected.join(', ')}`;
}
