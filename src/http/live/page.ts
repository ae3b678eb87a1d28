/**
 * Serves the live page. Its files are sent as they are, and nothing in them comes from what users have stored: that is fetched by the
 * page's script, which makes text of it and never markup.
 */
import type { ServerResponse } from 'node:http';
import { listProgramFolder, readProgramFile } from '../../base/program-files.ts';
import type { HttpClient } from '../http-client.ts';
import type { HttpHost } from '../http-host.ts';
import { Collector } from './collector.ts';

const types: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8', css: 'text/css; charset=utf-8', js: 'text/javascript; charset=utf-8', svg: 'image/svg+xml',
};

const policy = [
  "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'", "connect-src 'self'", "base-uri 'none'",
  "form-action 'none'", "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ');

interface PageFile {
  readonly type: string;
  readonly content: Buffer;
}

export class LivePage {
  readonly #collector: Collector;
  /** The files by their paths. */
  #files: ReadonlyMap<string, PageFile> | undefined;

  constructor(host: HttpHost) {
    this.#collector = new Collector(host);
  }

  /** Sends a file of the page. Returns false if there is none of this path. */
  sendFile(path: string, response: ServerResponse): boolean {
    const file = path === '/' || path.startsWith('/page/') ? (this.#files ??= readFiles()).get(path) : undefined;
    if (file === undefined) return false;
    response.writeHead(200, { 'Content-Type': file.type, 'Content-Security-Policy': policy, 'Referrer-Policy': 'no-referrer' });
    response.end(file.content);
    return true;
  }

  /** Sends the figures of each second to a viewer, who stays a client until one side goes or the login is revoked. */
  async sendFigures(client: HttpClient, response: ServerResponse): Promise<void> {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    response.flushHeaders();
    const leave = this.#collector.join({
      login: client.login,
      // A viewer that is slow to read misses some.
      send: (json) => {
        if (!client.isLoginValid) client.close();
        if (client.socket.destroyed || response.writableNeedDrain) return false;
        response.write(`data: ${json}\n\n`);
        return true;
      },
    });
    await new Promise<void>((resolve) => {
      if (client.socket.destroyed) resolve();
      client.onClose = resolve;
      response.once('close', resolve);
    });
    leave();
    response.end();
  }
}

function readFiles(): ReadonlyMap<string, PageFile> {
  return new Map(listProgramFolder(folder).flatMap((name) => {
    const type = types[name.split('.').at(-1)!];
    return type === undefined ? [] : [[name === 'page.html' ? '/' : `/page/${name}`, { type, content: readProgramFile(new URL(name, folder)) }] as const];
  }));
}

/** The page's files lie beside the folder of this one, and beside the bundle. */
const folder = new URL(import.meta.url.endsWith('.ts') ? '../page/' : './page/', import.meta.url);
