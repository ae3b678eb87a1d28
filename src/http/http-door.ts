/**
 * The door for HTTP: what answers on `http-port`. It is loaded only where that is set. Every request that needs data is a client of the
 * front door for as long as it lasts (http-client.ts).
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { hostname } from 'node:os';
import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { TlsOptions, TLSSocket } from 'node:tls';
import { maxNewConnections, protectedMode } from '../protocol/errors.ts';
import { refuseForOrigin } from '../socket/admission.ts';
import { hostOf } from '../socket/peer-address.ts';
import { splitUrl, tokenIn } from './commands/read-commands.ts';
import { answerCommands } from './commands/redis-api.ts';
import { type Login, loginOf, loginOfToken } from './credentials.ts';
import { HttpClient } from './http-client.ts';
import { HttpError } from './http-error.ts';
import type { HttpHost } from './http-host.ts';
import { scrape } from './metrics/metrics.ts';
import { LivePage } from './live/page.ts';
import { answerPageCommands } from './live/page-commands.ts';
import { isBeyondOtherSites, refusalOfSite } from './other-sites.ts';
import { awaitTurn } from './pipelining.ts';
import { whyNotInSync, whyNotReady, whyNotStop } from './readiness.ts';
import { makeRequestServer } from './request-server.ts';
import { sendText } from './send-body.ts';

const needsCertificate = 'ERR clients of this server need a certificate: set tls-http yes, or give the user a password';
const methods = ['GET', 'HEAD', 'POST', 'PUT'];
/** The health checks. Each resolves with why it fails, or with ''. */
const checks = new Map<string, (host: HttpHost, query: string) => Promise<string>>([
  ['/health/ready', (host, query) => whyNotReady(host, new URLSearchParams(query).has('primary'))], ['/health/in-sync', whyNotInSync], ['/health/may-stop', whyNotStop],
  ['/health/live', ({ stuckShards }) => Promise.resolve(stuckShards.areAny ? 'the node is stuck' : '')],
]);
const defectLine = "An internal error ended a request over HTTP. Please report this line as a bug";
const loginAdvice =
  'You are not logged in: the user or the password is missing or wrong. Reload the page to try again.\n' +
  'With requirepass the user is "default".';
const missingHeader = 'ERR commands need a header such as Authorization: Bearer PASSWORD, with any word if there is no password';

export class HttpDoor {
  readonly #host: HttpHost;
  readonly #page: LivePage;
  readonly #greeted = new WeakSet<Socket>();
  #server: Server | undefined;
  /** How the server's connections begin. */
  #tls: TlsOptions | undefined;

  constructor(host: HttpHost) {
    this.#host = host;
    this.#page = new LivePage(host);
  }

  /** Serves a new connection, which does not read yet. With `tls` it begins with a handshake. */
  take(socket: Socket, tls: TlsOptions | undefined): void {
    if (this.#server === undefined || tls !== this.#tls) {
      // Connections that are there go on.
      this.#server?.close();
      this.#server = makeRequestServer(tls, (request, response) => void this.#answer(request, response));
      this.#tls = tls;
    }
    this.#server.emit('connection', socket);
    socket.resume();
  }

  /** Ends the connections that are between two requests. */
  close(): void {
    this.#server?.closeIdleConnections();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    response.setHeader('X-Content-Type-Options', 'nosniff');
    response.setHeader('Cache-Control', 'no-store');
    try {
      await awaitTurn(response);
      await this.#greet(request.socket);
      this.#admit(request);
      await this.#serve(request, response);
    } catch (error) {
      // Whoever has gone is not answered.
      if (request.socket.destroyed) return;
      if (!(error instanceof HttpError)) this.#host.logger.warning(defectLine, { error });
      refuse(response, error instanceof HttpError ? error : new HttpError(500, 'ERR internal error'));
    }
  }

  /** Lets connections from an address that makes too many wait for their turn, or refuses them, as `beyond-rates` says. */
  async #greet(socket: Socket): Promise<void> {
    const { throttle } = this.#host.door;
    if (!throttle.limitsConnections || this.#greeted.has(socket)) return;
    this.#greeted.add(socket);
    const waitMs = throttle.connectionWaitMs(hostOf(socket.remoteAddress));
    if (waitMs === Infinity) throw new HttpError(429, maxNewConnections);
    await delay(waitMs);
  }

  /** Throws HttpError for requests that are not answered, whatever they want. */
  #admit(request: IncomingMessage): void {
    const { socket } = request;
    const { access: { defaultUser }, config: { values } } = this.#host;
    const admission = { admit: () => true, isProtected: () => values['protected-mode'] && defaultUser.needsNoPassword };
    if (refuseForOrigin(admission, 'tcp', socket.remoteAddress) !== undefined) throw new HttpError(403, protectedMode);
    if (hasWrongCertificate(socket)) throw new HttpError(403, 'ERR the certificate is not valid');
    this.#refuseOtherSites(request, 'default');
  }

  /** Throws HttpError if a request that may act as this user could come from a page of another site. */
  #refuseOtherSites(request: IncomingMessage, userName: string): void {
    const { access, config: { values } } = this.#host;
    const user = access.find(userName);
    const isOpen = user !== undefined && user.isOn && user.needsNoPassword;
    const refusal = refusalOfSite(request, isOpen, [hostname().toLowerCase(), values['cluster-announce-hostname'].toLowerCase()]);
    if (refusal !== undefined) throw new HttpError(403, refusal);
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path, query] = splitUrl(request.url!);
    if (checks.has(path)) {
      const reason = await checks.get(path)!(this.#host, query);
      answerText(response, `${reason || 'ok'}\n`, reason === '' ? 200 : 503);
    } else if (path === '/metrics') {
      await this.#asClient(request, (client) => this.#sendMetrics(client, response));
    } else if (request.method === 'GET' && path === '/page/live') {
      await this.#asClient(request, (client) => this.#page.sendFigures(client, response));
    } else if (request.method === 'POST' && path === '/page/commands') {
      if (!isBeyondOtherSites(request.headers)) throw new HttpError(401, missingHeader);
      await this.#asClient(request, (client) => answerPageCommands(this.#host, client, request, response));
    } else if (request.method !== 'GET' || !(await this.#sendPage(request, response, path))) await this.#execute(request, response);
  }

  async #sendMetrics(client: HttpClient, response: ServerResponse): Promise<void> {
    const text = await scrape(this.#host, client);
    response.writeHead(200, { 'Content-Type': 'text/plain; version=0.0.4; charset=utf-8' });
    await sendText(client, response, [text]);
  }

  /** Sends a file of the live page. Browsers ask for a login where one is needed, and the page itself is where they are asked. */
  async #sendPage(request: IncomingMessage, response: ServerResponse, path: string): Promise<boolean> {
    if (path === '/') await this.#asClient(request, async () => undefined);
    return this.#page.sendFile(path, response);
  }

  async #execute(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (!methods.includes(request.method!)) throw new HttpError(405, 'ERR only GET, HEAD, POST and PUT are understood');
    const token = tokenIn(request.url!);
    const login = token === undefined ? this.#loginOf(request) : loginOfToken(token, this.#isUser);
    // The password in a URL shows that a request comes from no stranger's page, where there is one.
    const isProved = token !== undefined && this.#host.access.find(login!.user)?.needsNoPassword === false;
    if (!isProved && !isBeyondOtherSites(request.headers)) throw new HttpError(401, missingHeader);
    const bodyBytesMax = this.#host.config.values['proto-max-bulk-len'];
    await this.#asClient(request, (client) => answerCommands(client, request, response, bodyBytesMax), login);
  }

  readonly #isUser = (name: string): boolean => this.#host.access.find(name) !== undefined;

  #loginOf({ headers }: IncomingMessage): Login | undefined {
    return loginOf(headers.authorization, this.#isUser);
  }

  /** Whether a request would get at data with no proof at all, where every other client needs a certificate. */
  #evadesCertificates({ socket, url }: IncomingMessage, userName: string): boolean {
    const { access, config: { values } } = this.#host;
    const isGuarded = values.port === 0 && values['tls-port'] !== 0 && values['tls-auth-clients'] === 'yes';
    if (!isGuarded || 'encrypted' in socket || splitUrl(url!)[0] === '/metrics') return false;
    return access.find(userName)?.needsNoPassword === true;
  }

  /** Has a client of the request's user do something. It ends with that, and when the other side gives up. */
  async #asClient<Result>(request: IncomingMessage, act: (client: HttpClient) => Promise<Result>, login = this.#loginOf(request)): Promise<Result> {
    if (login !== undefined && login.user !== 'default') this.#refuseOtherSites(request, login.user);
    if (this.#evadesCertificates(request, login?.user ?? 'default')) throw new HttpError(403, needsCertificate);
    const client = await HttpClient.open(this.#host, request.socket, login);
    const close = (): void => client.close();
    if (request.socket.destroyed) close();
    request.socket.once('close', close);
    try {
      return await act(client);
    } finally {
      request.socket.off('close', close);
      client.close();
    }
  }
}

/** Whether the other side has shown a certificate that is not valid, where it need not show any (tls-auth-clients optional). */
function hasWrongCertificate(socket: Socket): boolean {
  return 'encrypted' in socket && !(socket as TLSSocket).authorized && (socket as TLSSocket).getPeerX509Certificate() !== undefined;
}

function answerText(response: ServerResponse, text: string, status = 200): void {
  response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8' });
  response.end(text);
}

/** Answers with a reason. The rest of a request that was refused is not read. */
function refuse(response: ServerResponse, { status, message }: HttpError): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  // A browser answers Basic with a dialog, and meanwhile leaves the page's script waiting as if the node were dead.
  const challenge = response.req.url!.startsWith('/page/') ? 'Bearer' : 'Basic realm="Tessera", charset="UTF-8"';
  const login = status === 401 ? { 'WWW-Authenticate': challenge } : {};
  const headers = { ...login, ...(response.req.complete ? {} : { Connection: 'close' }) };
  if (opensPage(response.req)) {
    response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', ...headers });
    response.end(`${status === 401 ? loginAdvice : `Tessera refuses the page. It says: ${message}`}\n`);
  } else {
    response.writeHead(status, { 'Content-Type': 'application/json', ...headers });
    response.end(JSON.stringify({ error: message }));
  }
}

/** Whether a browser asks for the live page, and so shows the response to a person. */
function opensPage({ method, url, headers }: IncomingMessage): boolean {
  return method === 'GET' && splitUrl(url!)[0] === '/' && headers.accept?.includes('text/html') === true;
}
