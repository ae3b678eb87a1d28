/** The node as every door sees it, the main thread's too. So a command that works in one door works in all. */
import { Setting } from '../../channel/control.ts';
import type { NewsReader } from '../../channel/news.ts';
import type { Client } from '../../commands/call/client.ts';
import type { AnyDoorNode } from '../../commands/call/node.ts';
import { redisVersion } from '../../config/version.ts';
import type { NewsDesk } from '../../messages/news-desk.ts';
import type { DoorNode } from './door-node.ts';

export class DoorView implements AnyDoorNode {
  readonly version = redisVersion;
  readonly config: AnyDoorNode['config'];
  readonly clock: AnyDoorNode['clock'];
  readonly stats: AnyDoorNode['stats'];
  readonly access: AnyDoorNode['access'];
  readonly messages: AnyDoorNode['messages'];
  readonly tracking: AnyDoorNode['tracking'];
  readonly #node: DoorNode;
  readonly #news: NewsDesk<Client>;

  constructor(node: DoorNode, news: NewsDesk<Client>, access: AnyDoorNode['access']) {
    this.config = node.config;
    this.clock = node.clock;
    this.stats = node.stats;
    this.access = access;
    this.messages = news.broker;
    this.tracking = news.tracking;
    this.#node = node;
    this.#news = news;
  }

  get pool(): AnyDoorNode['pool'] {
    return this.#node.pool;
  }

  get door(): AnyDoorNode['door'] {
    return this.#node.door;
  }

  get doors(): AnyDoorNode['doors'] {
    return this.#node.doors;
  }

  get replication(): AnyDoorNode['replication'] {
    return { isReplica: this.#node.pool.control.settings[Setting.isReplica] === 1 };
  }

  noteDefect(command: string, error: unknown, details?: object): void {
    this.#node.noteDefect(command, error, details);
  }

  tell(news: NewsReader): void {
    this.#news.take(news);
  }
}
