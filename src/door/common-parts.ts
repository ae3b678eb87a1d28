/** What most parts of a door work with. door.ts makes it once, and each part names only what it needs besides. */
import type { Clock } from '../base/clock.ts';
import type { Control } from '../channel/control.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { InOrder } from '../messages/in-order.ts';
import type { Agenda } from './agenda.ts';
import type { Session } from './clients/session.ts';
import type { Sessions } from './clients/sessions.ts';
import type { Waiting } from './clients/waiting.ts';
import type { DoorServices } from './door-services.ts';
import type { Refusals } from './refusals.ts';
import type { Send } from './send.ts';
import type { ShardLinks } from './shards/shard-links.ts';

export interface CommonParts {
  readonly clock: Clock;
  readonly control: Control;
  readonly stats: ShardStats;
  readonly services: DoorServices;
  readonly refusals: Refusals;
  readonly links: ShardLinks;
  readonly send: Send;
  readonly sessions: Sessions;
  readonly waiting: Waiting;
  readonly agenda: Agenda;
  /** Lets a client go on that has waited, or whose command has taken its time. */
  readonly resume: (session: Session) => void;
  /** These are the methods of Deliveries. */
  readonly inOrder: InOrder;
  readonly push: (session: Session, bytes: Uint8Array, number?: number) => void;
  readonly close: (session: Session) => void;
  /** Does something for a client of which a defect may end only the client. */
  readonly attempt: (session: Session, action: (session: Session) => void) => void;
  /** Called when a command that takes its time has met a defect of ours, and cannot be answered. */
  readonly onDefect: (session: Session, error: unknown) => void;
}
