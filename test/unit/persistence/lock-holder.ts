/** Holds a directory's lock until it is killed; says so on standard output. */
import { lockDirectory } from '../../../src/persistence/directory-lock.ts';

const lock = await lockDirectory(process.argv[2]!, process.pid);
process.stdout.write('locked\n');
process.stdin.on('end', () => lock.release());
process.stdin.resume();
