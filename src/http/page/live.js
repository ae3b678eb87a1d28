/** Keeps what the node has sent last, for the views that do not follow each second. */

const { promise: hasCome, resolve } = Promise.withResolvers();
/** @type {any} */
let latest;

/** @param {any} frame */
export function keepFrame(frame) {
  latest = frame;
  resolve(undefined);
}

/** Resolves with the latest frame, once there is one. */
export async function latestFrame() {
  await hasCome;
  return latest;
}

/**
 * Returns a member's `host:port`. A node that is alone does not know its own address.
 * @param {{ address: string }} member
 */
export function nameOf({ address }) {
  return address.startsWith(':') ? location.hostname + address : address;
}
