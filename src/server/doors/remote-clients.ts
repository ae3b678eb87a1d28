/** The clients of the doors that have threads, as the main thread knows them: by a few words, and by a stand-in once they have sent it a command. */
import type { Socket } from 'node:net';
import type { AccessControl } from '../../acl/access-control.ts';
import { memberUser } from '../../commands/acl/access.ts';
import { fullNames } from '../../commands/table/table.ts';
import type { ClientLabel, NewLabel } from '../../door/clients/label.ts';
import { takeClientId } from '../../door/clients/sessions.ts';
import type { FromClient, MainCall, SocketFacts } from '../../door/threads/letters.ts';
import { takeDescriptor } from '../../socket/accept.ts';
import type { ConnectionKind } from '../../socket/connection.ts';
import { peerOf } from '../../socket/peer-address.ts';
import { type AcceptedSocket, isAccepted } from '../../socket/wire/accepted-socket.ts';
import { CallQueue } from './call-queue.ts';
import type { DoorLink } from './door-link.ts';
import type { DoorNode } from './door-node.ts';
import type { ReplicaSocketParts } from './replica-socket.ts';
import { StandIn } from './stand-in.ts';

interface RemoteClient extends ClientLabel {
  readonly id: number;
  link: DoorLink;
  standIn: StandIn | undefined;
  /** The number of its letters that wait, and their queue. */
  queuedCount: number;
  queue?: CallQueue;
  /** Its earlier labels, the oldest first, for reports of changes that are still on their way. */
  former?: readonly (ClientLabel & { readonly beforeChange: number })[];
}

const formerLabelsMax = 64;
/** The commands with which members and replicas open their links. */
const linkIds = new Set(['group|tell', 'replconf', 'psync'].map((name) => fullNames.indexOf(name)));

export interface RemoteClientParts {
  readonly node: Pick<DoorNode, 'door' | 'clock' | 'config' | 'noteDefect' | 'pool'> &
    { readonly access: Pick<AccessControl, 'find'> };
  /** Calls a function at the end of the turn. */
  readonly soon: (callback: () => void) => void;
  /** Called before a command is taken up. */
  readonly beforeCall: () => void;
  /** Called before a door is told that its client has the node to itself. */
  readonly beforeGrant: () => void;
  /** Absent where Node's sockets serve the connections. */
  readonly forSockets?: ReplicaSocketParts | undefined;
}

export class RemoteClients {
  /** The number of connections that have ended. */
  closedCount = 0;
  readonly #parts: RemoteClientParts;
  /** A client stays until its position is another's, since shards may still report its slow commands. */
  readonly #byPosition = new Map<number, RemoteClient>();
  readonly #queue: CallQueue;
  /** Other nodes do not wait behind clients. */
  readonly #nodesQueue: CallQueue;

  constructor(parts: RemoteClientParts) {
    this.#parts = parts;
    this.#queue = new CallQueue(parts.node.clock, parts.soon);
    this.#nodesQueue = new CallQueue(parts.node.clock, parts.soon);
  }

  at(position: number): Readonly<RemoteClient> | undefined {
    return this.#byPosition.get(position);
  }

  /** Hands a door a socket that nobody has read or written yet. Throws if the system cannot do that, since there are no file descriptors left. */
  add(link: DoorLink, socket: AcceptedSocket | Socket, via: ConnectionKind, refusal: string | undefined): void {
    const { door: { sessions }, config } = this.#parts.node;
    const address = isAccepted(socket) ? socket.peerAddress : peerOf(socket, via, config.values.unixsocket);
    const index = sessions.takeIndex();
    const id = takeClientId(sessions.nextId);
    try {
      if (isAccepted(socket)) link.mailbox.post({ kind: 'socket', client: index, id, via, refusal, socket });
      else if (via === 'unix') link.mailbox.post({ kind: 'socket', client: index, id, via, refusal, socket: takeDescriptor(socket) });
      else link.mailbox.postWith({ kind: 'socket', client: index, id, via, refusal, socket }, socket);
    } catch (error) {
      sessions.free(index);
      throw error;
    }
    this.noteAccepted(link, index, id, address);
  }

  noteAccepted(link: DoorLink, position: number, id: number, address: string): void {
    this.#parts.node.door.sessions.noteJoined();
    const client = { id, link, address, name: '', user: 'default', standIn: undefined, queuedCount: 0 };
    this.#byPosition.set(position, client);
    link.connectionCount++;
  }

  noteMoved(position: number, to: DoorLink): void {
    const client = this.#byPosition.get(position)!;
    client.link.connectionCount--;
    client.link = to;
    to.connectionCount++;
  }

  noteName(position: number, id: number, { fromChange, ...label }: NewLabel): void {
    const client = this.#byPosition.get(position)!;
    if (client.id !== id) return;
    const { address, name, user, former = [] } = client;
    if (!this.#parts.node.pool.control.audit.hasUnreadChanges) {
      client.former = [];
    } else if (former.at(-1)?.beforeChange !== fromChange) {
      client.former = [...former, { address, name, user, beforeChange: fromChange }].slice(-formerLabelsMax);
    }
    Object.assign(client, label);
  }

  labelAt(position: number, change: number | undefined): ClientLabel | undefined {
    const client = this.#byPosition.get(position);
    if (change === undefined) return client;
    return client?.former?.find(({ beforeChange }) => ((beforeChange - change) | 0) > 0) ?? client;
  }

  /** Clients' commands wait in a queue, and so does whatever follows about the same client. */
  read(letter: FromClient): void {
    const client = this.#byPosition.get(letter.client)!;
    const isCall = letter.kind === 'call';
    if (!isCall && client.queuedCount === 0) return this.#take(client, letter);
    if (client.queuedCount++ === 0) client.queue = isCall && isFromNode(letter.call) ? this.#nodesQueue : this.#queue;
    return client.queue!.add(() => {
      client.queuedCount--;
      this.#take(client, letter);
    });
  }

  #take(client: RemoteClient, letter: FromClient): void {
    const { node, beforeCall, beforeGrant } = this.#parts;
    switch (letter.kind) {
      case 'call':
        beforeCall();
        return this.#standInOf(client, letter).execute(letter.call);
      case 'ask-alone':
        return void this.#standInOf(client, letter).reserveNode(beforeGrant);
      case 'end-alone':
        return client.standIn!.releaseNode();
      case 'released':
        return client.standIn!.output.socket!.adopt(letter.socket, letter.tls);
      case 'closed':
        client.standIn?.onClose();
        client.standIn = undefined;
        client.link.connectionCount--;
        this.closedCount++;
        return node.door.sessions.noteLeft();
      default:
        return node.door.sessions.free(letter.client);
    }
  }

  #standInOf(client: RemoteClient, letter: { readonly client: number; readonly socket: SocketFacts }): StandIn {
    const { door, access } = this.#parts.node;
    return client.standIn ??= new StandIn(letter.client, client.id, letter.socket, {
      door, mailbox: () => client.link.mailbox, userNamed: (name) => access.find(name),
      forSocket: letter.socket.isOnWire ? this.#parts.forSockets : undefined,
    });
  }
}

function isFromNode({ user, request }: MainCall): boolean {
  return user === memberUser || linkIds.has(request.id);
}
