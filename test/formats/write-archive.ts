/**
 * Records an archive as this version writes it: `node test/formats/write-archive.ts archive-N`. The data of dataset.ts lies partly in a snapshot and
 * partly in the stream of a second term. It is written once plain and once encrypted.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectoryBucket } from '../archive/buckets.ts';
import { uploaded } from '../archive/support.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { basePart, incrementPart } from './dataset.ts';
import { describeData } from './describe-data.ts';

const folder = join(import.meta.dirname, process.argv[2]!);
mkdirSync(folder);
writeFileSync(join(folder, 'key'), `${'0123456789abcdef'.repeat(4)}\n`);
for (const kind of ['plain', 'encrypted']) {
  const [bucket, dir] = [makeDirectoryBucket(), makeTempDir('format')];
  const archived = { ...bucket.config, 'archive-key-file': kind === 'plain' ? '' : join(folder, 'key') };
  for (const [config, commands] of [[{}, basePart], [archived, []], [archived, incrementPart]] as const) {
    const server = await startTessera({ shards: 2, dir, config: { appendonly: 'yes', ...config } });
    const client = await connect(server);
    if (config === archived) await uploaded(server);
    await client.pipeline(commands);
    writeFileSync(join(folder, `${kind}.txt`), await describeData(client));
    client.close();
    await server.stop();
  }
  cpSync(bucket.directory, join(folder, kind), { recursive: true });
}
