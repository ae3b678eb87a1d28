/**
 * What a pod does beside its server, over the HTTP port.
 *
 *   before-stop      waits until no other member needs this one to catch up
 *   share-settings   gives the group those directives that an upgrade has changed, since it would keep the values that it has
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

/** `sharedFile` has what the chart had when the directives were last shared, so that a mere restart takes no CONFIG SET back. */
const { scheme, port, passwordFile, sharedFile, settings } = JSON.parse(readFileSync(new URL('hooks.json', `file://${process.argv[1]}`), 'utf8'));
const { request } = await import(`node:${scheme}`);
/** The time that proxies get to take the pod out of the Service. */
const drainMs = 3000;
const retryMs = 500;
/** Errors that no later try can mend. Such a directive is a member's own, and in force by its file. */
const isOwn = /immutable|protected config|Unknown option/;

await (process.argv[2] === 'before-stop' ? beforeStop() : shareSettings());

async function beforeStop() {
  await delay(drainMs);
  while ((await ask('/health/may-stop')).status === 503) await delay(retryMs);
}

async function shareSettings() {
  while ((await ask('/health/in-sync')).status !== 200) await delay(retryMs);
  const [before, shared] = [readShared(), {}];
  for (const [name, lines] of Map.groupBy(settings, ([directive]) => directive)) {
    const value = lines.map(([, words]) => words.replace(/^"(.*)"$/, '$1')).join(' ');
    shared[name] = value;
    if (before[name] === value) continue;
    let answer;
    while ((answer = await ask('/', ['CONFIG', 'SET', name, value])).status !== 200 && !/CONFIG SET|unknown command|NOPERM/.test(answer.body)) await delay(retryMs);
    if (answer.status === 200) console.log(`The chart has set ${name}`);
    else if (!isOwn.test(answer.body)) {
      console.error(`The group has not taken ${name}: ${answer.body}`);
      delete shared[name];
    }
  }
  writeFileSync(sharedFile, JSON.stringify(shared));
}

function readShared() {
  try {
    return JSON.parse(readFileSync(sharedFile, 'utf8'));
  } catch {
    return {};
  }
}

/** The file may be in UTF-16 or have a byte order mark, as for the server. */
function password() {
  const bytes = readFileSync(passwordFile);
  const encoding = bytes[0] === 0xfe || bytes[0] === 0 ? 'utf-16be' : bytes[0] === 0xff || bytes[1] === 0 ? 'utf-16le' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes).replace(/[\r\n]+$/, '');
}

/** Resolves with the status 0 if the server does not answer. The certificate is not checked, since the server is in this pod. */
function ask(path, command) {
  const login = command && { method: 'POST', auth: `default:${password()}`, headers: { 'Content-Type': 'application/json' } };
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, agent: false, rejectUnauthorized: false, ...login }, resolve).on('error', reject).end(command && JSON.stringify(command));
  }).then(async (response) => ({ status: response.statusCode, body: await text(response) })).catch(() => ({ status: 0, body: '' }));
}
