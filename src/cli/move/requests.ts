/** The parsed arguments of `tessera check`, `tessera import` and `tessera compare`. */
import type { Endpoint } from '../connect.ts';

/** The target's database for each of the source's. Undefined stands for all of them, under their own numbers. */
export type DatabaseMap = ReadonlyMap<number, number> | undefined;

export interface CheckRequest {
  readonly source: Endpoint;
  readonly databases: DatabaseMap;
  readonly sampleSize: number;
}

export interface PairRequest {
  readonly source: Endpoint;
  readonly target: Endpoint;
  readonly databases: DatabaseMap;
  readonly patienceMs: number;
  readonly rate: Rate;
}

export interface Rate {
  readonly keysPerSecond: number;
  readonly bytesPerSecond: number;
}

export interface ImportRequest extends PairRequest {
  readonly follows: boolean;
  /** Following ends once the source has not changed for so long. */
  readonly quietMs: number;
  readonly existingKeys: 'refuse' | 'merge' | 'flush';
  readonly avoidsPsync: boolean;
  readonly enablesEvents: boolean;
  readonly allowsEviction: boolean;
  readonly skipsUnsupported: boolean;
  readonly dictionaries: readonly string[];
}

export interface CompareRequest extends PairRequest {
  readonly toleranceMs: number;
  readonly shownMax: number;
  readonly asJson: boolean;
}

export type MoveRequest = CheckRequest | ImportRequest | CompareRequest;
