/** The first view: how the node is in this second. */
import { exact } from './bytes.js';
import { bars, legend, stack } from './charts.js';
import { drawCluster } from './cluster.js';
import { byId, make, note, show, table } from './elements.js';
import { drawGroup, roleIn } from './group.js';
import { keyLink } from './route.js';
import { showTiles } from './tiles.js';
import { typeName } from './types.js';
import { count, counted, longTime, memorySentence, percent, rate, shortTime, size } from './units.js';
import { drawWaits } from './waits.js';

const kinds = 6;

/**
 * Shows the figures of a second. Parts that the user may not see are missing.
 * @param {any} frame
 */
export function showOverview(frame) {
  const { figures, slow, hot, keys, cluster } = frame;
  byId('figures').hidden = !figures;
  if (figures) showTiles(frame);
  const panels = {
    cluster: cluster && drawCluster(cluster, frame.problems),
    group: figures?.group && drawGroup(figures.group, frame.members),
    waits: figures && drawWaits(frame),
    threads: figures && drawThreads(figures.threads),
    memory: (figures || keys) && [...(keys ? drawTypes(keys) : []), ...(figures ? [...drawDatabases(figures.databaseUse), ...drawShards(figures)] : [])],
    commands: figures && drawCommands(figures.commands),
    errors: figures && drawErrors(figures.errors),
    hot: hot && drawHot(hot),
    large: keys && drawLarge(keys),
    events: figures && drawEvents([...figures.events, ...frame.changes ?? []].toSorted((a, b) => b.atMs - a.atMs)),
    slow: slow && drawSlow(slow),
    safety: figures && safetyOf(figures).map((sentence) => make('p', {}, sentence)),
  };
  for (const [id, nodes] of Object.entries(panels)) {
    byId(id).hidden = !nodes;
    if (nodes) show(/** @type {Element} */ (byId(id).lastElementChild), nodes);
  }
}

/** @param {any[]} threads */
function drawThreads(threads) {
  const rows = threads.map(({ name, busyPercent }) => ({ name, share: busyPercent / 100, text: `${busyPercent}%` }));
  return [bars(rows), note('I/O threads serve clients, and workers execute long commands. More of both start under load, up to io-threads and shards.')];
}

/** @param {{ types: any[], isDone: boolean }} keys */
function drawTypes({ types, isDone }) {
  // Shares of a part of the keys would mislead.
  if (!isDone || types.length === 0) return [];
  const total = types.reduce((sum, { bytes }) => sum + bytes, 0);
  const others = types.slice(kinds - 1).reduce((sum, { bytes }) => sum + bytes, 0);
  const shown = types.length > kinds ? [...types.slice(0, kinds - 1), { type: 'others', bytes: others }] : types;
  const parts = shown.map(({ type, bytes }, i) => ({ share: bytes / total, kind: String(i), title: `${typeName(type)} ${percent(bytes / total)}` }));
  return [stack(parts), legend(parts.map(({ kind, title }) => ({ kind, text: title })))];
}

/** @param {any[]} databases */
function drawDatabases(databases) {
  if (databases.every(({ db, maxBytes }) => db === 0 && maxBytes === 0)) return [];
  return [make('h3', {}, 'Databases'), table(['Database', 'Memory>', 'Evicted>', 'Hits>', 'Misses>'], databases.map((each) => [
    `${each.db}, ${each.policy}`, each.maxBytes === 0 ? size(each.usedBytes) : `${size(each.usedBytes)} of ${size(each.maxBytes)}`,
    count(each.evictions), count(each.hits), count(each.misses),
  ]))];
}

/** @param {{ shards: any[], memory: any, point: any }} figures */
function drawShards({ shards, memory, point }) {
  const most = Math.max(1, ...shards.map(({ usedBytes }) => usedBytes));
  const rows = shards.map(({ usedBytes, keys }, i) => ({ name: `Shard ${i}`, share: usedBytes / most, text: `${size(usedBytes)}, ${counted(keys, 'key')}` }));
  return [make('h3', {}, 'Shards'), bars(rows, false), note(memorySentence(point.usedBytes, memory.processBytes))];
}

/** @param {any[]} commands */
function drawCommands(commands) {
  if (commands.length === 0) return [note('No command has come in the last second.')];
  const whole = commands.reduce((sum, { perSecond, usPerCall }) => sum + perSecond * usPerCall, 0) || 1;
  return [table(['Command', 'A second>', 'Each>', 'Share>'], commands.map(({ name, perSecond, usPerCall }) => [
    make('code', {}, name), rate(perSecond), shortTime(usPerCall), percent((perSecond * usPerCall) / whole),
  ]))];
}

/** @param {any[]} errors */
function drawErrors(errors) {
  if (errors.length === 0) return [note('None so far. MOVED and ASK do not count.')];
  return [table(['Error', 'A second>', 'In all>'], errors.map(({ kind, perSecond, total }) => [
    make('code', { class: perSecond > 0 ? 'failed' : '' }, kind), rate(perSecond), count(total),
  ]))];
}

/** @param {any[]} commands */
function drawSlow(commands) {
  if (commands.length === 0) return [note('None so far. SLOWLOG records what takes longer than slowlog-log-slower-than.')];
  return [table(['When', 'Took>', 'Command…', 'Client…'], commands.map(({ atSeconds, us, words, client, member }) => {
    const [at, line] = [new Date(atSeconds * 1000), exact(words.join(' '))];
    const when = at.toDateString() === new Date().toDateString() ? at.toLocaleTimeString() : at.toLocaleDateString();
    const who = [client.address, client.name, client.user && `user ${client.user}`].filter((part) => part).join(', ');
    return [
      make('time', { title: at.toLocaleString() }, when), shortTime(us), make('span', { title: line.textContent ?? '' }, line),
      make('span', { title: member === '' ? who : `${who}; executed on ${member}` }, who),
    ];
  }))];
}

/** @param {{ atMs: number, text: string }[]} events */
function drawEvents(events) {
  if (events.length === 0) return [note('None since this node has started.')];
  return [table(['When', 'What'], events.map(({ atMs, text }) => [make('time', {}, new Date(atMs).toLocaleString()), text]))];
}

/** @param {any[]} keys */
function drawHot(keys) {
  if (keys.length === 0) return [note('No key stands out.')];
  return [...new Set(keys.map(({ member }) => member))].flatMap((member) => {
    const rows = keys.filter((key) => key.member === member).map((key) => [keyLink(key), percent(key.timeShare), percent(key.trafficShare)]);
    return [table(['Key…', 'Time>', 'Traffic>'], rows), note(`Their shares in the last seconds${member === '' ? '' : ` on ${member}`}.`)];
  });
}

/** @param {{ largest: any[], keyCount: number, isDone: boolean, ageSeconds: number }} keys */
function drawLarge({ largest, keyCount, isDone, ageSeconds }) {
  const rows = largest.map((key) => [key.isCut ? exact(`${key.name}...`) : keyLink(key), typeName(key.type), size(key.bytes)]);
  const source = isDone ? `From a scan of all ${counted(keyCount, 'key')}, begun ${longTime(ageSeconds)} ago.` : `Scanning: ${counted(keyCount, 'key')} so far.`;
  if (rows.length === 0) return [note(isDone ? `There were no keys ${longTime(ageSeconds)} ago.` : source)];
  return [table(['Key…', 'Type>', 'Memory>'], rows), note(source)];
}

/** @param {{ primary: any, replicas: any[], files: any, savedSecondsAgo?: number | null, group: any, archive?: any }} figures */
function safetyOf({ primary, replicas, files, savedSecondsAgo, group, archive }) {
  if (roleIn(group) === 'witness') return ['This node is a witness, and holds no data.'];
  const changes = files.changesSince === null ? '' : `; ${counted(files.changesSince, 'change')} since`;
  return [
    !files.hasLog && 'Append-only files are off (appendonly).',
    files.hasLog && (files.isLogWell ? 'Every write goes into the append-only files.' : 'The append-only files cannot be written.'),
    savedSecondsAgo === null && 'There is no snapshot in the data directory.',
    typeof savedSecondsAgo === 'number' && `The last snapshot is ${longTime(savedSecondsAgo)} old${changes}.`,
    archive !== null && archiveSentence(archive),
    primary !== null && `This node is a replica of ${primary.address}${primary.isUp ? '' : ', and not connected to it'}.`,
    primary === null && replicas.length === 0 && 'No replica is connected.',
    ...replicas.map(({ address, isOnline, behindBytes }) => {
      if (!isOnline) return `The replica ${address} is in a full sync, and has no complete copy yet.`;
      return `The replica ${address} ${behindBytes === 0 ? 'has everything' : `has yet to confirm ${size(behindBytes)}`}.`;
    }),
  ].filter((sentence) => sentence !== false);
}

/** @param {any} archive */
function archiveSentence({ state, uploadAgeSeconds, lagSeconds }) {
  if (state === 'standby' || state === 'restoring') return `This node follows the archive, and is ${longTime(lagSeconds)} behind.`;
  if (state === 'passive') return 'The primary uploads to the archive.';
  if (uploadAgeSeconds === null) return 'Nothing has been uploaded to the archive since the start.';
  return `The last upload to the archive was ${longTime(uploadAgeSeconds)} ago${lagSeconds === 0 ? '' : `; it lacks the last ${longTime(lagSeconds)}`}.`;
}
