/**
 * The bytes of one object: a header in JSON and a body, compressed, and either checksummed or encrypted.
 *
 *   TESSARC 1 | 0 | SHA-256 of the content (32)                  | content
 *   TESSARC 1 | 1 | key id (8) | salt (16) | GCM tag (16)        | content under AES-256-GCM
 *   content:  length of the next field (4, little-endian) | zstd of the header | zstd of the body
 *
 * The header has the object's name, so one object cannot stand in for another. Each object has its own key and nonce, which HKDF-SHA256 derives
 * from the secret and the salt.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { crypto } from '../base/lazy-modules.ts';
import { ArchiveError } from './store.ts';

export interface Opened<Header> {
  readonly header: Header;
  readonly body: Uint8Array;
}

const magic = 'TESSARC';
const version = 1;
const [plain, encrypted] = [0, 1];
const leadBytes = magic.length + 2;
const [digestBytes, keyIdBytes, saltBytes, tagBytes] = [32, 8, 16, 16];
const openedBytesMax = 64 * 2 ** 20;
const chunkSize = 256 * 1024;

export function seal(name: string, { header, body }: Opened<object>, secret: Uint8Array | undefined): Buffer {
  const packedHeader = compress(Buffer.from(JSON.stringify({ ...header, name })));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(packedHeader.length);
  const content = Buffer.concat([length, packedHeader, compress(body)]);
  const lead = Buffer.from([...Buffer.from(magic), version, secret === undefined ? plain : encrypted]);
  if (secret === undefined) return Buffer.concat([lead, digestOf(content), content]);
  const salt = crypto().randomBytes(saltBytes);
  const cipher = crypto().createCipheriv('aes-256-gcm', ...keyAndNonce(secret, salt));
  const hidden = [cipher.update(content), cipher.final()];
  return Buffer.concat([lead, keyIdOf(secret), salt, cipher.getAuthTag(), ...hidden]);
}

/** Throws ArchiveError, which names the object. */
export function unseal<Header>(name: string, bytes: Buffer, secret: Uint8Array | undefined): Opened<Header> {
  const fail = (problem: string): never => { throw new ArchiveError(`the object ${name} ${problem}`); };
  if (bytes.length < leadBytes + keyIdBytes + saltBytes + tagBytes || bytes.toString('latin1', 0, magic.length) !== magic) fail('is damaged or cut');
  const [foundVersion, kind] = bytes.subarray(magic.length, leadBytes);
  if (foundVersion !== version || kind! > encrypted) fail('is damaged, or of a format that needs a newer release');
  if (kind === encrypted && secret === undefined) fail('is encrypted, and no key file is given');
  if (kind === plain && secret !== undefined) fail('is not encrypted, though a key file is given');
  const rest = bytes.subarray(leadBytes);
  if (secret !== undefined && !keyIdOf(secret).equals(rest.subarray(0, keyIdBytes))) fail('was encrypted with another key');
  const content = (secret === undefined ? checked(rest) : decrypted(rest.subarray(keyIdBytes), secret)) ?? fail('is damaged or cut');
  const bodyAt = 4 + content.readUInt32LE(0);
  const header = JSON.parse(decompress(content.subarray(4, bodyAt)).toString()) as Header & { readonly name: string };
  if (header.name !== name) fail(`has the content of ${header.name}`);
  return { header, body: decompress(content.subarray(bodyAt)) };
}

function checked(bytes: Buffer): Buffer | undefined {
  const content = bytes.subarray(digestBytes);
  return digestOf(content).equals(bytes.subarray(0, digestBytes)) ? content : undefined;
}

function decrypted(bytes: Buffer, secret: Uint8Array): Buffer | undefined {
  const decipher = crypto().createDecipheriv('aes-256-gcm', ...keyAndNonce(secret, bytes.subarray(0, saltBytes)));
  decipher.setAuthTag(bytes.subarray(saltBytes, saltBytes + tagBytes));
  const content = decipher.update(bytes.subarray(saltBytes + tagBytes));
  try {
    decipher.final();
    return content;
  } catch {
    return undefined;
  }
}

function compress(bytes: Uint8Array): Buffer {
  return zstdCompressSync(bytes, { chunkSize, params: { [constants.ZSTD_c_compressionLevel]: 1 } });
}

function decompress(bytes: Uint8Array): Buffer {
  return zstdDecompressSync(bytes, { chunkSize, maxOutputLength: openedBytesMax });
}

function digestOf(bytes: Uint8Array): Buffer {
  return crypto().hash('sha256', bytes, 'buffer');
}

function keyAndNonce(secret: Uint8Array, salt: Uint8Array): [Buffer, Buffer] {
  const bytes = Buffer.from(crypto().hkdfSync('sha256', secret, salt, 'tessera archive object', 32 + 12));
  return [bytes.subarray(0, 32), bytes.subarray(32)];
}

function keyIdOf(secret: Uint8Array): Buffer {
  return Buffer.from(crypto().hkdfSync('sha256', secret, '', 'tessera archive key id', keyIdBytes));
}
