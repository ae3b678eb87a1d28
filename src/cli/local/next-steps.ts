/** Returns what a person can do with a running cluster or group, as commands to copy. */
import type { KeptData, LocalNode } from './local-nodes.ts';
import type { Paint } from '../table.ts';

const notes: Readonly<Record<KeptData, readonly string[]>> = {
  writes: [],
  snapshots: ['', 'A stop saves the data. To keep every write even when a node dies: create … -- --appendonly yes'],
  nothing: ['', 'To keep data in files: create … -- --appendonly yes'],
};

export function nextSteps({ kind, host, port, kept, access }: LocalNode, dir: string, paint: Paint): string[] {
  const password = access.login === undefined ? '' : ' --askpass';
  const { certFile = '', keyFile = '', caFile = '' } = access.tls ?? {};
  const tls = access.tls === undefined ? '' : ` --tls --cert ${shellWord(certFile)} --key ${shellWord(keyFile)} --cacert ${shellWord(caFile)}`;
  const self = `${selfName(process.env['npm_lifecycle_event'])} ${kind}`;
  const steps = [
    [`redis-cli${kind === 'cluster' ? ' -c' : ''} -h ${host} -p ${port}${tls}${password}`, 'use it'],
    [`${self} status --dir ${shellWord(dir)}`, 'look at it'],
    [`${self} stop --dir ${shellWord(dir)}`, kept === 'nothing' ? 'stop it; the data is in memory only' : 'stop it; start it again with start'],
  ] as const;
  const width = Math.max(...steps.map(([command]) => command.length));
  return [
    ...steps.map(([command, purpose]) => `  ${command.padEnd(width)}  ${paint('dim', `# ${purpose}`)}`),
    ...notes[kept],
  ];
}

/** Returns how this program was called, so that its next call can be copied. */
export function selfName(npmEvent: string | undefined): string {
  if (npmEvent === 'start') return 'npm start --';
  return npmEvent === 'npx' ? 'npx tessera-server' : 'tessera';
}

function shellWord(text: string): string {
  return /^[\w./@%+=:,~-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
