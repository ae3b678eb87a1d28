/**
 * The limits up to which values stay in their compact form, and what streams remember. Each limit is declared here alone, with the directive
 * of cluster.conf that sets it and its value without a configuration.
 */
export const valueLimits = {
  hashMaxListpackEntries: { directive: 'hash-max-listpack-entries', usual: 512 },
  hashMaxListpackValue: { directive: 'hash-max-listpack-value', usual: 64 },
  listMaxListpackSize: { directive: 'list-max-listpack-size', usual: -2 },
  listCompressDepth: { directive: 'list-compress-depth', usual: 0 },
  setMaxIntsetEntries: { directive: 'set-max-intset-entries', usual: 512 },
  setMaxListpackEntries: { directive: 'set-max-listpack-entries', usual: 128 },
  setMaxListpackValue: { directive: 'set-max-listpack-value', usual: 64 },
  zsetMaxListpackEntries: { directive: 'zset-max-listpack-entries', usual: 128 },
  zsetMaxListpackValue: { directive: 'zset-max-listpack-value', usual: 64 },
  streamNodeMaxBytes: { directive: 'stream-node-max-bytes', usual: 4096 },
  streamNodeMaxEntries: { directive: 'stream-node-max-entries', usual: 100 },
  /** The time in seconds for which a stream remembers what its producers have sent. */
  streamIdmpDuration: { directive: 'stream-idmp-duration', usual: 100 },
  streamIdmpMaxSize: { directive: 'stream-idmp-maxsize', usual: 100 },
} as const;

export type ValueLimits = Readonly<Record<keyof typeof valueLimits, number>> & {
  /** 1 while value-compression is on. */
  readonly valueCompression?: number;
  /** Tests lower the size from which a value is logged in several effects (commands/emit-entry.ts). */
  readonly effectBytesMax?: number;
};

export const defaultLimits = Object.fromEntries(Object.entries(valueLimits).map(([name, { usual }]) => [name, usual])) as ValueLimits;
