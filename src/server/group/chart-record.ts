/**
 * An earlier Helm chart gave a group its directives by CONFIG SET, and recorded their values as JSON on the volume of pod 0. Only that record
 * tells what the upgrade from that chart has changed. The present chart hands it over by renaming it, since the earlier one may still use it.
 */
import { resolve } from 'node:path';
import { ignoreSystemError, removeFile } from '../../base/durable-file.ts';
import { byteText } from '../../base/text-file.ts';
import { parseDuration } from '../../config/archive-url.ts';
import { Config } from '../../config/config.ts';
import { findOption } from '../../config/options.ts';
import { errnoOf } from '../../persistence/errno-of.ts';
import { diskFiles } from '../../persistence/files.ts';
import { readTextFile } from '../../persistence/text-file.ts';
import { differingNames, isDirective, isSecret, type Items } from '../settings/items.ts';
import { setDirectives } from '../settings/running-items.ts';

const retention = 'archive-retention';

export class ChartRecord {
  readonly #path: string;
  #text: string | undefined;

  constructor(dir: string) {
    this.#path = resolve(dir, 'chart-settings.upgrade');
    errnoOf(() => { this.#text = readTextFile(diskFiles, this.#path); });
  }

  get exists(): boolean {
    return this.#text !== undefined;
  }

  /** Resolves with the group's directives that the files have added, changed or removed; with none if the record is damaged. */
  async changedNames(files: Items, running: Items): Promise<string[]> {
    const recorded = await itemsIn(this.#text!).catch(() => files);
    const names = differingNames(files, recorded).filter((name) => isDirective(name) && !isSecret(name));
    if (recorded.has(retention) || !files.has(retention)) return names;
    // That chart left archive.retention to CONFIG SET, so a shorter one may be stale, and would delete backups.
    const isLonger = parseDuration(files.get(retention)!)! > parseDuration(running.get(retention)!)!;
    return names.filter((name) => name !== retention || isLonger);
  }

  remove(): void {
    this.#text = undefined;
    void removeFile(this.#path).catch(ignoreSystemError);
  }
}

async function itemsIn(text: string): Promise<Items> {
  const pairs = Object.entries(JSON.parse(text) as Record<string, string>).filter(([name]) => findOption(name)?.option.groupWide);
  const config = new Config();
  await setDirectives(config, pairs);
  return new Map(config.configGet(pairs.map(([name]) => findOption(name)!.name)).map(([name, value]) => [name, byteText(value)]));
}
