import { expect, it } from 'vitest';
import { Flight } from '../../../../src/cluster/migration/flight.ts';

it('the bytes of the last round trip are travelling, unless they queue behind an overdue piece', () => {
  const flight = new Flight();
  flight.noteSent(0, 100);
  expect(flight.travellingBytes(10)).toBe(0);
  flight.noteSent(100, 2e6);
  flight.noteSent(150, 1e6);
  flight.noteAnswered(160);
  expect([flight.travellingBytes(200), flight.travellingBytes(420)]).toEqual([3e6, 0]);
  flight.noteAnswered(420);
  expect(flight.travellingBytes(420)).toBe(1e6);
});
