import { Request } from '../../../src/protocol/request.ts';
import { describe, expect, it } from 'vitest';
import { NewsKind, NewsReader, NewsWriter } from '../../../src/channel/news.ts';

function read(writer: NewsWriter): string[] {
  const reader = new NewsReader();
  reader.start(new Int32Array(writer.bytes.buffer), writer.bytes, 0, writer.length);
  const found: string[] = [];
  while (reader.next()) {
    const second = reader.bytes.subarray(reader.offset + reader.firstLength).subarray(0, reader.secondLength);
    found.push([reader.kind, reader.event, reader.db, Buffer.from(reader.first()), Buffer.from(second)].join(' '));
  }
  return found;
}

function publishing(...texts: string[]): Request {
  return Request.of(0, ['PUBLISH', ...texts].map((text) => Buffer.from(text)));
}

describe('news', () => {
  it('keep a long command of a script whole', () => {
    const writer = new NewsWriter();
    writer.text(NewsKind.scriptCall, 'x'.repeat(10_000), 1);
    expect(read(writer)).toEqual([`${NewsKind.scriptCall} 0 1 ${'x'.repeat(10_000)} `]);
  });

  it('are selected by the doors that they are for', () => {
    const writer = new NewsWriter();
    for (const [doors, channel] of [[0b011, 'a'], [0b110, 'bb'], [0b010, 'ccccc']] as const) writer.to(doors).arguments(NewsKind.message, publishing(channel, ''));
    const channelsOf = (door: number): string[] => {
      const selected = new NewsWriter();
      selected.select(writer, 0, writer.length, door);
      return read(selected).map((entry) => entry.split(' ')[3]!);
    };
    expect([0, 1, 2, 3].map(channelsOf)).toEqual([['a'], ['a', 'bb', 'ccccc'], ['bb'], []]);
    expect([writer.someDoors, writer.commonDoors]).toEqual([0b111, 0b010]);
  });

  it('are read as they were written, whatever their lengths', () => {
    const writer = new NewsWriter();
    for (let length = 0; length < 9; length++) writer.keyEvent(length, 65_535 - length, Buffer.from(`--${'k'.repeat(length)}--`), 2, length);
    writer.databases();
    writer.arguments(NewsKind.message, publishing('channel', 'x'.repeat(10_000)));
    writer.arguments(NewsKind.shardMessage, publishing('c', ''));
    expect(read(writer)).toEqual([
      ...Array.from({ length: 9 }, (_, i) => `${NewsKind.keyEvent} ${i} ${65_535 - i} ${'k'.repeat(i)} `),
      `${NewsKind.databases} 0 0  `, `${NewsKind.message} 0 0 channel ${'x'.repeat(10_000)}`, `${NewsKind.shardMessage} 0 0 c `,
    ]);
    writer.clear();
    expect(writer.length).toBe(0);
  });

  it('list the fields of an event as subscribers read them, however long the list is', () => {
    const writer = new NewsWriter();
    writer.keyEvent(1, 0, Buffer.from('hash'), 0, 4);
    for (const name of ['a', '', '-field-', 'f'.repeat(5000)]) writer.field(Buffer.from(`--${name}`), 2, name.length);
    writer.databases();
    writer.keyEvent(2, 3, Buffer.from('k'), 0, 1);
    writer.field(Buffer.from('last'), 0, 4);
    expect(read(writer)).toEqual([
      `${NewsKind.keyEvent} 1 0 hash 1:a,0:,7:-field-,5000:${'f'.repeat(5000)}`, `${NewsKind.databases} 0 0  `, `${NewsKind.keyEvent} 2 3 k 4:last`,
    ]);
  });
});
