/** Opens sessions for the sockets that the main thread hands to a front door's thread. */
import type { Newcomer } from '../../door/threads/letters.ts';
import { NewSockets } from '../../socket/new-sockets.ts';
import type { TlsSettings } from '../../socket/tls-settings.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import type { DoorNode } from './door-node.ts';

export class DoorSockets extends NewSockets<Newcomer> {
  /** `onLost` is called with the position of each client that has gone before it had a session. */
  constructor({ node, wire, onLost }: { node: DoorNode; wire: Wire | undefined; readBuffer?: Buffer; onLost: (position: number) => void }) {
    super({
      logger: node.logger, wire,
      unixPath: () => node.config.values.unixsocket,
      welcome: (connection, { client, id }) => node.door.welcome(connection, { index: client, id }),
      onLost: ({ client }) => onLost(client),
    });
  }

  useTls(settings: TlsSettings | undefined): void {
    this.tls.use(settings);
  }

  closeAll(): void {
    this.tls.closeAll();
  }
}
