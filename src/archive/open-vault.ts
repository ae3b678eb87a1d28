/** Opens an archive in this thread. */
import { parseArchiveUrl } from '../config/archive-url.ts';
import type { Environment } from './credentials.ts';
import { FileStore } from './file-store.ts';
import { S3Store } from './s3-store.ts';
import { seal, unseal } from './seal.ts';
import { missingObject, type Store } from './store.ts';
import type { ArchiveAccess, Vault } from './vault.ts';

export function openVault({ url, secret, ...way }: ArchiveAccess, environment: Environment): Vault {
  const location = parseArchiveUrl(url)!;
  return vaultOn(location.kind === 'file' ? new FileStore(location.directory) : new S3Store({ ...location, ...way, environment }), secret);
}

export function vaultOn(store: Store, secret: Uint8Array | undefined): Vault {
  return {
    async put(name, header, body = new Uint8Array()) {
      const bytes = seal(name, { header, body }, secret);
      await store.put(name, bytes);
      return bytes.length;
    },
    putIfNew: async (name, header) => await store.putIfNew?.(name, seal(name, { header, body: new Uint8Array() }, secret)) ?? true,
    async get<Header>(name: string) {
      const bytes = await store.get(name);
      if (bytes === undefined) throw missingObject(name);
      return unseal<Header>(name, bytes, secret);
    },
    list: (range) => store.list(range),
    remove: (name) => store.remove(name),
  };
}
