/** What a request can wait for between its read and its reply. The names are those of INFO, LATENCY and metrics. */
export const waitCauses = ['door', 'shard', 'execution', 'disk', 'replicas', 'forwarding'] as const;
export type WaitCause = (typeof waitCauses)[number];

/** The index of each in `waitCauses`. */
export const Cause = { door: 0, shard: 1, execution: 2, disk: 3, replicas: 4, forwarding: 5 } as const satisfies Record<WaitCause, number>;
