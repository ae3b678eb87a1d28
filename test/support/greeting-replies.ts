/** Returns what a primary that a test plays answers to a replica's greeting. `nodeId` is its id in a cluster. */
export function repliesToGreeting(text: string, nodeId = ''): string {
  const replies = { PING: '+PONG', AUTH: '+OK', REPLCONF: '+OK', MYID: `$${nodeId.length}\r\n${nodeId}` };
  const names = text.matchAll(/\n(PING|AUTH|REPLCONF|MYID)\r\n(?!\$3\r\nACK)/g);
  return Array.from(names, ([, name]) => `${replies[name as keyof typeof replies]}\r\n`).join('');
}
