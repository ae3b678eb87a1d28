/** The library `math`. */
import { badArgument, integerArgument, numberArgument } from '../arguments.ts';
import { fault } from '../lua-error.ts';
import { giving } from '../result-kinds.ts';
import type { LuaTable } from '../table.ts';
import type { LuaFunction } from '../value.ts';
import { tableWith } from './library.ts';
import type { RandomNumbers } from './random-numbers.ts';

function randomOf(numbers: RandomNumbers): LuaFunction {
  return (...args) => {
    const fraction = numbers.next();
    if (args.length === 0) return fraction;
    if (args.length > 2) throw fault('wrong number of arguments');
    const low = args.length === 1 ? 1 : integerArgument(args[0], 1, 'random', args.length);
    const high = integerArgument(args.at(-1), args.length, 'random', args.length);
    if (low > high) throw badArgument(args.length, 'random', 'interval is empty');
    return Math.floor(fraction * (high - low + 1)) + low;
  };
}

function randomseedOf(numbers: RandomNumbers): LuaFunction {
  return (...args) => {
    numbers.seed(integerArgument(args[0], 1, 'randomseed', args.length));
    return [];
  };
}

function unary(name: string, operate: (x: number) => number): LuaFunction {
  return giving('number', function unaryFunction(x) {
    return operate(typeof x === 'number' ? x : numberArgument(x, 1, name, arguments.length));
  });
}

function binary(name: string, operate: (x: number, y: number) => number): LuaFunction {
  return giving('number', (...args) => operate(numberArgument(args[0], 1, name, args.length), numberArgument(args[1], 2, name, args.length)));
}

function chosen(name: string, isBetter: (x: number, best: number) => boolean): LuaFunction {
  return giving('number', (...args) => {
    let best = numberArgument(args[0], 1, name, args.length);
    for (let i = 1; i < args.length; i++) {
      const x = numberArgument(args[i], i + 1, name, args.length);
      if (isBetter(x, best)) best = x;
    }
    return best;
  });
}

const frexp: LuaFunction = (...args) => {
  const x = numberArgument(args[0], 1, 'frexp', args.length);
  if (x === 0 || !Number.isFinite(x)) return [x, 0];
  let exponent = Math.max(-1023, Math.floor(Math.log2(Math.abs(x))) + 1);
  let fraction = x * 2 ** -exponent;
  while (Math.abs(fraction) < 0.5) {
    fraction *= 2;
    exponent--;
  }
  while (Math.abs(fraction) >= 1) {
    fraction /= 2;
    exponent++;
  }
  return [fraction, exponent];
};

const modf: LuaFunction = (...args) => {
  const x = numberArgument(args[0], 1, 'modf', args.length);
  return Number.isFinite(x) ? [Math.trunc(x), x - Math.trunc(x)] : [x, Number.isNaN(x) ? x : 0];
};

export function mathLibrary(numbers: RandomNumbers): LuaTable {
  const fmod = binary('fmod', (x, y) => x % y);
  const names = ['abs', 'acos', 'asin', 'atan', 'ceil', 'cos', 'cosh', 'exp', 'floor', 'log', 'log10', 'sin', 'sinh', 'sqrt', 'tan', 'tanh'] as const;
  return tableWith({
    ...Object.fromEntries(names.map((name) => [name, unary(name, Math[name])])),
    deg: unary('deg', (x) => x / (Math.PI / 180)),
    rad: unary('rad', (x) => x * (Math.PI / 180)),
    atan2: binary('atan2', Math.atan2),
    pow: binary('pow', (x, y) => x ** y),
    ldexp: binary('ldexp', (x, exponent) => x * 2 ** Math.trunc(exponent)),
    fmod,
    mod: fmod,
    max: chosen('max', (x, best) => x > best),
    min: chosen('min', (x, best) => x < best),
    frexp, modf, random: giving('one', randomOf(numbers)), randomseed: randomseedOf(numbers),
    pi: Math.PI,
    huge: Infinity,
  });
}
