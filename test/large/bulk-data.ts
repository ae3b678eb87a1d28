/** Gigabytes of strings that do not compress, and are cheap to write and to check. */
import { strictEqual } from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { crc32 } from 'node:zlib';
import type { Server } from '../support/server.ts';

const valueBytes = 32_000;
const batchCount = 256;
/** Each value is a window of these bytes. The number of windows is a prime. */
const windowCount = 1_048_573;
const noise = createHash('shake128', { outputLength: windowCount + valueBytes }).digest();
const ok = '+OK\r\n';

export class BulkData {
  readonly keyCount: number;
  readonly #prefix: string;
  #digest: number | undefined;

  constructor(prefix: string, bytes: number) {
    this.#prefix = prefix;
    this.keyCount = Math.ceil(bytes / valueBytes);
  }

  async fill(server: Server): Promise<void> {
    const digest = await this.#digestOfReplies(server, (key, i) => [
      `*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${valueBytes}\r\n`,
      valueOf(i),
      '\r\n',
    ]);
    strictEqual(
      digest,
      this.#expectedDigest(() => [ok]),
      'a write has been refused',
    );
  }

  /** Reads every value, and compares the CRC-32 of all replies. */
  async check(server: Server): Promise<void> {
    const digest = await this.#digestOfReplies(server, (key) => [`*2\r\n$3\r\nGET\r\n$${key.length}\r\n${key}\r\n`]);
    this.#digest ??= this.#expectedDigest((i) => [`$${valueBytes}\r\n`, valueOf(i), '\r\n']);
    strictEqual(digest, this.#digest, `the digest of ${this.#prefix}* differs`);
  }

  #expectedDigest(replyOf: (i: number) => (string | Buffer)[]): number {
    const parts = this.#batches().flatMap((batch) => [...batch.flatMap(replyOf), ok]);
    return parts.reduce((digest, part) => crc32(part, digest), 0);
  }

  /** Sends a request for each key. Each batch has a connection that ends with QUIT, so no reply has to be parsed. */
  async #digestOfReplies(
    { address }: Server,
    requestOf: (key: string, i: number) => (string | Buffer)[],
  ): Promise<number> {
    let digest = 0;
    const buffer = Buffer.allocUnsafe(2 ** 20);
    const callback = (byteCount: number): boolean => {
      digest = crc32(buffer.subarray(0, byteCount), digest);
      return true;
    };
    for (const batch of this.#batches()) {
      const socket = connect({ host: address.host, port: address.port, onread: { buffer, callback } });
      socket.cork();
      for (const i of batch) for (const part of requestOf(`${this.#prefix}${i}`, i)) socket.write(part);
      socket.write('QUIT\r\n');
      socket.uncork();
      await once(socket, 'close');
    }
    return digest;
  }

  *#batches(): Generator<number[]> {
    for (let first = 0; first < this.keyCount; first += batchCount) {
      yield Array.from({ length: Math.min(batchCount, this.keyCount - first) }, (_, i) => first + i);
    }
  }
}

function valueOf(i: number): Buffer {
  const at = (i * 7919) % windowCount;
  return noise.subarray(at, at + valueBytes);
}
