/**
 * Keeps in contact with the node: reads the frame that it sends each second, and tells why none comes.
 *
 * Browsers open only six connections to a node, so its tabs share one stream. The newest tab reads it, since that one
 * has the latest login and needs the history, and passes everything on. A tab that hears nothing opens its own stream.
 */

/**
 * @typedef {{ kind: 'frame', frame: any } | { kind: 'silent' } | { kind: 'logged-out' }
 *   | { kind: 'refused', reason: string }} News
 */

/** After so long without a frame a tab opens a stream, and after `silenceMs` more it reports the silence. */
const [takeoverMs, silenceMs] = [2500, 2500];
const retryMs = 1000;

const tabs = new BroadcastChannel('live');
const rank = Date.now() + Math.random();
/** @type {AbortController | undefined} Ends the stream of this tab. */
let stream;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;
let isLoggedOut = false;
/** @type {(news: News) => void} */
let listener;

/** @param {(news: News) => void} onNews */
export function keepContact(onNews) {
  listener = onNews;
  tabs.addEventListener('message', ({ data }) => {
    if (stream !== undefined && data.rank < rank) return;
    closeStream();
    take(data.news);
  });
  reconnect();
}

/**
 * Resolves with a response that is OK. Rejects with a sentence for the user, without a request once the login is lost.
 * @param {string} path
 * @param {RequestInit} options
 */
export async function request(path, options) {
  const loggedOut = new Error('You are not logged in.');
  if (isLoggedOut) throw loggedOut;
  // A relative path would inherit `user:password@` from the page's address, which fetch rejects.
  const response = await fetch(location.origin + path, options).catch(() => { throw unanswered(options.signal); });
  if (response.ok) return response;
  if (response.status === 401) {
    closeStream();
    tell({ kind: 'logged-out' });
    throw loggedOut;
  }
  // A proxy in front of a dead node answers too, but not in this form.
  const { error } = await response.json().catch(() => ({}));
  throw typeof error === 'string' ? new Refusal(error) : unanswered(options.signal);
}

/** @param {AbortSignal | null | undefined} signal */
export function unanswered(signal) {
  return new Error(signal?.aborted ? 'Interrupted.' : 'The node does not answer.');
}

class Refusal extends Error {}

function reconnect() {
  closeStream();
  const { signal } = stream = new AbortController();
  wait(silenceMs, () => {
    listener({ kind: 'silent' });
    reconnect();
  });
  read(signal).catch((error) => {
    if (signal.aborted) return;
    listener(error instanceof Refusal ? { kind: 'refused', reason: error.message } : { kind: 'silent' });
    wait(retryMs, reconnect);
  });
}

/**
 * Resolves when the stream ends, which it may do at any time. Rejects if it has brought no frame.
 * @param {AbortSignal} signal
 */
async function read(signal) {
  const { body } = await request('/page/live', { signal });
  const reader = /** @type {ReadableStream} */ (body).pipeThrough(new TextDecoderStream()).getReader();
  for (let text = '', hasFrames = false; ;) {
    const { value } = await reader.read().catch(() => ({ value: undefined }));
    if (signal.aborted) return;
    if (value === undefined && !hasFrames) throw unanswered(signal);
    if (value === undefined) return wait(retryMs, reconnect);
    const events = (text + value).split('\n\n');
    text = events.pop() ?? '';
    hasFrames ||= events.length > 0;
    for (const event of events) tell({ kind: 'frame', frame: JSON.parse(event.slice('data: '.length)) });
  }
}

/** @param {News} news */
function tell(news) {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has no target.
  tabs.postMessage({ rank, news });
  take(news);
}

/** @param {News} news */
function take(news) {
  isLoggedOut = news.kind === 'logged-out';
  // Each further try would be a failed login in ACL LOG.
  if (isLoggedOut) clearTimeout(timer);
  else wait(takeoverMs, reconnect);
  listener(news);
}

function closeStream() {
  stream?.abort();
  stream = undefined;
}

/**
 * @param {number} ms
 * @param {() => void} act
 */
function wait(ms, act) {
  clearTimeout(timer);
  timer = setTimeout(act, ms);
}
