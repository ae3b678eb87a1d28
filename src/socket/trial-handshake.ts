/** Tries TLS options by a real handshake between a server and a client in memory. */
import type { ConnectionOptions, TlsOptions, TLSSocket } from 'node:tls';
import { tls } from '../base/lazy-modules.ts';

/** Resolves with the reason why the handshake fails, or with undefined. A certificate that is shown must be valid. */
export async function handshakeFailure(server: TlsOptions, client: ConnectionOptions): Promise<string | undefined> {
  const [serverEnd, clientEnd] = process.getBuiltinModule('node:stream').duplexPair();
  // With rejectUnauthorized, Node would close the connection without telling the reason.
  const acceptor = tls().createServer({ ...server, rejectUnauthorized: false });
  const accepted = new Promise<void>((resolve, reject) => {
    acceptor.on('tlsClientError', reject).on('secureConnection', (socket: TLSSocket) => {
      socket.on('error', reject);
      if (socket.authorized || !server.requestCert) resolve();
      else reject(new Error(`the client certificate is refused (${String(socket.authorizationError)})`));
    });
    acceptor.emit('connection', serverEnd);
  });
  const connected = new Promise<void>((resolve, reject) => {
    tls()
      .connect({ ...client, socket: clientEnd }, resolve)
      .on('error', reject);
  });
  try {
    await Promise.all([accepted, connected]);
    return undefined;
  } catch (error) {
    const { reason, message } = error as Error & { readonly reason?: string };
    return reason ?? message;
  } finally {
    serverEnd.destroy();
    clientEnd.destroy();
  }
}
