/**
 * Prints a double as C's printf does with "%.Pg": P significant digits without the zeros at their end, and an exponent if it is
 * below -4 or at least P. An exact tie is rounded to the even digit, which toPrecision does not do.
 */
/** The number of digits that are looked at for rounding. An exact tie, which ends with the 18th digit at the latest, has fewer. */
const LOOKED_AT_DIGITS = 60;

export function formatGeneral17(value: number): string {
  return formatGeneral(value, 17);
}

export function formatGeneral(value: number, precision: number): string {
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  if (value === 0) return `${sign}0`;
  if (Number.isSafeInteger(value) && Math.abs(value) < 10 ** precision) return String(value);
  // A tie has few binary places, since n of them take n * log10(5) digits or more.
  const mayTie = Number.isInteger(value * 4 ** (precision + 1));
  const [digits, exponent] = (mayTie ? roundedDigits : nearestDigits)(Math.abs(value), precision);
  return sign + layOut(digits.replace(/0+$/, ''), exponent, precision);
}

/** Returns the first digits of a magnitude, and the exponent of the first one. */
function roundedDigits(magnitude: number, precision: number): [digits: string, exponent: number] {
  const [mantissa, exponent] = magnitude.toExponential(LOOKED_AT_DIGITS).split('e') as [string, string];
  const all = mantissa.replace('.', '');
  const rest = all.slice(precision);
  const half = `5${'0'.repeat(rest.length - 1)}`;
  const kept = BigInt(all.slice(0, precision));
  const isUp = rest > half || (rest === half && kept % 2n === 1n);
  const rounded = String(isUp ? kept + 1n : kept);
  return [rounded, Number(exponent) + rounded.length - precision];
}

/** The same for a magnitude that is no tie. */
function nearestDigits(magnitude: number, precision: number): [digits: string, exponent: number] {
  const text = magnitude.toExponential(precision - 1);
  const split = text.indexOf('e');
  return [text[0]! + text.slice(2, split), Number(text.slice(split + 1))];
}

function layOut(digits: string, exponent: number, precision: number): string {
  if (exponent < -4 || exponent >= precision) {
    const fraction = digits.length > 1 ? `.${digits.slice(1)}` : '';
    return `${digits[0]}${fraction}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
  }
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  if (digits.length <= exponent + 1) return digits.padEnd(exponent + 1, '0');
  return `${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
}
