/**
 * Bitwise operations over several strings, which may lie in several arenas. Shorter strings count as padded with zeros.
 *
 * The result is computed in pieces that stay in the processor's cache. Each source's part is combined with the piece,
 * which is then copied to its place.
 */
import { storeBytes } from '../base/store-bytes.ts';
import type { Arena } from '../memory/arena.ts';
import { bitKernelsOf, pieceBytes } from './kernels/bit-kernels.ts';

export type BitOperation = 'and' | 'or' | 'xor' | 'not' | 'diff' | 'diff1' | 'andor' | 'one';

/** The strings of an operation, of which there is at least one. A string that does not exist has no bytes. */
export interface BitSources {
  readonly count: number;
  arenaOf(source: number): Arena;
  offsetOf(source: number): number;
  lengthOf(source: number): number;
}

const Step = { and: 0, or: 1, xor: 2, andNot: 3, once: 4 } as const;
type Step = (typeof Step)[keyof typeof Step];

/** The byte with which a piece is filled, and how the sources are combined with it: the others, and then the first. */
const recipes: Readonly<Record<BitOperation, { readonly fill: number; readonly others: Step; readonly first: Step }>> =
  {
    and: { fill: 0xff, others: Step.and, first: Step.and },
    or: { fill: 0, others: Step.or, first: Step.or },
    xor: { fill: 0, others: Step.xor, first: Step.xor },
    not: { fill: 0xff, others: Step.xor, first: Step.xor },
    diff: { fill: 0xff, others: Step.andNot, first: Step.and },
    diff1: { fill: 0, others: Step.or, first: Step.andNot },
    andor: { fill: 0, others: Step.or, first: Step.and },
    one: { fill: 0, others: Step.once, first: Step.once },
  };

/** Fills `length` bytes of `target` from `offset`, none of which belongs to a source, with the result. */
export function combineBits(
  operation: BitOperation,
  sources: BitSources,
  target: Uint8Array,
  offset: number,
  length: number,
): void {
  const { fill, others, first } = recipes[operation];
  const { piece } = bitKernelsOf(sources.arenaOf(0));
  for (let from = 0; from < length; from += pieceBytes) {
    const bytes = Math.min(pieceBytes, length - from);
    piece.fill(fill, 0, bytes);
    if (first === Step.once) piece.fill(0, pieceBytes, pieceBytes + bytes);
    for (let source = 1; source < sources.count; source++) combine(others, sources, source, from, bytes);
    combine(first, sources, 0, from, bytes);
    storeBytes(target, offset + from, piece, 0, bytes);
  }
}

/** Combines so many bytes of a source, from its byte `from` on, with the piece. */
function combine(step: Step, sources: BitSources, source: number, from: number, bytes: number): void {
  const kernels = bitKernelsOf(sources.arenaOf(source));
  const offset = sources.offsetOf(source) + from;
  const present = Math.max(0, Math.min(sources.lengthOf(source) - from, bytes));
  if (step === Step.and) kernels.and(offset, present);
  else if (step === Step.or) kernels.or(offset, present);
  else if (step === Step.xor) kernels.xor(offset, present);
  else if (step === Step.andNot) kernels.andNot(offset, present);
  else kernels.once(offset, present);
  // The zeros behind the source change nothing in the other steps.
  if (step === Step.and && present < bytes) kernels.piece.fill(0, present, bytes);
}
