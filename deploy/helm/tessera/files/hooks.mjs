/** A pod's preStop hook. It waits until no other node needs this one to catch up. */
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

const { scheme, port } = JSON.parse(readFileSync(new URL('hooks.json', `file://${process.argv[1]}`), 'utf8'));
const { get } = await import(`node:${scheme}`);
/** The time that proxies get to take the pod out of the Service. */
const drainMs = 3000;
const retryMs = 500;
/** A server that takes longer to answer hangs. */
const answerMsMax = 30_000;

await delay(drainMs);
while (await isNeeded()) await delay(retryMs);

/** A server that does not answer is not needed. The certificate is not checked, since the server is in this pod. */
function isNeeded() {
  const options = { host: '127.0.0.1', port, path: '/health/may-stop', agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    const request = get({ ...options, signal: AbortSignal.timeout(answerMsMax) });
    request.on('response', (response) => resolve(response.resume().statusCode === 503));
    request.on('error', () => resolve(false));
  });
}
