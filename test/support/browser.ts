/** A page in Chromium, driven over its DevTools protocol. It reaches nothing but 127.0.0.1. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants } from 'node:fs';
import { join } from 'node:path';
import { atExit } from './at-exit.ts';
import { makeTempDir } from './temp-dir.ts';
import { within } from './until.ts';

const words = [
  '--headless=new', '--no-sandbox', '--disable-gpu', '--remote-debugging-port=0', '--disable-background-networking', '--disable-component-update', '--disable-sync',
  '--no-first-run', '--no-default-browser-check', '--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1',
];

/** The path of Chromium; undefined where it is not installed. */
export const chromium = (process.env['PATH'] ?? '').split(':').map((folder) => join(folder, 'chromium')).find(isProgram);

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly params?: object;
  readonly result?: any;
}

export class Page {
  /** What the page has complained about: exceptions, and what its policy has forbidden. */
  readonly complaints: string[] = [];
  readonly #child: ChildProcess;
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, (result: any) => void>();
  readonly #tabs: { targetId: string; sessionId: string }[] = [];
  #lastId = 0;

  private constructor(child: ChildProcess, socket: WebSocket) {
    this.#child = child;
    this.#socket = socket;
    socket.addEventListener('message', ({ data }) => this.#take(JSON.parse(data as string) as Message));
  }

  static async open(url: string, width: number, height: number): Promise<Page> {
    const child = spawn(chromium!, [...words, `--user-data-dir=${makeTempDir('browser')}`, 'about:blank'], { stdio: ['ignore', 'ignore', 'pipe'] });
    atExit(() => child.kill('SIGKILL'));
    const address = await within('the browser is ready', new Promise<string>((resolve) => {
      let text = '';
      child.stderr.on('data', (bytes: Buffer) => {
        text += String(bytes);
        const found = /ws:\/\/\S+/.exec(text);
        if (found !== null) resolve(found[0]);
      });
    }), 30_000);
    const socket = new WebSocket(address);
    await new Promise((resolve) => { socket.addEventListener('open', resolve, { once: true }); });
    const page = new Page(child, socket);
    await page.openTab(url, width, height);
    return page;
  }

  /** Opens another tab, to which all calls then go. The earlier ones stay open. */
  async openTab(url: string, width: number, height: number): Promise<void> {
    const { targetId } = await this.#call('Target.createTarget', { url: 'about:blank' }, false);
    const { sessionId } = await this.#call('Target.attachToTarget', { targetId, flatten: true }, false);
    this.#tabs.push({ targetId, sessionId });
    for (const domain of ['Runtime', 'Log', 'Page']) await this.#call(`${domain}.enable`);
    await this.#call('Emulation.setDeviceMetricsOverride', {
      width, height, deviceScaleFactor: 1, mobile: width < 600,
    });
    await this.#call('Page.navigate', { url });
  }

  /** Closes the newest tab, and returns to the one before. */
  async closeTab(): Promise<void> {
    await this.#call('Target.closeTarget', { targetId: this.#tabs.pop()!.targetId }, false);
    await this.#call('Page.bringToFront');
  }

  /** Evaluates an expression in the page, and resolves with its value. */
  async evaluate(expression: string): Promise<any> {
    return (await this.#call('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true })).result.value;
  }

  async press(...keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      const event = { key, code: key, windowsVirtualKeyCode: { Tab: 9, Enter: 13 }[key] ?? 0 };
      await this.#call('Input.dispatchKeyEvent', { ...event, type: 'keyDown', text: key === 'Enter' ? '\r' : '' });
      await this.#call('Input.dispatchKeyEvent', { ...event, type: 'keyUp' });
    }
  }

  async type(text: string): Promise<void> {
    await this.#call('Input.insertText', { text });
  }

  async close(): Promise<void> {
    const ended = once(this.#child, 'exit');
    this.#socket.close();
    this.#child.kill();
    await ended;
  }

  async #call(method: string, params: object = {}, isForTab = true): Promise<any> {
    const id = ++this.#lastId;
    const answer = new Promise<any>((resolve) => { this.#waiting.set(id, resolve); });
    const sessionId = isForTab ? this.#tabs.at(-1)!.sessionId : undefined;
    this.#socket.send(JSON.stringify({ id, method, params, sessionId }));
    return await within(method, answer, 30_000);
  }

  #take({ id, method, params, result }: Message): void {
    if (id !== undefined) this.#waiting.get(id)!(result);
    else if (method === 'Runtime.exceptionThrown' || method === 'Log.entryAdded') this.complaints.push(JSON.stringify(params));
  }
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
