/** Reads the time behind `--at`, as people write it and as PostgreSQL and `date` print it. Of the names of zones only UTC and GMT are unambiguous. */
import { UsageError } from '../usage.ts';

const unitMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const monthNames = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const time = String.raw`(?<hour>\d\d):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?(?: (?<half>[AP]M))?`;
const zone = String.raw` ?(?:Z|UTC|GMT|(?<zoneHours>[+-]\d\d)(?::?(?<zoneMinutes>\d\d))?)`;
const weekday = '(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),?';
const monthName = `(?<month>${monthNames.join('|')})`;
const forms = [
  String.raw`(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)[T ]${time}${zone}`,
  String.raw`${weekday} ${monthName} (?<day>\d\d?) ${time}${zone} (?<year>\d{4})`,
  String.raw`${weekday} (?<day>\d\d?) ${monthName} ${time}${zone} (?<year>\d{4})`,
  String.raw`${weekday} (?<day>\d\d?) ${monthName} (?<year>\d{4}) ${time}${zone}`,
].map((form) => new RegExp(`^${form}$`));

/** Returns Infinity for `latest`. Throws UsageError. */
export function parseMoment(words: string, nowMs: number): number {
  const text = words.trim().replace(/\s+/g, ' ');
  if (text === 'latest') return Infinity;
  const [, count, unit] = /^(\d{1,9}) ?(s|m|h|d|secs?|mins?|seconds?|minutes?|hours?|days?) ago$/.exec(text) ?? [];
  if (count !== undefined) return Math.max(0, nowMs - Number(count) * unitMs[unit![0]!]!);
  const [, seconds, fraction] = /^(\d{10})(?:\.(\d+))?$/.exec(text) ?? [];
  const atMs = seconds === undefined ? parseDate(text) : Number(seconds) * 1000 + msOf(fraction);
  if (Number.isNaN(atMs)) {
    throw new UsageError(`'${words}' is no time: write it with its zone as UTC or a number, as 2026-12-27T09:14:03Z, or as "10 minutes ago"`);
  }
  if (atMs > nowMs) throw new UsageError(`${words} is in the future`);
  return atMs;
}

/** Returns NaN if the text is no date. */
function parseDate(text: string): number {
  const fields = forms.map((form) => form.exec(text)?.groups).find((groups) => groups !== undefined);
  if (fields === undefined) return NaN;
  const { year, month, day, hour, minute, second = '00', fraction, half, zoneHours = '+00', zoneMinutes = '00' } = fields;
  const date = `${year}-${twoDigits(monthNames.indexOf(month!) + 1 || month!)}-${twoDigits(day!)}`;
  // Date would take February 30 for a day in March.
  if (!new Date(date).toJSON()?.startsWith(date) || (half !== undefined && Number(hour) > 12)) return NaN;
  const hours = half === undefined ? hour! : (Number(hour) % 12) + (half === 'PM' ? 12 : 0);
  return Date.parse(`${date}T${twoDigits(hours)}:${minute}:${second}${zoneHours}:${zoneMinutes}`) + msOf(fraction);
}

function msOf(fraction = ''): number {
  return Number(fraction.padEnd(3, '0').slice(0, 3));
}

function twoDigits(value: number | string): string {
  return String(value).padStart(2, '0');
}
