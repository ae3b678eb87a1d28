import { describe, expect, it } from 'vitest';
import { checkClusterDirectives } from '../../../src/server/cluster/cluster-directives.ts';
import { loadText } from './support.ts';

const valuesOf = (text: string) => loadText(text).config.values;

describe('cluster-seeds', () => {
  it('takes hosts with and without ports, apart by blanks, commas or lines', () => {
    expect(valuesOf('cluster-seeds "db-0.db:7000, 127.0.0.2" ::1\ncluster-seeds [::1]:7001,db')['cluster-seeds']).toEqual([
      { host: 'db-0.db', port: 7000 }, { host: '127.0.0.2', port: 0 }, { host: '::1', port: 0 }, { host: '::1', port: 7001 }, { host: 'db', port: 0 },
    ]);
  });

  it.each(['db:0', 'db:65536', 'db:', 'db 7000', '127.0.1', '[db]:1', 'redis://db'])('refuses %s', (seed) => {
    expect(() => valuesOf(`cluster-seeds ${seed}`)).toThrow(/Invalid seed/);
  });

  it.each([
    ['cluster-seeds db', 'needs cluster-enabled'],
    ['cluster-forward yes', 'needs cluster-enabled'],
    ['cluster-enabled yes\ncluster-replicas 1', 'need cluster-seeds'],
    ['cluster-enabled yes\ncluster-seeds db\ncluster-replicas 1\nrequirepass x', 'needs masterauth'],
  ])('stops the start with %j', (text, reason) => {
    expect(() => checkClusterDirectives(valuesOf(text))).toThrow(reason);
  });
});
