/**
 * The digits that Redis prints for a double: those of Grisu2 (Florian Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with
 * Integers", 2010) with 64 bits and every eighth power of ten. They read back as the same double, but for about one double in a thousand they
 * are not the shortest or the nearest, which JavaScript prints. This is slow, and only for texts that have to be the same as there.
 */

/** The number `significand * 2 ** exponent`. */
interface Binary {
  readonly significand: bigint;
  readonly exponent: number;
}

/** The number `digits * 10 ** exponent`. */
export interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

const hiddenBit = 1n << 52n;
const [firstPower, powerStep] = [-348, 8];
/** The binary exponents to which a number is scaled, so that its whole part has 32 bits at most. */
const [scaledMin, scaledMax] = [-60, -32];
const powers = new Map<number, Binary>();
/** A scaled number has at most 10 digits before the point, and its neighbours differ within 20 behind it. */
const smallPowers = Array.from({ length: 21 }, (_, power) => 10n ** BigInt(power));
const bits = new DataView(new ArrayBuffer(8));

/** Takes a finite number above 0. */
export function grisu2(magnitude: number): Decimal {
  const { significand, exponent } = binaryOf(magnitude);
  // With this exponent the upper bound, half way to the next double, has 64 bits.
  const wideExponent = exponent - 64 + (significand >= hiddenBit ? 53 : significand.toString(2).length);
  // Below a power of two, doubles lie twice as close.
  const lowerQuarters = significand * 4n - (significand === hiddenBit ? 1n : 2n);
  const power = scalingPower(wideExponent);
  const factor = powerOfTen(power);
  const scaled = (quarters: bigint): bigint => ((quarters << BigInt(exponent - 2 - wideExponent)) * factor.significand + (1n << 63n)) >> 64n;
  const high = scaled(significand * 4n + 2n) - 1n;
  const found = shortestBelow(high, high - scaled(lowerQuarters) - 1n, high - scaled(significand * 4n), -(wideExponent + factor.exponent + 64));
  return { digits: found.digits, exponent: found.exponent - power };
}

/**
 * Returns the number with the fewest digits that is at most `width` below `high`, and of those the nearest to the one `distance` below it. All
 * three have `fractionBits` bits behind the point.
 */
function shortestBelow(high: bigint, width: bigint, distance: bigint, fractionBits: number): Decimal {
  for (let exponent = 9; ; exponent--) {
    const scale = smallPowers[Math.max(0, -exponent)]!;
    const unit = smallPowers[Math.max(0, exponent)]! << BigInt(fractionBits);
    const [room, aim] = [width * scale, distance * scale];
    let rest = high * scale % unit;
    if (exponent >= 0 ? rest > room : rest >= room) continue;
    let digits = high * scale / unit;
    for (; rest < aim && room - rest >= unit && aim - rest > rest + unit - aim; rest += unit) digits--;
    return { digits, exponent };
  }
}

function scalingPower(exponent: number): number {
  let power = firstPower + Math.trunc((Math.trunc(-(exponent + 87) * Math.log10(2)) - firstPower) / powerStep) * powerStep;
  while (exponent + powerOfTen(power).exponent + 64 < scaledMin) power += powerStep;
  while (exponent + powerOfTen(power).exponent + 64 > scaledMax) power -= powerStep;
  return power;
}

/** Returns `10 ** power`, rounded to 64 bits. */
function powerOfTen(power: number): Binary {
  let rounded = powers.get(power);
  if (rounded === undefined) {
    const extraBits = 1300;
    const exact = power >= 0 ? 10n ** BigInt(power) << BigInt(extraBits) : (1n << BigInt(extraBits)) / 10n ** BigInt(-power);
    const dropped = exact.toString(2).length - 64;
    rounded = { significand: ((exact >> BigInt(dropped - 1)) + 1n) >> 1n, exponent: dropped - extraBits };
    powers.set(power, rounded);
  }
  return rounded;
}

function binaryOf(magnitude: number): Binary {
  bits.setFloat64(0, magnitude);
  const [biased, fraction] = [bits.getUint16(0) >> 4, bits.getBigUint64(0) & (hiddenBit - 1n)];
  return biased === 0 ? { significand: fraction, exponent: -1074 } : { significand: fraction | hiddenBit, exponent: biased - 1075 };
}
