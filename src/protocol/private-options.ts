/** Options that only the node's own parts send. They begin with a NUL, so that whatever a client would write gets Redis's syntax error. */

/** Has SCAN follow each key with its type. Clients ask for that with WITHTYPE, over HTTP only. */
export const scanWithType = '\0withtype';
