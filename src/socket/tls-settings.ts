/**
 * The node's TLS configuration as plain data. The main thread loads it (load-tls.ts) and sends each door a copy, so no
 * connection ever reads a file. Sessions are resumed with tickets, whose keys last as long as the settings, so a
 * session from before a change of policy is not resumed after it.
 */
import { isIP, type Socket, type TcpNetConnectOpts } from 'node:net';
import type { ConnectionOptions, SecureContext, SecureContextOptions, TlsOptions, TLSSocket } from 'node:tls';
import { tls } from '../base/lazy-modules.ts';
import type { UserField } from './certified-names.ts';

export interface TlsSettings {
  /** For accepted connections. Certificates, keys and DH parameters are PEM strings. */
  readonly options: TlsOptions;
  /** For connections to other nodes; undefined if the client certificate could not be loaded at the start. */
  readonly outgoing: SecureContextOptions | undefined;
  /** The keys for tickets, as many bytes as OpenSSL takes. Node takes the first of them, which are in `options`. */
  readonly ticketKeys: Uint8Array;
  /** Whether a client may come without a certificate. A wrong one is refused even then. */
  readonly isCertificateOptional: boolean;
  /** The field of the certificate that names the client's user. */
  readonly userField: UserField;
  /** The number of handshakes that begin in one turn of the event loop. */
  readonly handshakesPerTurn: number;
}

/** The longest time for a handshake, which is also Node's. */
export const handshakeMsMax = 120_000;

/** Another node must show a certificate of a known authority. As in Redis, the names in it are not checked. */
export const peerVerification: ConnectionOptions = { rejectUnauthorized: true, checkServerIdentity: () => undefined };

let current: TlsSettings | undefined;
/** Shared by this thread's outgoing connections, and built for the first one. */
let outgoingContext: SecureContext | undefined;

/** Returns the settings in force in this thread. */
export function currentTls(): TlsSettings | undefined {
  return current;
}

export function setCurrentTls(settings: TlsSettings | undefined): void {
  current = settings;
  outgoingContext = undefined;
}

/** Connects to another node, and sends its host name (SNI). Failures are errors of the socket. */
export function connectTls(to: TcpNetConnectOpts): TLSSocket {
  const { host = '' } = to;
  const secureContext = outgoingContext ??= tls().createSecureContext(current?.outgoing ?? { ca: [] });
  const socket = tls().connect({ ...to, ...peerVerification, secureContext, servername: serverNameOf(host) });
  return current?.outgoing === undefined ? socket.destroy(new Error('no TLS certificate is loaded')) : socket;
}

/** Returns '' for an address. RFC 6066 allows neither that nor a trailing dot. */
export function serverNameOf(host: string): string {
  return isIP(host) === 0 ? host.replace(/\.$/, '') : '';
}

/** Returns the options of the cluster bus, which always requires a certificate and resumes no client's session. */
export function busOptions({ options }: TlsSettings): TlsOptions {
  return { ...options, requestCert: true, rejectUnauthorized: true, ticketKeys: undefined };
}

/** Closes a socket at once. A TLS peer gets close_notify first, unless earlier bytes are still unsent. */
export function closeSocket(socket: Socket): void {
  if ('encrypted' in socket && socket.writable && socket.writableLength === 0) socket.end();
  socket.destroy();
}
