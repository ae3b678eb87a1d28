/**
 * Gives access to those of Node's modules that a thread rarely needs at its start, and loads each with the first call. crypto takes
 * 10 ms, tls 60 ms, the others a few each. An import would also touch everything that they export.
 */
type Crypto = typeof import('node:crypto');
type FileSystem = typeof import('node:fs/promises');
type Sqlite = typeof import('node:sqlite');
type Tls = typeof import('node:tls');
type V8 = typeof import('node:v8');
type Vm = typeof import('node:vm');

let loadedCrypto: Crypto | undefined;
let loadedFileSystem: FileSystem | undefined;
let loadedSqlite: Sqlite | undefined;
let loadedTls: Tls | undefined;
let loadedV8: V8 | undefined;
let loadedVm: Vm | undefined;

export function crypto(): Crypto {
  return (loadedCrypto ??= process.getBuiltinModule('node:crypto'));
}

/** What returns promises; the rest of `node:fs` is there from the start. */
export function fileSystem(): FileSystem {
  return (loadedFileSystem ??= process.getBuiltinModule('node:fs/promises'));
}

export function sqlite(): Sqlite {
  return (loadedSqlite ??= process.getBuiltinModule('node:sqlite'));
}

export function tls(): Tls {
  return (loadedTls ??= process.getBuiltinModule('node:tls'));
}

export function v8(): V8 {
  return (loadedV8 ??= process.getBuiltinModule('node:v8'));
}

export function vm(): Vm {
  return (loadedVm ??= process.getBuiltinModule('node:vm'));
}
