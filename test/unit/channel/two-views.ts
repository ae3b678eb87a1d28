import { Layout } from '../../../src/channel/layout.ts';

/** Returns a part of new shared memory as each of two threads has it. Other memory lies before it. */
export function twoViews<Part>(make: (layout: Layout) => Part): [Part, Part] {
  const buffer = new SharedArrayBuffer(64 + Layout.bytesOf(make));
  return [make(new Layout(buffer, 64)), make(new Layout(buffer, 64))];
}
