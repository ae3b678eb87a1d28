/** Many episodes against two servers; the first mismatch is shrunk and worded as a script to type in. */
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { findArrayMismatch } from './array-episode.ts';
import { before } from './differences.ts';
import { describeCommand, findMismatch, makeEpisode } from './episode.ts';
import { shrink } from './shrink.ts';

/** The environment of the server under test: its blocks move all the time. */
export const environment = { TESSERA_MOVE_BLOCKS: 'yes' };

export interface CampaignOptions {
  readonly seed: number;
  readonly commandCount: number;
  /** The family of the commands; undefined for commands of all families. */
  readonly family?: string | undefined;
  /** A command whose answers may differ. */
  readonly ignored?: string;
}

const EPISODE_LENGTH = 2000;
/** Seeds of neighbouring episodes must not be those of a campaign with the next seed. */
const SEED_STEP = 1_000_003;

/** Undefined when the servers agree throughout, otherwise the report of the shrunk failure. */
export async function runCampaign(reference: Server, subject: Server, options: CampaignOptions): Promise<string | undefined> {
  const clients = await Promise.all([connect(reference), connect(subject)]);
  const compare: typeof findMismatch = options.family === 'array' ? findArrayMismatch : findMismatch;
  try {
    for (const client of clients) for (const words of before.commands) await client.call(...words);
    for (let done = 0, episode = 0; done < options.commandCount; done += EPISODE_LENGTH, episode++) {
      for (const client of clients) await client.call('HELLO', episode % 2 === 0 ? 2 : 3);
      const length = Math.min(EPISODE_LENGTH, options.commandCount - done);
      const commands = makeEpisode(options.seed + episode * SEED_STEP, length, options.family);
      const mismatch = await compare(...clients, commands, options.ignored);
      if (mismatch === undefined) continue;
      const failing = commands.slice(0, mismatch.index + 1);
      const shortest = await shrink(failing, async (shorter) => (await compare(...clients, shorter, options.ignored)) !== undefined);
      const shown = (await compare(...clients, shortest, options.ignored)) ?? mismatch;
      return [`seed ${options.seed}, episode ${episode}:`, ...shortest.map((one) => `> ${describeCommand(one)}`), shown.text].join('\n');
    }
    return undefined;
  } catch (error) {
    const said = await Promise.all([reference.lastWords(), subject.lastWords()]);
    throw new Error(`seed ${options.seed}: ${(error as Error).message}; the servers said last:\n${said.join('\n--\n')}`, { cause: error });
  } finally {
    for (const client of clients) client.close();
  }
}
