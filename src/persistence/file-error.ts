/** Turns errors of the operating system into sentences for the operator, who would otherwise see a stack when loading data fails. */
import { ColdReadError } from '../cold/cold-files.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { errnoText } from '../base/errno-text.ts';
import { DamageError, PersistenceError } from './persistence-error.ts';

export const noMemory = 'There is not enough memory for the data';

/** A PersistenceError as plain data for another thread. */
export interface Failure {
  readonly failure: string;
  readonly damage?: Pick<DamageError, 'finding' | 'remedy'>;
}

/** Returns undefined for a defect of ours. */
export function failureOf(error: unknown): Failure | undefined {
  if (error instanceof DamageError) return { failure: error.message, damage: { finding: error.finding, remedy: error.remedy } };
  const readable = readableError(error);
  return readable instanceof PersistenceError ? { failure: readable.message } : undefined;
}

/**
 * Makes a PersistenceError of an error of the file system or a lack of memory, with the name of the file if it is known. Other
 * errors are returned as they are.
 */
export function readableError(error: unknown): unknown {
  if (error instanceof ArenaFullError) return new PersistenceError(`${noMemory}: ${error.message}`, { cause: error });
  if (error instanceof ColdReadError) return new PersistenceError(`The value of a key cannot be read from cold-directory: ${error.message}`, { cause: error });
  const { errno, syscall, path } = error as NodeJS.ErrnoException;
  if (errno === undefined || error instanceof PersistenceError) return error;
  const what = path === undefined ? "Can't read or write the data files" : `Cannot ${syscall === 'scandir' ? 'list' : syscall} ${path}`;
  return new PersistenceError(`${what}: ${errnoText(-errno)}`, { cause: error });
}
