/**
 * Loads a family's code (family-code.ts) on first use. In the bundle each `code.ts` is a file of its own, and this file is as far
 * from it as it is here.
 */
import { createRequire } from 'node:module';
import type { Family } from './family.ts';

const loaded = new Map<string, unknown>();

/** Returns what the family's `code.ts` exports as `code`. The caller names the part that it knows. */
export function loadCode<Part>({ name }: Family): Part {
  if (!loaded.has(name)) loaded.set(name, requireCode(name));
  return (loaded.get(name) as { readonly code: Part }).code;
}

function requireCode(name: string): unknown {
  return createRequire(import.meta.url)(`../families/${name}/code.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`);
}
