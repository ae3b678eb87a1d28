import { expect, test } from 'vitest';
import { Layout } from '../../../src/channel/layout.ts';

function views(layout: Layout): ArrayBufferView[] {
  const first = layout.bytes(1);
  const partOf = layout.each(3, (part) => [part.words(17), part.floats(1)]);
  return [first, ...[0, 1, 2].flatMap(partOf), layout.text(64), layout.floats(9)];
}

test('views begin on cache lines, share none, and fill the size that was added up', () => {
  const buffer = new SharedArrayBuffer(Layout.bytesOf(views));
  const places = views(new Layout(buffer)).map(({ byteOffset, byteLength }) => [byteOffset, byteLength]);
  expect(places).toEqual([[0, 1], [64, 68], [192, 8], [256, 68], [384, 8], [448, 68], [576, 8], [640, 64], [704, 72]]);
  expect(buffer.byteLength).toBe(832);
});
