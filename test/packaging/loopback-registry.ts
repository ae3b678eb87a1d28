/**
 * An npm registry on loopback that knows no other: Verdaccio, which is fetched for the run. Verdaccio has no trusted publishing, so a proxy in front
 * of it plays GitHub's service for ID tokens, and npm's exchange of one for a token that may publish.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import { join } from 'node:path';
import { atExit } from '../support/at-exit.ts';
import { claimPort } from '../support/free-port.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

export interface Registry {
  readonly url: string;
  /** The variables of a job with the permission `id-token: write`. */
  readonly trustedJob: NodeJS.ProcessEnv;
}

const host = '127.0.0.1';

export async function startRegistry(): Promise<Registry> {
  const [port, innerPort] = [await claimPort(), await claimPort()];
  const [jobToken, idToken, token] = [randomUUID(), randomUUID(), await startVerdaccio(innerPort)];
  const proxy = createServer((request, response) => {
    const { url: path = '', method, headers } = request;
    const grant = (wanted: string, body: object): void => {
      if (headers.authorization === `Bearer ${wanted}`) response.end(JSON.stringify(body));
      else response.writeHead(401).end('{}');
    };
    if (path.startsWith('/-/id-token')) return grant(jobToken, { value: idToken });
    if (path.startsWith('/-/npm/v1/oidc/token/exchange/package/')) return grant(idToken, { token });
    const inner = forward({ host, port: innerPort, path, method, headers, agent: false });
    request.pipe(inner).on('response', (reply) => reply.pipe(response.writeHead(reply.statusCode!, reply.headers)));
  });
  await once(proxy.listen(port, host).unref(), 'listening');
  const url = `http://${host}:${port}/`;
  return { url, trustedJob: { GITHUB_ACTIONS: 'true', ACTIONS_ID_TOKEN_REQUEST_URL: `${url}-/id-token`, ACTIONS_ID_TOKEN_REQUEST_TOKEN: jobToken } };
}

/** Resolves with a token that may publish. */
async function startVerdaccio(port: number): Promise<string> {
  const dir = makeTempDir('registry');
  execFileSync('npm', ['install', '--prefix', dir, '--ignore-scripts', '--prefer-offline', '--no-audit', '--loglevel=error', 'verdaccio@6.10.4']);
  writeFileSync(join(dir, 'config.yaml'), JSON.stringify({
    listen: `${host}:${port}`, storage: './storage', max_body_size: '100mb', web: { enable: false }, auth: { htpasswd: { file: './users' } },
    uplinks: {}, packages: { '**': { access: '$all', publish: '$authenticated' } }, log: { type: 'stdout', level: 'fatal' },
  }));
  const child = spawn(process.execPath, ['node_modules/.bin/verdaccio', '--config', join(dir, 'config.yaml')], { cwd: dir, stdio: 'inherit' });
  child.unref();
  atExit(() => child.kill('SIGKILL'));
  const signUp = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ name: 'job', password: randomUUID() }) };
  const reply = await until('Verdaccio answers', () => fetch(`http://${host}:${port}/-/user/org.couchdb.user:job`, signUp).catch(() => undefined));
  return (await reply.json() as { token: string }).token;
}
