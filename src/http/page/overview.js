/** The first view: how the node is in this second. */
import { bars, Curve, legend, stack } from './charts.js';
import { showCluster } from './cluster.js';
import { byId, make, note, show, table } from './elements.js';
import { openKey } from './keys.js';
import { count, longTime, shortTime, size } from './units.js';

const typeNames = { zset: 'sorted set' };

/** @type {Record<string, { strong: HTMLElement, small: HTMLElement, curve: Curve }>} */
const tiles = {};

/**
 * Shows the figures of a second. Parts that the user may not see are missing.
 * @param {any} now
 */
export function showOverview({ figures, slow, hot, keys, cluster }) {
  if (figures !== undefined) {
    showTiles(figures);
    show(part('threads'), figures.threads, drawThreads);
    show(part('commands'), figures.commands, drawCommands);
    show(part('safety'), safetyOf(figures), (sentences) => sentences.map((sentence) => make('p', {}, sentence)));
  }
  if (figures !== undefined || keys) {
    const parts = figures && { shards: figures.shards, memory: figures.memory, expiring: figures.expiring };
    show(part('memory'), { figures: parts, types: keys?.types }, drawMemory);
  }
  if (slow !== undefined) show(part('slow'), slow, drawSlow);
  if (hot) show(part('hot'), hot, drawHot);
  if (keys) show(part('large'), keys, drawLarge);
  const parts = { threads: figures, commands: figures, safety: figures, memory: figures ?? keys, slow, hot, large: keys, cluster };
  for (const [id, data] of Object.entries(parts)) byId(id).hidden = data === undefined || data === null;
  if (cluster) showCluster(part('cluster'), cluster);
}

/** @param {string} id */
function part(id) {
  return /** @type {Element} */ (byId(id).lastElementChild);
}

/** @param {any} figures */
function showTiles({ commandsPerSecond, commands, latencies, memory, keys, hitPercent, clients, receivedPerSecond, sentPerSecond }) {
  tile('Commands a second', count(commandsPerSecond), commands.length === 0 ? '' : `most time: ${commands[0].name}`, commandsPerSecond);
  if (latencies === null) tile('Time for a command', '–', 'nothing to do', 0);
  else tile('Time for a command', shortTime(latencies.medianUs), `99 of 100 take less than ${shortTime(latencies.slowestUs)}`, latencies.medianUs);
  const share = memory.maxBytes === 0 ? '' : `${Math.round((100 * memory.usedBytes) / memory.maxBytes)}% of ${size(memory.maxBytes)}, `;
  tile('Memory', size(memory.usedBytes), `${share}${count(keys)} keys`, memory.usedBytes);
  if (hitPercent === null) tile('Reads that find a key', '–', 'nobody reads', 0);
  else tile('Reads that find a key', `${Math.floor(hitPercent)}%`, 'the hit rate', hitPercent);
  tile('Clients', count(clients.connected), waitsOf(clients), clients.connected);
  const traffic = receivedPerSecond + sentPerSecond;
  tile('Traffic a second', size(traffic), `${size(receivedPerSecond)} in, ${size(sentPerSecond)} out`, traffic);
}

/** @param {{ blocked: number, subscribed: number }} clients */
function waitsOf({ blocked, subscribed }) {
  const waits = [...(blocked === 0 ? [] : [`${count(blocked)} for keys`]), ...(subscribed === 0 ? [] : [`${count(subscribed)} for messages`])];
  return waits.length === 0 ? 'none of them waits' : `waiting: ${waits.join(', ')}`;
}

/**
 * @param {string} title
 * @param {string} value
 * @param {string} remark
 * @param {number} amount
 */
function tile(title, value, remark, amount) {
  let known = tiles[title];
  if (known === undefined) {
    known = { strong: make('strong'), small: make('small'), curve: new Curve() };
    byId('tiles').append(make('div', { class: 'tile' }, make('h2', {}, title), known.strong, known.small, known.curve.element));
    tiles[title] = known;
  }
  known.strong.textContent = value;
  known.small.textContent = remark;
  known.curve.add(amount);
}

/** @param {any} threads */
function drawThreads({ door, sockets, shards }) {
  const rows = [door, ...sockets, ...shards].map(({ name, busyPercent }) => ({ name, share: busyPercent / 100, text: `${busyPercent}%` }));
  const helpers = sockets.length === 0
    ? 'The front door reads and answers clients'
    : 'Front doors read and answer clients, the main thread sees to the node';
  return [bars(rows), note(`${helpers}, and shards keep the data. Directives: io-threads, shards.`)];
}

/** @param {any} data */
function drawMemory({ figures, types }) {
  const parts = [];
  if (types !== undefined && types.length > 0) {
    const named = types.map((/** @type {any} */ { type, share }, /** @type {number} */ i) => (
      { share, kind: String(Math.min(i, 5)), title: `${nameOf(type)} ${Math.round(100 * share)}%` }
    ));
    parts.push(stack(named), legend(named.map((/** @type {any} */ { kind, title }) => ({ kind, text: title }))));
  }
  if (figures !== undefined) {
    const most = Math.max(...figures.shards.map((/** @type {any} */ { usedBytes }) => usedBytes));
    parts.push(make('h3', {}, 'Shards'), bars(figures.shards.map((/** @type {any} */ { usedBytes, keys }, /** @type {number} */ i) => (
      { name: `Shard ${i}`, share: usedBytes / most, text: `${size(usedBytes)}, ${count(keys)} keys` })), false));
    parts.push(note(`${count(figures.expiring)} of the keys expire by themselves. The process takes ${size(figures.memory.processBytes)} in all.`));
  }
  return parts;
}

/** @param {string} type */
function nameOf(type) {
  return /** @type {Record<string, string>} */ (typeNames)[type] ?? type;
}

/** @param {any[]} commands */
function drawCommands(commands) {
  if (commands.length === 0) return [note('No command has come in the last second.')];
  const whole = commands.reduce((sum, { perSecond, usPerCall }) => sum + perSecond * usPerCall, 0);
  return [table(['Command', 'A second>', 'Each>', 'Share>'], commands.map(({ name, perSecond, usPerCall }) => [
    make('code', {}, name), count(perSecond), shortTime(usPerCall), `${Math.round((100 * perSecond * usPerCall) / whole)}%`,
  ]))];
}

/** @param {any[]} commands */
function drawSlow(commands) {
  if (commands.length === 0) return [note('None so far. SLOWLOG notes what takes longer than slowlog-log-slower-than.')];
  return [table(['When', 'Took>', 'Command…'], commands.map(({ atSeconds, us, words }) => [
    make('time', {}, new Date(atSeconds * 1000).toLocaleTimeString()), shortTime(us), make('code', { title: words.join(' ') }, words.join(' ')),
  ]))];
}

/** @param {any[]} keys */
function drawHot(keys) {
  if (keys.length === 0) return [note('No key stands out.')];
  const rows = keys.map(({ name, timeShare, trafficShare }) => [
    make('button', { class: 'link', type: 'button', click: () => openKey(name) }, name), percent(timeShare), percent(trafficShare),
  ]);
  return [table(['Key', 'Time>', 'Traffic>'], rows), note('Their shares in the last seconds.')];
}

/** @param {number} share */
function percent(share) {
  return `${Math.round(100 * share)}%`;
}

/** @param {any} keys */
function drawLarge({ largest, sampleCount }) {
  if (largest.length === 0) return [note('There are no keys.')];
  const rows = largest.map((/** @type {any} */ { name, type, bytes }) => [
    make('button', { class: 'link', type: 'button', click: () => openKey(name) }, name), nameOf(type), size(bytes),
  ]);
  return [table(['Key', 'Type', 'Memory>'], rows), note(`The largest of ${count(sampleCount)} that were picked at random.`)];
}

/** @param {any} figures */
function safetyOf({ primary, replicas, files }) {
  const seconds = Date.now() / 1000 - files.savedAtSeconds;
  const age = seconds < 120 ? 'less than two minutes' : longTime(seconds);
  return [
    files.hasLog ? 'Every write goes into the append-only files.' : 'Append-only files are off (appendonly).',
    `The last snapshot is ${age} old; ${count(files.changesSince)} changes have come since.`,
    ...(primary === null ? [] : [`This node is a replica of ${primary.address}.`]),
    ...(primary === null && replicas.length === 0 ? ['No replica has a copy.'] : []),
    ...replicas.map((/** @type {any} */ { address, state, behindBytes }) => (
      `The replica ${address} is ${state}, and ${behindBytes === 0 ? 'has everything' : `${size(behindBytes)} behind`}.`
    )),
  ];
}
