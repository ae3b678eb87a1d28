/** Runs the thread that compresses, encrypts, uploads and downloads the objects of an archive. */
import { openVault } from '../src/archive/open-vault.ts';
import type { ArchiveAccess, Vault } from '../src/archive/vault.ts';
import { nameThread } from '../src/base/thread-name.ts';

export interface VaultCall {
  readonly access: ArchiveAccess;
  readonly method: keyof Vault;
  readonly words: readonly unknown[];
}

nameThread('archive');

let vault: Vault | undefined;

export default async function run({ access, method, words }: VaultCall): Promise<unknown> {
  vault ??= openVault(access, process.env);
  return await (vault[method] as (...all: readonly unknown[]) => Promise<unknown>)(...words);
}
