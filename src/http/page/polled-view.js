/** A view that asks the node again and again while it is open. */
import { byId, failure, make, note, show } from './elements.js';
import { lackOfRight } from './redis.js';

/** The number of times that such a view was opened. Only the last one goes on. */
let openings = 0;

/**
 * @param {string} id
 * @param {string[]} command what the user needs the right to
 * @param {number} periodMs
 * @param {() => Promise<Node[]>} draw
 */
export async function pollView(id, command, periodMs, draw) {
  const view = byId(id);
  const opening = ++openings;
  const isOpen = () => !view.hidden && opening === openings;
  show(view, [make('section', {}, note('Loading …'))]);
  const lack = await lackOfRight(...command);
  while (isOpen()) {
    const parts = lack === undefined
      ? await draw().catch((error) => [make('section', {}, failure(error))])
      : [make('section', {}, note(lack))];
    if (!isOpen()) return;
    show(view, parts);
    if (lack !== undefined) return;
    await new Promise((resolve) => { setTimeout(resolve, periodMs); });
  }
}
