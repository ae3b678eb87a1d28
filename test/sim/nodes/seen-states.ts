/** The rare states that show from outside a node. The sources name those within (platform/rare-states.ts). */
export const seenStates = [
  'WATCH aborts a transaction',
  'a pop on several keys is served by a later push',
  'a pop on several keys times out',
  'a client leaves with a job that it has popped',
  'a client without a timeout gets a job',
  'a key of the history is evicted in an episode of faults',
  'keys come or go during a SCAN',
  'a write is refused at maxmemory',
  'keys are evicted while clients write',
] as const;
export type SeenState = (typeof seenStates)[number];
