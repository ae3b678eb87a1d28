/** As in Redis, `bind-source-addr` is best effort: a connection that cannot come from that address comes from any. */

/** What the system answers at once when it has no route from the address to the peer. */
const noRoute: ReadonlySet<string | undefined> = new Set(['EINVAL', 'ENETUNREACH', 'EADDRNOTAVAIL']);

/** Whether an attempt to connect may have failed because of its local address: the host lacks it, or the peer is out of its reach. */
export function isSourceRefused({ syscall, code }: NodeJS.ErrnoException): boolean {
  return syscall === 'bind' || syscall === 'getaddrinfo' || (syscall === 'connect' && noRoute.has(code));
}
