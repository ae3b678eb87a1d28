/**
 * Makes `step` an entry of the door's ordered list, from which alone listeners may be sent anything (door/deliveries.ts). Returns true if
 * nothing was before it, so that it has already run.
 */
export type InOrder = (step: () => void) => boolean;
