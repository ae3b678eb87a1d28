import { describe, expect, it } from 'vitest';
import { requestOf } from '../../support/command-line.ts';

function parse(line: string, environment: Record<string, string> = {}) {
  return requestOf(['cluster', ...line.split(' ')], environment);
}

function parseBackup(line: string) {
  return requestOf(['backup', ...line.split(' ')], { REDISCLI_AUTH: 'a' });
}

describe('tessera cluster create', () => {
  it('needs a directory only', () => {
    const defaults = { action: 'create', dir: '/c', nodeCount: 3, replicaCount: 0, hasWitness: false, basePort: 7000, baseBusPort: 17_000, shardCount: undefined, tls: undefined, directives: [] };
    for (const line of ['create --dir /c', 'create -d /c', 'create /c', 'create --dir=/c']) expect(parse(line)).toEqual(defaults);
  });

  it('takes numbers and directives for every node', () => {
    expect(parse('create -d /c --nodes 5 -p 8000 --shards 2 -- --maxmemory 1gb --save  --bind a b')).toEqual({
      action: 'create', dir: '/c', nodeCount: 5, replicaCount: 0, hasWitness: false, basePort: 8000, baseBusPort: 18_000, shardCount: 2, tls: undefined, directives: ['maxmemory "1gb"', 'save ""', 'bind "a" "b"'],
    });
  });

  it('has a port for each replica, and for a witness', () => {
    expect(() => parse('create -d /c -r 2 --witness -p 55527')).toThrow("--base-port is a number from 1 to 55526, not '55527'");
    expect(parse('create -d /c --replicas 2 -p 55527')).toMatchObject({ nodeCount: 3, replicaCount: 2 });
    expect(() => parse('create -d /c -r 2 -p 55528')).toThrow("--base-port is a number from 1 to 55527, not '55528'");
    expect(() => parse('create -d /c -n 50 -r 2')).toThrow("--replicas is a number from 0 to 1, not '2'");
  });

  it('takes certificates for TLS', () => {
    expect(parse('create -d /c --tls --tls-cert-file a --tls-key-file b --tls-ca-cert-file c')).toMatchObject({ tls: { certFile: 'a', keyFile: 'b', caFile: 'c' } });
  });

  it('leaves room for the bus ports', () => {
    expect(parse('create -d /c -n 2 -p 55534')).toMatchObject({ basePort: 55_534 });
    expect(() => parse('create -d /c -n 2 -p 55535')).toThrow("--base-port is a number from 1 to 55534, not '55535'");
    expect(parse('create -d /c -n 2 -p 65534 --bus-port 30000')).toMatchObject({ basePort: 65_534, baseBusPort: 30_000 });
    expect(() => parse('create -d /c -p 7000 --bus-port 7002')).toThrow('--base-port and --bus-port are less than 3 apart: each node needs one of both');
  });
});

describe('tessera cluster status', () => {
  const plain = { action: 'status', access: {}, asJson: false, showsShards: false };

  it.each([
    ['127.0.0.1:7000', { host: '127.0.0.1', port: 7000 }],
    ['[::1]:7000', { host: '::1', port: 7000 }],
    ['::1:7000', { host: '::1', port: 7000 }],
    [':7000', { host: '127.0.0.1', port: 7000 }],
    ['db.example.com:1', { host: 'db.example.com', port: 1 }],
    ['--dir /c', { dir: '/c' }],
    ['-s /run/s', { socketPath: '/run/s' }],
  ])('of %s', (words, from) => {
    expect(parse(`status ${words}`)).toEqual({ ...plain, from });
  });

  it('takes the login as redis-cli does', () => {
    expect(parse('status :1 -a secret')).toMatchObject({ access: { login: { user: undefined, password: 'secret' } } });
    expect(parse('status :1 --user ann --pass secret', { REDISCLI_AUTH: 'other' })).toMatchObject({ access: { login: { user: 'ann', password: 'secret' } } });
    expect(parse('status --dir /c', { REDISCLI_AUTH: 'other' })).not.toHaveProperty('access.login');
    expect(parse('status :1', { REDISCLI_AUTH: 'secret' })).toMatchObject({ access: { login: { user: undefined, password: 'secret' } } });
  });

  it('takes TLS as redis-cli does', () => {
    expect(parse('status :1 --tls --cert c --key k --cacert a --sni n --insecure --json --shards')).toMatchObject({
      access: { tls: { certFile: 'c', keyFile: 'k', caFile: 'a', serverName: 'n', insecure: true } }, asJson: true, showsShards: true,
    });
  });
});

describe('tessera cluster', () => {
  it('starts and stops a directory', () => {
    expect(parse('start --dir /c')).toEqual({ action: 'start', dir: '/c' });
    expect(parse('stop /c')).toEqual({ action: 'stop', dir: '/c' });
  });

  it.each([
    ['create', 'DIR is missing: the directory, in which each node has its files in DIR/<port>'],
    ['create --dir', '--dir needs a value: DIR'],
    ['create --dir /c /d', "'/d' is one word too many, since --dir stands for DIR"],
    ['create --dir /c --nodes 0', "--nodes is a number from 1 to 100, not '0'"],
    ['create --dir /c --nodes three', "--nodes is a number from 1 to 100, not 'three'"],
    ['create --dir /c --nodes=-1', "--nodes is a number from 1 to 100, not '-1'"],
    ['create --dir /c --base-port 59999', "--base-port is a number from 1 to 55533, not '59999'"],
    ['create --dir /c --shards 129', "--shards is a number from 1 to 128, not '129'"],
    ['create --dir /c --tls --tls-cert-file a --tls-key-file b', '--tls needs --tls-cert-file, --tls-key-file and --tls-ca-cert-file'],
    ['create --dir /c --tls-cert-file a', '--tls-cert-file is for --tls'],
    ['create --dir /c --colour', "unknown option '--colour'"],
    ['create --dir /c -- maxmemory 1gb', "a directive begins with --, 'maxmemory' does not"],
    ['create --dir /c -- --version', "'--version' is no directive"],
    ['stop', 'DIR is missing: the directory, in which each node has its files in DIR/<port>'],
    ['stop --dir /c -- --maxmemory 1gb', "'--maxmemory' is one word too many, since --dir stands for DIR"],
    ['status', 'SERVER is missing: HOST:PORT of any member, or --dir DIR'],
    ['status :1 --dir /c', "':1' is one word too many, since --dir stands for SERVER"],
    ['status :0', "the port is a number from 1 to 65535, not '0'"],
    ['status :1 --cert c', '--cert and --key belong together'],
  ])('refuses: %s', (line, message) => {
    expect(() => parse(line)).toThrow(expect.objectContaining({ name: 'UsageError', message }) as Error);
  });
});

describe('tessera backup', () => {
  it('takes a node and a file, and how to get in', () => {
    const login = { user: undefined, password: 'a' };
    expect(parseBackup(':7000 /f')).toEqual({ action: 'backup', from: { host: '127.0.0.1', port: 7000 }, path: '/f', access: { login }, isNodeOnly: false });
    expect(parseBackup('-s /sock /f')).toEqual({ action: 'backup', from: { socketPath: '/sock' }, path: '/f', access: { login }, isNodeOnly: false });
    expect(parseBackup('[::1]:1 /f --pass b --user c --tls')).toMatchObject({ from: { host: '::1' }, access: { login: { user: 'c', password: 'b' }, tls: { insecure: false } } });
  });

  it.each([
    [':1', expect.stringMatching(/^FILE is missing: /)], [':1 /f /g', "'/g' is one word too many"],
    ['/f :1', expect.stringContaining('a server is written')],
    ['-s /sock :1 /f', "'/f' is one word too many, since --socket stands for SERVER"],
    [':1 /f --cert c', '--cert and --key belong together'],
  ])('refuses: %s', (line, message) => {
    expect(() => parseBackup(line)).toThrow(expect.objectContaining({ name: 'UsageError', message }) as Error);
  });
});
