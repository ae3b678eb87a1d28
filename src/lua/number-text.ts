/** Reads and writes numbers as C does: with strtod, and with printf's %e, %f and %g, whose exact ties go to the even digit. */
const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const hexadecimal = /^([+-]?)0x([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;
const named = /^([+-]?)(?:(inf(?:inity)?)|nan)$/i;
const shownDigits = 14;
/** Doubles hold every integer of so many digits. */
const wholeDigitsMax = 15;
/** The most digits that toFixed and toExponential give. */
const digitsMax = 100;
/** The least number that toFixed does not write out. */
const toFixedMax = 1e21;

/** Returns the number that is all of `text`, apart from blanks around it. */
export function parseNumber(text: string): number | undefined {
  const whole = text.length <= wholeDigitsMax ? parseWhole(text) : -1;
  return whole >= 0 ? whole : parseAny(text);
}

/** Reads digits alone, which most texts are that scripts make numbers of. Returns -1 for anything else. */
function parseWhole(text: string): number {
  let value = text.length === 0 ? -1 : 0;
  for (let i = 0; i < text.length; i++) {
    const digit = text.charCodeAt(i) - 0x30;
    if (digit < 0 || digit > 9) return -1;
    value = value * 10 + digit;
  }
  return value;
}

function parseAny(text: string): number | undefined {
  const trimmed = text.replaceAll(/^[ \t\n\v\f\r]+|(?<![ \t\n\v\f\r])[ \t\n\v\f\r]+$/g, '');
  if (decimal.test(trimmed)) return Number(trimmed);
  const hex = hexadecimal.exec(trimmed);
  if (hex !== null && (hex[2] || hex[3])) return hexNumber(hex[1]!, hex[2]!, hex[3] ?? '', Number(hex[4] ?? 0));
  const name = named.exec(trimmed);
  if (name === null) return undefined;
  return name[2] === undefined ? Number.NaN : name[1] === '-' ? -Infinity : Infinity;
}

function hexNumber(sign: string, whole: string, fraction: string, exponent: number): number {
  let value = 0;
  for (const digit of whole + fraction) value = value * 16 + Number.parseInt(digit, 16);
  return (sign === '-' ? -value : value) * 2 ** (exponent - 4 * fraction.length);
}

/** Returns what tostring and `..` show of a number: %.14g. */
export function formatNumber(value: number): string {
  if (Number.isInteger(value) && value < 1e14 && value > -1e14) return Object.is(value, -0) ? '-0' : String(value);
  const magnitude = Math.abs(value);
  if (magnitude >= 1e-4 && magnitude < 1e14) {
    // The shortest text that means the number has the same digits as %.14g if it has no more than 14.
    const text = String(value);
    if (text.length <= shownDigits + 1) return text;
  }
  return formatGeneral(value, shownDigits, false);
}

/** Writes %.{precision}f. */
export function formatFixed(value: number, precision: number): string {
  if (!Number.isFinite(value)) return formatSpecial(value);
  const magnitude = Math.abs(value);
  const digits = magnitude >= toFixedMax
    ? BigInt(magnitude).toString() + (precision > 0 ? `.${'0'.repeat(precision)}` : '')
    : fixedDigits(magnitude, precision);
  return signOf(value) + digits;
}

/** Writes %.{precision}e. */
export function formatScientific(value: number, precision: number): string {
  if (!Number.isFinite(value)) return formatSpecial(value);
  const [digits, exponent] = significant(Math.abs(value), precision + 1);
  return signOf(value) + scientific(digits, exponent);
}

/** Writes %.{precision}g, with the zeros at its end if `keepsZeros`, which is what '#' asks for. */
export function formatGeneral(value: number, precision: number, keepsZeros: boolean): string {
  if (!Number.isFinite(value)) return formatSpecial(value);
  const count = Math.max(1, precision);
  const [all, exponent] = significant(Math.abs(value), count);
  const digits = keepsZeros ? all : all.replace(/0+$/, '') || '0';
  if (exponent < -4 || exponent >= count) return signOf(value) + scientific(digits, exponent);
  if (exponent < 0) return `${signOf(value)}0.${'0'.repeat(-exponent - 1)}${digits}`;
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, '0');
  const fraction = digits.slice(exponent + 1);
  return `${signOf(value)}${whole}${fraction === '' ? '' : `.${fraction}`}`;
}

/** Writes what is no finite number. On x86 a result that is no number has its sign set. */
function formatSpecial(value: number): string {
  return Number.isNaN(value) ? '-nan' : value > 0 ? 'inf' : '-inf';
}

function signOf(value: number): string {
  return value < 0 || Object.is(value, -0) ? '-' : '';
}

function scientific(digits: string, exponent: number): string {
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : '';
  return `${digits[0]}${fraction}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
}

/** Returns the first `count` digits of a magnitude, rounded, and the exponent of the first. */
function significant(magnitude: number, count: number): [digits: string, exponent: number] {
  const places = Math.min(count - 1, digitsMax);
  const text = magnitude.toExponential(places);
  const split = text.indexOf('e');
  const digits = text.slice(0, split).replace('.', '');
  const exponent = Number(text.slice(split + 1));
  if (!isOdd(digits) || !isTie(magnitude.toExponential(digitsMax).replace('.', ''), places + 1)) return [digits.padEnd(count, '0'), exponent];
  return [lowered(digits).padEnd(count, '0'), exponent];
}

function fixedDigits(magnitude: number, precision: number): string {
  const places = Math.min(precision, digitsMax);
  const text = magnitude.toFixed(places);
  if (isOdd(text)) {
    const exact = magnitude.toFixed(digitsMax);
    const point = exact.indexOf('.');
    if (isTie(exact.replace('.', ''), point + places)) return lowered(text).padEnd(text.length + precision - places, '0');
  }
  return text.padEnd(text.length + precision - places, '0');
}

function isOdd(digits: string): boolean {
  return digits.charCodeAt(digits.length - 1) % 2 === 1;
}

/** Tells whether what is behind the first `count` digits is one half exactly. */
function isTie(exactDigits: string, count: number): boolean {
  return /^50*(?:e.*)?$/.test(exactDigits.slice(count));
}

/** Makes the last digit, which is odd, one less. JavaScript rounds ties up, and C to the even digit. */
function lowered(digits: string): string {
  return digits.slice(0, -1) + String(Number(digits.at(-1)) - 1);
}
