/** Begins the page: takes in the figures that the node sends each second, and changes between the views. */
import { exact } from './bytes.js';
import { showClients } from './clients.js';
import { prepareConsole, showConsole } from './console.js';
import { keepContact } from './contact.js';
import { byId, make, show } from './elements.js';
import { roleIn } from './group.js';
import { showIndexes } from './indexes.js';
import { withdrawSweep } from './key-sweep.js';
import { prepareKeys, showKeys } from './keys.js';
import { keepFrame } from './live.js';
import { showOverview } from './overview.js';
import { showPrefixes } from './prefixes.js';
import { currentRoute } from './route.js';
import { prepareTiles } from './tiles.js';
import { longTime } from './units.js';

/** @typedef {{ level: string, summary: string, evidence?: string, detail: string }} Problem as in health/problem.ts */

/**
 * What shows each view. `readsAnew` is false while the user moves within a view, which may then keep what it has read.
 * @type {Record<string, (readsAnew: boolean) => unknown>}
 */
const views = { overview: () => undefined, keys: showKeys, clients: showClients, console: showConsole, indexes: showIndexes, prefixes: showPrefixes };

let nodeName = location.host;
let shownView = '';
/**
 * Tells the node's process, whether it serves, and the user; '' without contact. What was read before this has changed
 * is old.
 * @type {string | undefined}
 */
let era;

/** @param {import('./contact.js').News} news */
function takeNews(news) {
  document.body.classList.toggle('stale', news.kind !== 'frame');
  if (news.kind !== 'frame') {
    era = '';
    withdrawSweep();
    if (news.kind === 'logged-out') show(byId('user'), []);
    showState([problemOf(news)]);
    return;
  }
  const { frame } = news;
  /** @type {Problem[]} */
  const problems = frame.problems
    ?? [{ level: 'unknown', summary: 'your user may not see the state of the node', detail: 'That needs INFO.' }];
  keepFrame(frame);
  if (frame.figures !== undefined) showNode(frame.figures.node, roleIn(frame.figures.group));
  show(byId('user'), [new Text('user '), exact(frame.user)]);
  showState(problems);
  showOverview(frame);
  const before = era;
  era = `${frame.process} ${frame.isServing} ${frame.user}`;
  if (before === undefined || before === era) return;
  withdrawSweep();
  views[shownView]?.(true);
}

/**
 * @param {Exclude<import('./contact.js').News, { kind: 'frame' }>} news
 * @returns {Problem}
 */
function problemOf(news) {
  const [summary, advice] = news.kind === 'logged-out' ? ['you are not logged in', 'Reload the page to log in.']
    : news.kind === 'refused' ? ['the node refuses the page', `It says: ${news.reason}`]
      : ['the node does not answer', 'The page resumes when the node is back.'];
  return { level: 'down', summary, detail: `What is shown below is old. ${advice}` };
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
  const readsAnew = wanted !== shownView;
  shownView = wanted;
  views[wanted]?.(readsAnew);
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

keepContact(takeNews);
prepareTiles();
prepareKeys();
prepareConsole();
addEventListener('hashchange', changeView);
addEventListener('keydown', takeShortcut);
changeView();
