/**
 * The value types of RDB files, with the numbers of Redis (its rdb.h). Valkey has given the numbers from 22 on to types of its
 * own; those that we read are listed with `valkeyTypes` added.
 *
 * A file or payload is either Redis's or Valkey's, as its version says. Where this server has to write a type into a file of the
 * other of the two, it adds `foreignTypes` to the number, so that nobody takes the value for something else.
 */
export const valkeyTypes = 0x100;
const foreignTypes = 0x80;
/** Files and payloads of this version or a later one are Valkey's. */
export const valkeyVersionMin = 80;
/**
 * The newest versions of Redis and Valkey that are known whole. They have the types that are kept here (kept-codec.ts).
 */
export const versionOfRedis = 17;
export const versionOfValkey = 81;
/** How a file begins that Valkey has compressed as a whole (compressed-dump.ts). */
export const valkeyEnvelope = 'VCS';

export const RdbType = {
  string: 0,
  list: 1,
  set: 2,
  zset: 3,
  hash: 4,
  zset2: 5,
  module: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  zsetZiplist: 12,
  hashZiplist: 13,
  listQuicklist: 14,
  streamListpacks: 15,
  hashListpack: 16,
  zsetListpack: 17,
  listQuicklist2: 18,
  streamListpacks2: 19,
  setListpack: 20,
  streamListpacks3: 21,
  /** As release candidates of Redis 7.4 wrote them. */
  earlyHashMetadata: 22,
  earlyHashListpackEx: 23,
  hashMetadata: 24,
  hashListpackEx: 25,
  streamListpacks4: 26,
  streamListpacks5: 27,
  array: 28,
  hashTemplateListpack: 29,
  hashTemplateStrings: 31,
  /** A string of bits in the form of a Roaring bitmap. */
  bitmap: 33,
  setListpackEx: 34,
  setMetadata: 35,
  gcra: 36,
  valkeyHash: valkeyTypes + 22,
  valkeyPathHash: valkeyTypes + 23,
} as const;

/** Returns the type for its number in a file or payload. */
export function rdbTypeOf(byte: number, isValkeys: boolean): number {
  const type = byte % foreignTypes;
  return type > RdbType.streamListpacks3 && isValkeys !== byte >= foreignTypes ? type + valkeyTypes : type;
}

/** Returns the number that a type has in a file or payload. */
export function typeByte(rdbType: number, isValkeys: boolean): number {
  return (rdbType % valkeyTypes) + (isValkeys === rdbType >= valkeyTypes ? 0 : foreignTypes);
}

/** Returns the version of a payload that holds a value of this type by its own number. `version` is that of the file it comes from. */
export function payloadVersion(rdbType: number, version: number): number {
  if (rdbType <= RdbType.streamListpacks3) return version;
  if (rdbType >= valkeyTypes) return Math.max(version, versionOfValkey);
  return version >= valkeyVersionMin ? versionOfRedis : version;
}
