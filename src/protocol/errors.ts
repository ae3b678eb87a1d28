/**
 * The texts of all error replies, exactly in Redis's words, without the leading '-' and CR LF.
 *
 * Clients and test suites compare these texts, so they are only written here and in the other files with errors in this folder.
 * Constants are complete replies; functions insert names. Text of a request is passed as latin1, one character for each byte, and
 * may contain anything, since the ReplyWriter makes it safe. Where Redis prints such text as a C string, it ends at a NUL and
 * after 128 bytes, and so does ours.
 */
const PREVIEW_BYTES = 128;

// Any command

export const syntax = 'ERR syntax error';
export const wrongType = 'WRONGTYPE Operation against a key holding the wrong kind of value';
export const noSuchKey = 'ERR no such key';
export const sameObject = 'ERR source and destination objects are the same';
export const indexOutOfRange = 'ERR index out of range';
export const busyKey = 'BUSYKEY Target key name already exists.';
export const resp2NotSupported = 'ERR RESP2 is not supported by this command';

/** `name` is in lower case. A subcommand has the name of its container too: 'client|list'. */
export function wrongArity(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`;
}

export function standbyWithoutData(reason: string): string {
  return `ERR This standby has not loaded the archive (${reason}). To lead without it, start the server without archive-standby`;
}

/** `args` has the words after the name, as far as Redis quotes them. */
export function unknownCommand(name: string, args: readonly string[]): string {
  let preview = '';
  for (const arg of args) {
    if (preview.length >= PREVIEW_BYTES) break;
    preview += `'${cString(arg, PREVIEW_BYTES - preview.length)}' `;
  }
  return `ERR unknown command '${cString(name)}'${preview === '' ? '' : `, with args beginning with: ${preview}`}`;
}

export function unknownSubcommand(name: string, container: string): string {
  return `ERR unknown subcommand '${cString(name)}'. Try ${container.toUpperCase()} HELP.`;
}

/** Used by containers that check their subcommands themselves, such as DEBUG. */
export function subcommandSyntax(name: string, container: string): string {
  return `ERR unknown subcommand or wrong number of arguments for '${cString(name)}'. Try ${container.toUpperCase()} HELP.`;
}

// Positions

export const unsupportedUnit = 'ERR unsupported unit provided. please use M, KM, FT, MI';
export const radiusNotNumeric = 'ERR need numeric radius';
export const radiusNegative = 'ERR radius cannot be negative';
export const widthNotNumeric = 'ERR need numeric width';
export const heightNotNumeric = 'ERR need numeric height';
export const boxNegative = 'ERR height or width cannot be negative';
export const verticesNotInteger = 'ERR invalid number of vertices';
export const tooFewVertices = 'ERR GEOSEARCH BYPOLYGON must have at least 3 vertices';
export const memberNotDecoded = 'ERR could not decode requested zset member';
export const geoCountNotPositive = 'ERR COUNT must be > 0';
export const anyNeedsCount = 'ERR the ANY argument requires COUNT argument';

/** The numbers have six decimals. */
export function invalidPosition(longitude: string, latitude: string): string {
  return `ERR invalid longitude,latitude pair ${longitude},${latitude}`;
}

/** `what` is 'GEOSEARCHSTORE' or 'STORE option in GEORADIUS'. */
export function storesNoDetails(what: string): string {
  return `ERR ${what} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`;
}

/** `name` is written as the client wrote it. */
export function oneCenterNeeded(name: string): string {
  return `ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`;
}

export function oneShapeNeeded(name: string): string {
  return `ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`;
}

// Sorting

export const sortNotDouble = "ERR One or more scores can't be converted into double";

/** `option` is BY or GET. */
export function sortPatternInCluster(option: string): string {
  return `ERR ${option} option of SORT denied in cluster mode when keys formed by the pattern may be in different slots.`;
}

// Numbers

export const notInteger = 'ERR value is not an integer or out of range';
export const notFloat = 'ERR value is not a valid float';
export const outOfRange = 'ERR value is out of range';
export const notPositive = 'ERR value is out of range, must be positive';
export const overflow = 'ERR increment or decrement would overflow';
export const decrementOverflow = 'ERR decrement would overflow';
export const nanOrInfinity = 'ERR increment would produce NaN or Infinity';
export const timeoutNegative = 'ERR timeout is negative';
export const timeoutNotFloat = 'ERR timeout is not a float or out of range';
export const timeoutNotInteger = 'ERR timeout is not an integer or out of range';
export const timeoutOutOfRange = 'ERR timeout is out of range';

/** `min` and `max` are the limits of the C type into which Redis reads the argument. */
export function outOfRangeBetween(min: number | bigint, max: number | bigint): string {
  return `ERR value is out of range, value must between ${min} and ${max}`;
}

/** Used for integer options with a name of their own, such as INCREX's 'UBOUND'. */
export function namedNotInteger(name: string): string {
  return `ERR ${name} is not an integer or out of range`;
}

export function namedNotFloat(name: string): string {
  return `ERR ${name} is not a valid float`;
}

// Hashes

export const hashValueNotInteger = 'ERR hash value is not an integer';
export const hashValueNotFloat = 'ERR hash value is not a float';
export const infiniteIncrement = 'ERR value is NaN or Infinity';
export const expireNegative = 'ERR invalid expire time, must be >= 0';
export const expireMissing = 'ERR missing expire time';
export const fieldsMissing = 'ERR Mandatory argument FIELDS is missing or not at the right position';
export const fieldsAbsent = 'ERR missing FIELDS argument';
export const fieldsTwice = 'ERR FIELDS keyword specified multiple times';
export const fieldsIncomplete = 'ERR FIELDS requires at least numfields and one field argument';
export const fieldCountNotPositive = 'ERR Number of fields must be a positive integer';
export const numFieldsNotPositive = 'ERR Parameter `numFields` should be greater than 0';
export const invalidFieldCount = 'ERR invalid number of fields';
export const fieldCountMismatch = 'ERR The `numfields` parameter must match the number of arguments';
export const wrongArityAtAll = 'ERR wrong number of arguments';
export const conditionsConflict = 'ERR Multiple condition flags specified';
export const fieldConditionConflict = 'ERR Only one of FXX or FNX arguments can be specified';
export const persistConflict = 'ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified';
export const noFieldset = 'ERR no such fieldset';
export const fieldTwiceInFieldset = 'ERR duplicate field name in fieldset';
export const fieldsetMismatch = 'ERR value count does not match fieldset field count';
export const fieldsetsTooLarge = 'ERR the fieldsets of this connection are too large';
export const keepTtlConflict = 'ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified';

export function unknownArgument(argument: string): string {
  return `ERR unknown argument: ${cString(argument, Infinity)}`;
}

// Strings

export const stringTooLong = 'ERR string exceeds maximum allowed size (proto-max-bulk-len)';
export const offsetOutOfRange = 'ERR offset is out of range';
export const lcsNotStrings = 'ERR The specified keys must contain string values';
export const lcsLengthAndIndexes = 'ERR If you want both the length and indexes, please just use IDX.';
export const lcsTooLarge = 'ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len';
export const lcsOutOfMemory = 'ERR Insufficient memory, failed allocating transient memory for LCS';
export const lcsStringTooLong = 'ERR String too long for LCS';
export const invalidKeyCount = 'ERR invalid numkeys value';
export const wrongPairCount = 'ERR wrong number of key-value pairs';
export const invalidDigest = 'ERR must be exactly 16 hexadecimal characters';
export const conditionNeedsString = 'ERR Key should be of string type if conditions are specified';
export const invalidCondition = 'ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE';
export const boundsCrossed = "ERR LBOUND can't be greater than UBOUND";
export const enxNeedsExpiry = 'ERR ENX flag requires an expiration';
export const valueInfinite = 'ERR value cannot be Infinity';
export const amountInfinite = 'ERR BYFLOAT increment cannot be Infinity';
export const appliedOverflow = 'ERR applied increment would overflow';
export const appliedInfinite = 'ERR applied increment would be Infinity';

// Lists

export const rankZero = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list";
export const matchCountNegative = "ERR COUNT can't be negative";
export const lengthMaxNegative = "ERR MAXLEN can't be negative";
// Sets

export const keyCountTooLarge = "ERR Number of keys can't be greater than number of args";

// Bits

export const bitOffset = 'ERR bit offset is not an integer or out of range';
export const bitValue = 'ERR bit is not an integer or out of range';
export const bitPosValue = 'ERR The bit argument must be 1 or 0.';
export const bitOpNotSources = 'ERR BITOP NOT must be called with a single source key.';

/** `operation` is in upper case. */
export function bitOpSources(operation: string): string {
  return `ERR BITOP ${operation} must be called with at least two source keys.`;
}

export const bitfieldType =
  'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.';
export const bitfieldOverflow = 'ERR Invalid OVERFLOW type specified';
export const bitfieldReadOnly = 'ERR BITFIELD_RO only supports the GET subcommand';
export const notHyperLogLog = 'WRONGTYPE Key is not a valid HyperLogLog string value.';
export const corruptHyperLogLog = 'INVALIDOBJ Corrupted HLL object detected';
export const hyperLogLogMissing = 'ERR The specified key does not exist';
export const hyperLogLogNotSparse = 'ERR HLL encoding is not sparse';

// Sorted sets

export const zaddNxXxConflict = 'ERR XX and NX options at the same time are not compatible';
export const zaddGtLtNxConflict = 'ERR GT, LT, and/or NX options at the same time are not compatible';
export const zaddSingleIncrement = 'ERR INCR option supports a single increment-element pair';
export const scoreNotNumber = 'ERR resulting score is not a number (NaN)';
export const scoreBoundNotFloat = 'ERR min or max is not a float';
export const memberBoundInvalid = 'ERR min or max not valid string range item';
export const limitByRank = 'ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX';
export const scoresByLex = 'ERR syntax error, WITHSCORES not supported in combination with BYLEX';
export const weightNotFloat = 'ERR weight value is not a float';
export const limitNegative = "ERR LIMIT can't be negative";
export const keyCountNotPositive = 'ERR numkeys should be greater than 0';
export const countNotPositive = 'ERR count should be greater than 0';

/** `command` is in lower case. */
export function inputKeyNeeded(command: string): string {
  return `ERR at least 1 input key is needed for '${command}' command`;
}

export function hyperLogLogTestFailed(what: string): string {
  return `TESTFAILED ${what}`;
}

export function unknownPfdebug(subcommand: string): string {
  return `ERR Unknown PFDEBUG subcommand '${cString(subcommand, Infinity)}'`;
}

// Keys and expiry

export const invalidCursor = 'ERR invalid cursor';
export const patternTooComplex = 'ERR pattern is too complex: it has more than 1024 stars in a row, or more than 1024 bytes with ? or [ between stars';
export const unknownTypeName = (name: string): string => `ERR unknown type name '${name}'`;
export const dbIndexOutOfRange = 'ERR DB index is out of range';
export const invalidFirstDb = 'ERR invalid first DB index';
export const invalidSecondDb = 'ERR invalid second DB index';
export const expireNxConflict = 'ERR NX and XX, GT or LT options at the same time are not compatible';
export const expireGtLtConflict = 'ERR GT and LT options at the same time are not compatible';
export const lfuNotSelected =
  'ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.';
export const lfuSelected =
  'ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.';
export const badDumpPayload = 'ERR DUMP payload version or checksum are wrong';
export const badDumpFormat = 'ERR Bad data format';
export const invalidRestoreTtl = 'ERR Invalid TTL value, must be >= 0';
export const invalidRestoreIdleTime = 'ERR Invalid IDLETIME value, must be >= 0';
export const invalidRestoreFrequency = 'ERR Invalid FREQ value, must be >= 0 and <= 255';

/** `command` is in lower case. */
export function invalidExpire(command: string): string {
  return `ERR invalid expire time in '${command}' command`;
}

export function unsupportedOption(option: string): string {
  return `ERR Unsupported option ${cString(option, Infinity)}`;
}

// Protocol: the connection is closed behind these

export const invalidArgumentCount = protocolError('invalid multibulk length');
export const invalidArgumentLength = protocolError('invalid bulk length');
export const strangerArgumentCount = protocolError('unauthenticated multibulk length');
export const strangerArgumentLength = protocolError('unauthenticated bulk length');
export const endlessArgumentCount = protocolError('too big mbulk count string');
export const endlessArgumentLength = protocolError('too big bulk count string');
export const endlessInline = protocolError('too big inline request');
export const unbalancedQuotes = protocolError('unbalanced quotes in request');

/** `byte` is the byte in place of an argument's '$'. */
export function argumentExpected(byte: number): string {
  return protocolError(`expected '$', got '${String.fromCharCode(byte)}'`);
}

function protocolError(reason: string): string {
  return `ERR Protocol error: ${reason}`;
}

// Connections

export const maxClients = 'ERR max number of clients reached';
export const maxNewConnections = 'ERR max number of new connections per second reached';
export const maxCommands = 'ERR max number of commands per second reached';
export const noProto = 'NOPROTO unsupported protocol version';
export const helloProtocolNotInteger = 'ERR Protocol version is not an integer or out of range';
export const clientNameInvalid = 'ERR Client names cannot contain spaces, newlines or special characters.';
export const noImportMode = 'ERR Server is not in import mode';
export const invalidClientId = 'ERR Invalid client ID';
export const noSuchClient = 'ERR No such client';
export const clientIdNotPositive = 'ERR client-id should be greater than 0';
export const unblocked = 'UNBLOCKED client unblocked via CLIENT UNBLOCK';
export const clientUnblockReason = 'ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR';
export const clientPauseMode = 'ERR CLIENT PAUSE mode must be WRITE or ALL';
export const clientCachingWithoutTracking =
  'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled';
export const protectedMode =
  'DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. ' +
  'In this mode connections are only accepted from the loopback interface. ' +
  'If you want to connect from external computers to Redis you may adopt one of the following solutions: ' +
  "1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface " +
  'by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. ' +
  'Use CONFIG REWRITE to make this change permanent. ' +
  "2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. " +
  "3) If you started the server manually just for testing, restart it with the '--protected-mode no' option. " +
  '4) Setup a an authentication password for the default user. ' +
  'NOTE: You only need to do one of the above things in order for the server to start accepting connections from the outside.';

export function helloOption(option: string): string {
  return `ERR Syntax error in HELLO option '${cString(option, Infinity)}'`;
}

export function unknownClientType(type: string): string {
  return `ERR Unknown client type '${cString(type, Infinity)}'`;
}

export function noSuchUser(name: string): string {
  return `ERR No such user '${cString(name, Infinity)}'`;
}

/** `name` is a filter of CLIENT LIST and KILL, such as 'maxage'. */
export function filterNotPositive(name: string): string {
  return `ERR ${name} should be greater than 0`;
}

export function filterDbOutOfRange(name: string, lastDb: number): string {
  return `ERR ${name} number should be between 0 and ${lastDb}`;
}

/** `what` is 'flags' or 'capa'. `filter` is 'provided', or the name of a filter that excludes. */
export function filterUnknownLetters(what: string, filter: string, letters: string): string {
  return `ERR Unknown ${what} found in the ${filter} filter: ${cString(letters, Infinity)}`;
}

/** `option` is the name of an attribute in CLIENT SETINFO. */
export function unrecognizedOption(option: string): string {
  return `ERR Unrecognized option '${cString(option, Infinity)}'`;
}

/** `attribute` is 'lib-name' or 'lib-ver', whose value CLIENT SETINFO refuses. */
export function clientInfoInvalid(attribute: string): string {
  return `ERR ${attribute} cannot contain spaces, newlines or special characters.`;
}

// Authentication and permissions

export const noAuth = 'NOAUTH Authentication required.';
export const helloNoAuth =
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time';
export const wrongPass = 'WRONGPASS invalid username-password pair or user is disabled.';
export const authNotConfigured =
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?';

// Transactions

export const nestedMulti = 'ERR MULTI calls can not be nested';
export const watchInTransaction = 'ERR WATCH inside MULTI is not allowed';
export const notInTransaction = 'ERR Command not allowed inside a transaction';
export const execWithoutMulti = 'ERR EXEC without MULTI';
export const discardWithoutMulti = 'ERR DISCARD without MULTI';
export const execAborted = 'EXECABORT Transaction discarded because of previous errors.';

/** Used when EXEC itself is refused. `error` is the reply that any other command would get. */
export function execRejected(error: string): string {
  return `EXECABORT Transaction discarded because of: ${error.replace(/^ERR /, '')}`;
}

// State of the server

export const oom = "OOM command not allowed when used memory > 'maxmemory'.";
export const unreadableValue = "ERR The value of this key cannot be read from cold-directory. The server's log tells more.";
export const loading = 'LOADING Redis is loading the dataset in memory';
export const shutdownFailed = 'ERR Errors trying to SHUTDOWN. Check logs.';
export const noShutdown = 'ERR No shutdown in progress.';

/** `reason` has the system's words, such as 'No space left on device'. */
export function misconfAof(reason: string): string {
  return `MISCONF Errors writing to the AOF file: ${reason}`;
}

// CONFIG, COMMAND, DEBUG, MEMORY, SLOWLOG

export const commandWithoutKeys = 'ERR The command has no key arguments';
export const commandInvalid = 'ERR Invalid command specified';
export const commandInvalidArity = 'ERR Invalid number of arguments specified for command';
export const commandInvalidArguments = 'ERR Invalid arguments specified for command';
export const commandLogType = 'ERR type should be one of the following: slow, large-request, large-reply';
export const slowlogCount = 'ERR count should be greater than or equal to -1';
export const debugDisabled = notAllowed('DEBUG', 'enable-debug-command');
export const modulesDisabled = notAllowed('MODULE', 'enable-module-command');
export const moduleNotLoaded = 'ERR Error loading the extension. Please check the server logs.';
export const noSuchModule = 'ERR Error unloading module: no such module with that name';
export const noLogToLoad = 'ERR There is no append only file to load: appendonly is off';
export const noSuchShard = 'ERR There is no shard with this index';
export const debugProtocolType =
  'ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false';

export function noLatencySamples(event: string): string {
  return `ERR No samples available for event '${cString(event, Infinity)}'`;
}

/** Used for a command that is only enabled by a directive of the configuration. Both names are spelled as in Redis. */
export function notAllowed(command: string, directive: string): string {
  return `ERR ${command} command not allowed. If the ${directive} option is set to "local", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.`;
}

/** `reason` is one of the texts for CONFIG SET below, or comes from the option itself. */
export function configFailed(name: string, reason: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`;
}

// The following are reasons for `configFailed`.

/** Returns the part of a text that C would print: up to its first NUL, and at most `maxBytes`. */
export function cString(text: string, maxBytes: number = PREVIEW_BYTES): string {
  const nul = text.indexOf('\0');
  const end = Math.min(maxBytes, nul < 0 ? text.length : nul);
  return end < text.length ? text.slice(0, end) : text;
}
