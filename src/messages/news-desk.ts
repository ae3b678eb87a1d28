/** Takes in what shards have to tell one door (channel/news.ts), and hands it to the clients that it concerns. */
import { takeAllSteps } from '../base/guarded.ts';
import { NewsKind, type NewsReader } from '../channel/news.ts';
import { KeyEvent, keyEvents } from '../effects/key-events.ts';
import { latin1 } from '../protocol/ascii.ts';
import { Broker, type BrokerParts, type Hears, type Subscriber } from './broker.ts';
import { KeyNotifications } from './key-notifications.ts';
import { Message } from './message.ts';
import { type TrackedClient, Tracking, type TrackingParts } from './tracking.ts';

export interface NewsDeskParts<Client extends Subscriber & TrackedClient> extends BrokerParts<Client>, TrackingParts<Client> {
  /** Takes lines for monitors. */
  readonly onCommands: (lines: Uint8Array) => void;
  /** Takes a command that a script has called, as MONITOR shows it. */
  readonly onScriptCall: (db: number, command: string) => void;
  /** Closes all subscribers and monitors, any of which may have missed something. */
  readonly onLost: () => void;
  /** Takes a defect of ours that has kept news from somebody. */
  readonly onDefect: (error: unknown) => void;
}

export class NewsDesk<Client extends Subscriber & TrackedClient> {
  readonly broker: Broker<Client>;
  readonly tracking: Tracking<Client>;
  readonly notifications: KeyNotifications;
  readonly #parts: NewsDeskParts<Client>;
  readonly #message = new Message();
  #isVoid = false;

  constructor(parts: NewsDeskParts<Client>) {
    this.#parts = parts;
    const broker = this.broker = new Broker(parts);
    this.tracking = new Tracking(parts);
    this.notifications = new KeyNotifications({
      get clientCount() { return broker.clientCount; },
      deliverHere: (message) => this.#deliver(message, broker.hearsOwnEvents),
    });
  }

  /** Hands on all that shards tell. Whatever fails with one piece of news, the others reach those who wait for them. */
  take(news: NewsReader): void {
    this.#isVoid = news.isVoid;
    while (news.next()) {
      try {
        this.#handOn(news);
      } catch (error) {
        this.#onDefect(error);
      }
    }
    try {
      this.tracking.broadcast();
    } catch (error) {
      this.#onDefect(error);
    }
  }

  /** Tells clients' caches to forget everything, since they may not have heard of a change. */
  #onDefect(error: unknown): void {
    const { onDefect } = this.#parts;
    takeAllSteps(onDefect, () => onDefect(error), () => this.tracking.noteFlush());
  }

  #handOn(news: NewsReader): void {
    switch (news.kind) {
      case NewsKind.keyEvent:
        if (this.broker.clientCount > 0 && !news.isForCaches) this.notifications.tell(news);
        return this.#noteChange(news);
      case NewsKind.databases:
        return this.tracking.noteFlush();
      case NewsKind.read:
        return news.db === this.#parts.door ? this.tracking.noteRead(news.connection, firstText(news)) : undefined;
      case NewsKind.commands:
        return this.#parts.onCommands(news.first());
      case NewsKind.scriptCall:
        return this.#parts.onScriptCall(news.db, firstText(news));
      case NewsKind.missed:
      case NewsKind.shardMissed:
        return this.broker.drop(this.#messageOf(news));
      case NewsKind.lost:
        this.tracking.noteFlush();
        return this.#parts.onLost();
      default:
        return this.#publish(news);
    }
  }

  #messageOf({ kind, bytes, offset, firstLength, secondLength }: NewsReader): Message {
    const message = this.#message.to(bytes, offset, firstLength).of(bytes, offset + firstLength, secondLength);
    message.isSharded = kind === NewsKind.shardMessage || kind === NewsKind.shardMissed;
    return message;
  }

  #publish(news: NewsReader): void {
    const message = this.#messageOf(news);
    this.#deliver(message, undefined);
    if (!this.#isVoid) this.broker.tellListeners(message);
  }

  #deliver(message: Message, hears: Hears<Client> | undefined): void {
    if (this.#isVoid) this.broker.drop(message, hears);
    else this.broker.deliverHere(message, hears);
  }

  #noteChange(news: NewsReader): void {
    const event = keyEvents[news.event]!;
    if (!event.isChange || !this.tracking.isInUse) return;
    const isCommanded = !news.isByScript && event !== KeyEvent.expired && event !== KeyEvent.evicted;
    this.tracking.noteChange(firstText(news), news.isByNoClient ? -1 : news.connection, isCommanded);
  }
}

function firstText({ bytes, offset, firstLength }: NewsReader): string {
  return latin1(bytes, offset, firstLength);
}
