/** The ways in which a command to a node fails. */

/** There is no reply, or one which says that the server cannot serve for now. Another try may succeed. */
export class LinkError extends Error {}

/** The other end has closed the connection before its first reply, as a port for TLS does, and a server that is just stopping. */
export class EarlyClose extends LinkError {}

/** The server at an address is not the one that is meant. */
export class WrongNode extends LinkError {
  constructor() {
    super('another node answers at its address');
  }
}

/** The server has answered with an error. */
export class Refusal extends Error {
  override readonly name = 'ReplyError';
}
