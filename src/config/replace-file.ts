/**
 * Replaces a file. After a crash it has either the old or the new content, complete. Its mode stays, and so does a symbolic link
 * to it.
 */
import { replaceFile as replaceDurably } from '../base/durable-file.ts';
import { fileSystem } from '../base/lazy-modules.ts';

const writesMax = 3;

/** Commands go on meanwhile. If they change the content, the file is written again, so that it is current. */
export async function replaceFile(linkOrPath: string, contentOf: () => Uint8Array): Promise<void> {
  const present = await fileSystem().stat(linkOrPath).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  const path = present === undefined ? linkOrPath : await fileSystem().realpath(linkOrPath);
  const options = { temporary: `${path}.${process.pid}.tmp`, mode: (present?.mode ?? 0o600) & 0o777 };
  for (let writes = 0; writes < writesMax; writes++) {
    const content = contentOf();
    await replaceDurably(path, content, options);
    if (Buffer.compare(content, contentOf()) === 0) return;
  }
}
