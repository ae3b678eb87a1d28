/** A load generator that takes next to no CPU time: it sends the same bytes again and again, and counts the bytes of replies without reading them. */
import { connect } from 'node:net';

export interface Flood {
  readonly clientCount: number;
  /** The number of pipelines that each client sends, one after the other. */
  readonly pipelineCount: number;
  /** Returns what a client sends each time. */
  readonly pipeline: (client: number) => Buffer;
  /** The length of the replies to one pipeline. */
  readonly replyBytes: number;
}

const readBuffer = Buffer.alloc(256 * 1024);
const silenceMs = 30_000;

/** Resolves with the seconds that it took. Rejects if replies have another length, as errors do. */
export async function flood(port: number, { clientCount, pipelineCount, pipeline, replyBytes }: Flood): Promise<number> {
  const pipelines = Array.from({ length: clientCount }, (_, client) => pipeline(client));
  const startMs = performance.now();
  await Promise.all(pipelines.map((bytes) => new Promise<void>((resolve, reject) => {
    let [left, missing] = [pipelineCount, replyBytes];
    const callback = (count: number): boolean => {
      if ((missing -= count) > 0) return true;
      if (missing < 0) socket.destroy(new Error('the replies are longer than expected'));
      else if (--left > 0) socket.write(bytes);
      else socket.end(resolve);
      missing = replyBytes;
      return true;
    };
    const socket = connect({ host: '127.0.0.1', port, noDelay: true, onread: { buffer: readBuffer, callback } });
    socket.on('error', reject).setTimeout(silenceMs, () => socket.destroy(new Error('the replies are shorter than expected'))).write(bytes);
  })));
  return (performance.now() - startMs) / 1000;
}
