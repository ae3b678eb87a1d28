/** The view of clients: those who sent and received the most, at any member of the group. */
import { make, note, table } from './elements.js';
import { latestFrame } from './live.js';
import { pollView } from './polled-view.js';
import { call } from './redis.js';
import { count, longTime, size } from './units.js';

const clientsShown = 100;
const periodMs = 2000;

export function showClients() {
  return pollView('clients', ['CLIENT', 'LIST'], periodMs, async () => (
    [make('section', {}, ...draw((await latestFrame()).clients ?? await listClients()))]));
}

/** Resolves with this node's clients, in the form of health/activity.ts. */
async function listClients() {
  const notable = String(await call({ db: 0, node: '' }, 'CLIENT', 'LIST')).trim().split('\n').map(readClient).map((client) => ({
    address: client.addr, name: client.name, user: client.user, command: client.cmd === 'NULL' ? '' : client.cmd,
    ageSeconds: Number(client.age), idleSeconds: Number(client.idle),
    sentBytes: Number(client['tot-net-in']), receivedBytes: Number(client['tot-net-out']), unreadBytes: Number(client.omem),
  }));
  return { count: notable.length, notable };
}

/** @param {string} line */
function readClient(line) {
  return Object.fromEntries(line.split(' ').map((pair) => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]));
}

/** @param {any} client */
function traffic({ sentBytes, receivedBytes, unreadBytes }) {
  return sentBytes + receivedBytes + unreadBytes;
}

/** @param {{ count: number, notable: any[] }} clients */
function draw({ count: total, notable }) {
  const busiest = notable.toSorted((a, b) => traffic(b) - traffic(a)).slice(0, clientsShown);
  const isGroup = busiest.some(({ member }) => member);
  const rows = busiest.map((client) => [
    make('code', {}, client.address), ...(isGroup ? [client.member] : []), client.name, client.user,
    make('code', {}, client.command.replace('|', ' ') || '–'),
    longTime(client.ageSeconds), longTime(client.idleSeconds), size(client.sentBytes), size(client.receivedBytes), size(client.unreadBytes),
  ]);
  return [
    make('h2', {}, 'Clients'),
    table(['Address', ...(isGroup ? ['Member'] : []), 'Name', 'User', 'Last command', 'Connected', 'Idle', 'Sent>', 'Received>', 'Unread>'], rows),
    note(total > busiest.length ? `The ${count(busiest.length)} with the most traffic of ${count(total)}.` : `${count(total)} in all.`),
  ];
}
