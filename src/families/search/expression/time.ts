/** Prints and reads times in UTC with the conversions of C's `strftime` and `strptime`, in the C locale. */

const months = ['January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'];
const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const shorthands: Readonly<Record<string, string>> = {
  F: '%Y-%m-%d', T: '%H:%M:%S', X: '%H:%M:%S', R: '%H:%M', D: '%m/%d/%y', x: '%m/%d/%y', r: '%I:%M:%S %p', c: '%a %b %e %H:%M:%S %Y', h: '%b',
};
const dayMs = 86_400_000;

const padded = (value: number, length = 2, filler = '0'): string => String(value).padStart(length, filler);

const printers: Readonly<Record<string, (date: Date) => string | number>> = {
  'Y': (date) => date.getUTCFullYear(),
  'y': (date) => padded(date.getUTCFullYear() % 100),
  'C': (date) => padded(Math.floor(date.getUTCFullYear() / 100)),
  'm': (date) => padded(date.getUTCMonth() + 1),
  'B': (date) => months[date.getUTCMonth()]!,
  'b': (date) => months[date.getUTCMonth()]!.slice(0, 3),
  'd': (date) => padded(date.getUTCDate()),
  'e': (date) => padded(date.getUTCDate(), 2, ' '),
  'j': (date) => padded(dayOfYear(date) + 1, 3),
  'A': (date) => weekdays[date.getUTCDay()]!,
  'a': (date) => weekdays[date.getUTCDay()]!.slice(0, 3),
  'w': (date) => date.getUTCDay(),
  'u': (date) => date.getUTCDay() || 7,
  'U': (date) => padded(Math.floor((dayOfYear(date) + 7 - date.getUTCDay()) / 7)),
  'W': (date) => padded(Math.floor((dayOfYear(date) + 7 - (date.getUTCDay() + 6) % 7) / 7)),
  'V': (date) => padded(Math.floor(dayOfYear(thursdayOf(date)) / 7) + 1),
  'G': (date) => thursdayOf(date).getUTCFullYear(),
  'H': (date) => padded(date.getUTCHours()),
  'I': (date) => padded(date.getUTCHours() % 12 || 12),
  'p': (date) => (date.getUTCHours() < 12 ? 'AM' : 'PM'),
  'M': (date) => padded(date.getUTCMinutes()),
  'S': (date) => padded(date.getUTCSeconds()),
  's': (date) => date.getTime() / 1000,
  'z': () => '+0000',
  'Z': () => 'GMT',
  'n': () => '\n',
  't': () => '\t',
  '%': () => '%',
};

/** The conversions that read a number: its least and greatest value. */
const ranges: Readonly<Record<string, readonly [number, number]>> = {
  Y: [0, 9999], y: [0, 99], m: [1, 12], d: [1, 31], e: [1, 31], H: [0, 23], I: [1, 12], M: [0, 59], S: [0, 61], s: [0, 999_999_999_999],
};
const names: Readonly<Record<string, readonly string[]>> = { B: months, b: months, A: weekdays, a: weekdays, p: ['AM', 'PM'] };

export function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - new Date(0).setUTCFullYear(date.getUTCFullYear())) / dayMs);
}

export function printTime(date: Date, format: string): string {
  return spelledOut(format).replaceAll(/%([^])/g, (whole, letter: string) => String(printers[letter]?.(date) ?? whole));
}

/** Returns the seconds since 1970, or null if the text does not fit. As in Redis, an offset from UTC is read and ignored. */
export function parseTime(text: string, format: string): number | null {
  const read: Record<string, number> = {};
  let rest = text;
  for (const [part, letter] of spelledOut(format).matchAll(/%([^%])|%%|[^]/g)) {
    if (letter !== undefined || part.trim() === '') rest = rest.trimStart();
    const length = letter === undefined ? literalLength(rest, part.at(-1)!) : readConversion(rest, letter, read);
    if (length < 0) return null;
    rest = rest.slice(length);
  }
  const { y, Y = y === undefined ? 1900 : y + (y < 69 ? 2000 : 1900), b = 0, B = b, m = B + 1, e = 0, d = e, I = 0, p = 0, H = (I % 12) + 12 * p, M = 0, S = 0 } = read;
  return read['s'] ?? new Date(0).setUTCFullYear(Y, m - 1, d) / 1000 + H * 3600 + M * 60 + S;
}

function literalLength(text: string, character: string): number {
  if (character.trim() === '') return 0;
  return text.startsWith(character) ? 1 : -1;
}

/** Puts the value at the start of the text into `read`. Returns its length, or -1. */
function readConversion(text: string, letter: string, read: Record<string, number>): number {
  if (letter === 'z') return /^(?:Z|[+-]\d\d(?::?\d\d)?)/.exec(text)?.[0].length ?? -1;
  const range = ranges[letter];
  if (range !== undefined) {
    const digits = /^\d+/.exec(text.slice(0, String(range[1]).length))?.[0];
    read[letter] = Number(digits);
    return read[letter] >= range[0] && read[letter] <= range[1] ? digits!.length : -1;
  }
  const start = text.slice(0, 16).toLowerCase();
  for (const [i, name] of (names[letter] ?? []).entries()) {
    const found = [name, name.slice(0, 3)].find((form) => start.startsWith(form.toLowerCase()));
    read[letter] = i;
    if (found !== undefined) return found.length;
  }
  return -1;
}

function spelledOut(format: string): string {
  return format.replaceAll(/%([^])/g, (whole, letter: string) => shorthands[letter] ?? whole);
}

/** The ISO week belongs to the year of its Thursday. */
function thursdayOf(date: Date): Date {
  return new Date(date.getTime() + (4 - (date.getUTCDay() || 7)) * dayMs);
}
