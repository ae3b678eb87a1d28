/** The view of clients: those who sent and received the most. */
import { byId, failure, make, note, show, table } from './elements.js';
import { call } from './redis.js';
import { count, longTime, size } from './units.js';

const clientsShown = 100;
const periodMs = 2000;
/** The number of times that the view was opened. Only the last one goes on. */
let openings = 0;

/** Shows the clients, again and again while the view is open. */
export async function showClients() {
  const view = byId('clients');
  const place = /** @type {Element} */ (view.firstElementChild);
  const opening = ++openings;
  const isOpen = () => !view.hidden && opening === openings;
  while (isOpen()) {
    try {
      const clients = String(await call({ db: 0, node: '' }, 'CLIENT', 'LIST')).trim().split('\n').map(readClient);
      const busiest = clients.toSorted((a, b) => traffic(b) - traffic(a)).slice(0, clientsShown);
      show(place, draw(busiest, clients.length));
    } catch (error) {
      show(place, [failure(error)]);
    }
    await new Promise((resolve) => { setTimeout(resolve, periodMs); });
  }
}

/** @param {string} line */
function readClient(line) {
  return Object.fromEntries(line.split(' ').map((pair) => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]));
}

/** @param {Record<string, string>} client */
function traffic(client) {
  return Number(client['tot-net-in']) + Number(client['tot-net-out']);
}

/**
 * @param {Record<string, string>[]} busiest
 * @param {number} total
 */
function draw(busiest, total) {
  const rows = busiest.map((client) => [
    make('code', {}, client.addr ?? ''), client.name ?? '', client.user ?? '',
    make('code', {}, client.cmd === 'NULL' ? '–' : (client.cmd ?? '').replace('|', ' ')),
    longTime(Number(client.age)), longTime(Number(client.idle)), size(Number(client['tot-net-in'])), size(Number(client['tot-net-out'])),
  ]);
  return [
    make('h2', {}, 'Clients'), table(['Address', 'Name', 'User', 'Last command', 'Connected', 'Idle', 'Sent>', 'Received>'], rows),
    note(total > busiest.length ? `The ${count(busiest.length)} with the most traffic of ${count(total)}.` : `${count(total)} in all.`),
  ];
}
