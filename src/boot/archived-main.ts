/** Begins the built program: opens its archive, and runs main.ts from there. */
import { type ArchiveIndex, openArchive } from '../base/program-files.ts';

/** The name of the archive in `dist`, and what it holds. build.ts fills them in. */
declare const archiveName: string;
declare const archiveIndex: ArchiveIndex;

openArchive(new URL(`../${archiveName}`, import.meta.url), archiveIndex);
await import(new URL('shared/main.js', import.meta.url).href);
