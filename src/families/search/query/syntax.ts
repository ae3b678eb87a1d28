/** A query as it was written, with its parameters filled in. FT.EXPLAIN prints it, and lower.ts makes of it what shards evaluate. */
import type { Nearest, ShapeQuery, TermMatch, VectorRange } from '../query-tree.ts';

export type Syntax = Attributes & (
  | { readonly kind: 'all' | 'none' }
  | { readonly kind: 'and' | 'or' | 'phrase'; readonly children: readonly Syntax[] }
  | { readonly kind: 'not' | 'optional'; readonly child: Syntax }
  /** A word that is `expandable` is also searched by its stem and its sound. */
  | { readonly kind: 'text'; readonly match: TermMatch; readonly isExpandable?: boolean }
  | { readonly kind: 'tags'; readonly field: string; readonly tags: readonly Tag[] }
  | Range
  | Circle
  | { readonly kind: 'missing'; readonly field: string }
  | ShapeQuery
  | VectorRange
);

export interface Attributes {
  /** The TEXT fields to which the node and all below it are restricted. */
  readonly fields?: readonly string[];
  readonly weight?: number;
  readonly slop?: number;
  readonly isInOrder?: boolean;
  readonly isPhonetic?: boolean;
}

export interface Tag {
  readonly match: TermMatch;
  /** The words of a tag that was written as several. */
  readonly words?: readonly string[];
}

export interface Range {
  readonly kind: 'range';
  readonly field: string;
  readonly min: number;
  readonly max: number;
  readonly excludesMin: boolean;
  readonly excludesMax: boolean;
}

export interface Circle {
  readonly kind: 'circle';
  readonly field: string;
  readonly longitude: number;
  readonly latitude: number;
  readonly radius: number;
  readonly unit: keyof typeof metersPerUnit;
}

export interface ParsedQuery {
  /** Undefined if the query is empty, or has only stop words. */
  readonly root: Syntax | undefined;
  readonly nearest?: Nearest;
  /** The names under which distances are yielded. */
  readonly distances: readonly string[];
}

export const metersPerUnit = { m: 1, km: 1000, mi: 1609.34, ft: 0.3048 } as const;
