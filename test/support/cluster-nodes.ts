/** Reads what CLUSTER NODES says, line by line. */
export interface NodeLine {
  readonly id: string;
  readonly port: number;
  readonly busPort: number;
  readonly flags: string;
  readonly primaryId: string;
  readonly epoch: number;
  readonly isLinked: boolean;
  readonly slots: string;
}

export function nodeLines(text: string): NodeLine[] {
  return text.trim().split('\n').map((line) => {
    const [id, address, flags, primaryId, , , epoch, link, ...slots] = line.split(' ') as [string, string, string, string, ...string[]];
    const [, port, busPort] = /:(\d+)@(\d+)/.exec(address) ?? [];
    return { id, port: Number(port), busPort: Number(busPort), flags, primaryId, epoch: Number(epoch), isLinked: link === 'connected', slots: slots.join(' ') };
  });
}
