/**
 * Keeps pages of other sites away. Any page can have its reader's browser send requests to the reader's own machine and network; it
 * must neither execute commands here nor read anything.
 *
 *   Origin, Sec-Fetch-Site   tell from which site a request comes; browsers do not let pages change them
 *   Host                     is a stranger's name if that name was made to lead here (DNS rebinding); such a page can act as any
 *                            user without a password, and as no other
 *   Authorization: Bearer,   cannot be sent to another site unless that site allows it, and this one does not; so a command has to
 *   Content-Type: JSON       have one of them, or the password of a user in its URL
 *
 * A link from another site is followed where it only shows something: the visit executes no command, and that site cannot read the answer.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

/** Names that no stranger can own: those without a dot, and everything below these. */
const privateNames = /^[^.]+$|\.(?:localhost|internal|cluster\.local)$/;

/** The paths to which other sites may link. */
const linkable = /^\/(?:metrics|health\/live|health\/ready|health\/in-sync|health\/may-stop)?(?:\?|$)/;

const strangeName = 'ERR a user without a password is only answered by the address of the server or a private name. Set requirepass, or a password for the user, to use others';

type Asked = Pick<IncomingMessage, 'headers' | 'method' | 'url'>;

/** Returns why a request is refused, or undefined. `isOpen` tells whether the request's user needs no password. */
export function refusalOfSite(request: Asked, isOpen: boolean, ownNames: readonly string[]): string | undefined {
  const { host = '', origin, 'sec-fetch-site': site } = request.headers;
  if (origin !== undefined && origin.replace(/^https?:\/\//, '').toLowerCase() !== host.toLowerCase()) {
    return 'ERR pages of other sites are not answered';
  }
  if (site !== undefined && site !== 'same-origin' && site !== 'none' && !isLink(request)) return 'ERR pages of other sites are not answered';
  if (isOpen && !isOwnName(host, ownNames)) return strangeName;
  return undefined;
}

/** Whether no page of another site can have sent this request without being stopped by the browser. */
export function isBeyondOtherSites({ authorization, 'content-type': type }: IncomingHttpHeaders): boolean {
  return /^\s*bearer\s/i.test(authorization ?? '') || /^\s*application\/json\s*(?:;|$)/i.test(type ?? '');
}

/** Whether a browser opens a harmless path in a window of its own, not in a frame. */
function isLink({ headers, method, url = '' }: Asked): boolean {
  return method === 'GET' && linkable.test(url) && headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document';
}

function isOwnName(host: string, ownNames: readonly string[]): boolean {
  const name = host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1').replace(/\.$/, '').toLowerCase();
  return isIP(name) !== 0 || privateNames.test(name) || (name !== '' && ownNames.includes(name));
}
