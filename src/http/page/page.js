/** Begins the page: takes in the figures that the node sends each second, and changes between the views. */
import { showClients } from './clients.js';
import { prepareConsole, showConsole } from './console.js';
import { byId, make, show } from './elements.js';
import { roleIn } from './group.js';
import { showIndexes } from './indexes.js';
import { prepareKeys, showKeys } from './keys.js';
import { keepFrame } from './live.js';
import { showOverview } from './overview.js';
import { showPrefixes } from './prefixes.js';
import { currentRoute } from './route.js';
import { prepareTiles } from './tiles.js';
import { longTime } from './units.js';

/** @typedef {{ level: string, summary: string, evidence?: string, detail: string }} Problem as in health/problem.ts */

/** @type {Record<string, () => unknown>} What opens each view. */
const views = { overview: () => undefined, keys: showKeys, clients: showClients, console: showConsole, indexes: showIndexes, prefixes: showPrefixes };

/** How long nothing may come before the page says so. A stream may end at any time, and browsers then open another. */
const silenceMs = 4000;

let source = listen();
/** @type {ReturnType<typeof setTimeout> | undefined} */
let silence;
let nodeName = location.host;

function listen() {
  const stream = new EventSource('/page/live');
  stream.addEventListener('message', ({ data }) => {
    expectMore();
    const frame = JSON.parse(data);
    keepFrame(frame);
    byId('overview').classList.remove('stale');
    if (frame.figures !== undefined) showNode(frame.figures.node, roleIn(frame.figures.group));
    showState(frame.problems ?? [{ level: 'unknown', summary: 'your user may not see the state of the node', detail: 'That needs INFO.' }]);
    showOverview(frame);
  });
  return stream;
}

function expectMore() {
  clearTimeout(silence);
  silence = setTimeout(() => {
    byId('overview').classList.add('stale');
    showState([{ level: 'down', summary: 'the node does not answer', detail: 'The figures below are old. The page resumes when the node is back.' }]);
    // Browsers give up after an answer that is no stream, as from a node that has no room for another client.
    if (source.readyState === EventSource.CLOSED) source = listen();
    expectMore();
  }, silenceMs);
}

/**
 * @param {any} node
 * @param {string | undefined} groupRole
 */
function showNode({ role, mode, port, uptimeSeconds, version }, groupRole) {
  nodeName = `${location.hostname}:${port}`;
  const place = groupRole !== undefined ? `${groupRole} in a group` : `${role === 'slave' ? 'replica' : 'primary'}${mode === 'cluster' ? ' in a cluster' : ''}`;
  show(byId('node'), [new Text([nodeName, place, `up for ${longTime(uptimeSeconds)}`, `version ${version}`].join(' · '))]);
}

/** @param {Problem[]} problems */
function showState(problems) {
  document.title = `${problems.some(({ level }) => level !== 'advice' && level !== 'unknown') ? '! ' : ''}${nodeName} – Tessera`;
  show(byId('state'), problems.length === 0 ? [make('p', {}, 'All is well.')] : problems.map(({ level, summary, evidence = '', detail }) => (
    make('p', { class: level }, make('b', {}, `${summary.replace(/^[a-z]+ /, (word) => word[0]?.toUpperCase() + word.slice(1))}.`), ` ${evidence} ${detail}`))));
}

function changeView() {
  const { view: named } = currentRoute();
  const wanted = Object.hasOwn(views, named) ? named : 'overview';
  for (const view of Object.keys(views)) {
    byId(view).hidden = view !== wanted;
    const link = /** @type {Element} */ (document.querySelector(`nav a[href="#${view}"]`));
    if (view === wanted) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  views[wanted]?.();
}

/**
 * 1 to 6 choose a view, and / the search for keys.
 * @param {KeyboardEvent} event
 */
function takeShortcut(event) {
  if (event.altKey || event.ctrlKey || event.metaKey || event.target instanceof HTMLInputElement || event.target instanceof HTMLSelectElement) return;
  const view = event.key === '/' ? 'keys' : Object.keys(views)[Number(event.key) - 1];
  if (view === undefined) return;
  event.preventDefault();
  if (byId(view).hidden) {
    history.pushState(null, '', `#${view}`);
    changeView();
  }
  if (event.key === '/') byId('search').querySelector('input')?.focus();
}

expectMore();
prepareTiles();
prepareKeys();
prepareConsole();
addEventListener('hashchange', changeView);
addEventListener('keydown', takeShortcut);
changeView();
