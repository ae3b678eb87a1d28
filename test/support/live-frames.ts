/** Reads what a viewer of the live page is sent, and sends commands as the page does. */
import { request } from 'node:http';
import { type Answer, ask } from './http-request.ts';

/** Resolves with the first frame that is wanted. */
export async function firstFrame(port: number, isWanted: (frame: any) => boolean = () => true, login = ''): Promise<any> {
  return await new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, path: '/page/live', headers: headersOf(login), agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (more: string) => {
        const events = (text + more).split('\n\n');
        text = events.pop()!;
        const frame = events.map((event) => JSON.parse(event.slice('data: '.length))).find(isWanted);
        if (frame === undefined) return;
        sent.destroy();
        resolve(frame);
      });
    });
    sent.once('error', reject).end();
  });
}

export async function pageCommands(port: number, commands: unknown, { db = 0, node = '', login = '' } = {}): Promise<Answer> {
  const headers = { 'content-type': 'application/json', ...headersOf(login) };
  return await ask(port, '/page/commands', { method: 'POST', headers, body: JSON.stringify({ db, node, commands }) });
}

/** `login` is `user:password`, or ''. */
function headersOf(login: string): Record<string, string> {
  return login === '' ? {} : { authorization: `Basic ${btoa(login)}` };
}
