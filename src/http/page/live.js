/** Keeps what the node has sent last, for the views that do not follow each second. */

const { promise: hasCome, resolve } = Promise.withResolvers();
/** @type {any} */
let latest;
const frames = new EventTarget();

/** @param {any} frame */
export function keepFrame(frame) {
  latest = frame;
  resolve(undefined);
  frames.dispatchEvent(new Event('frame'));
}

/**
 * Resolves when the next frame has come. Rejects with the signal's reason.
 * @param {AbortSignal} signal
 */
export function nextFrame(signal) {
  return new Promise((onFrame, reject) => {
    frames.addEventListener('frame', onFrame, { once: true, signal });
    signal.addEventListener('abort', () => reject(signal.reason));
  });
}

/** Resolves with the latest frame, once there is one. */
export async function latestFrame() {
  await hasCome;
  return latest;
}

/**
 * Returns the primaries of the cluster, or else this node. `node` is what a target needs.
 * @param {any} frame
 * @returns {{ node: string, name: string }[]}
 */
export function primariesOf({ cluster }) {
  /** @type {any[]} */
  const primaries = cluster?.members.filter((/** @type {any} */ member) => member.slotCount > 0) ?? [];
  if (primaries.length === 0) return [{ node: '', name: '' }];
  return primaries.map((member) => ({ node: member.id, name: nameOf(member) }));
}

/**
 * Returns a member's `host:port`. A node that is alone does not know its own address.
 * @param {{ address: string }} member
 */
export function nameOf({ address }) {
  return address.startsWith(':') ? location.hostname + address : address;
}
