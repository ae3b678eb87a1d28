/** The library `cjson`: tables to JSON and back, with the options of the library of that name. */
import { badArgument, integerArgument, textArgument } from '../arguments.ts';
import { countBytes } from '../countdown.ts';
import { giving } from '../result-kinds.ts';
import type { LuaTable } from '../table.ts';
import { Userdata, type LuaFunction, type LuaValue } from '../value.ts';
import { JsonDecoder } from './json-decoder.ts';
import { JsonEncoder } from './json-encoder.ts';
import { type JsonOptions, type JsonValues, SharedJsonOptions } from './json-options.ts';
import { tableWith } from './library.ts';

/** JSON's null, which a table can hold. */
export const jsonNull = new Userdata('userdata: (nil)');

const integerMax = 2 ** 31 - 1;

type NumberOption = 'sparseRatio' | 'sparseSafe' | 'encodeDepthMax' | 'decodeDepthMax' | 'precision';
type SwitchOption = 'convertsSparse' | 'keepsBuffer' | 'decodesInvalid' | 'encodesInvalid' | 'marksArrays';

/** Reads and sets options by the functions that are named after them. */
class Settings {
  readonly #shared: SharedJsonOptions;
  readonly options: JsonOptions;

  constructor(shared: SharedJsonOptions) {
    this.#shared = shared;
    this.options = shared.options;
  }

  number(option: NumberOption, value: LuaValue, i: number, name: string, [least, most]: readonly [number, number]): LuaValue {
    if (value !== undefined) {
      const number = integerArgument(value, i, name, i);
      if (number < least || number > most) throw badArgument(i, name, `expected integer between ${least} and ${most}`);
      this.#set(option, number);
    }
    return this.options[option];
  }

  switch(option: SwitchOption, value: LuaValue, name: string): LuaValue {
    if (typeof value === 'boolean') {
      this.#set(option, value);
    } else if (value !== undefined) {
      const word = textArgument(value, 1, name, 1);
      if (word === 'null' && option === 'encodesInvalid') this.#set('encodesInvalid', 'null');
      else if (word === 'on' || word === 'off') this.#set(option, word === 'on');
      else throw badArgument(1, name, `invalid option '${word}'`);
    }
    return this.options[option];
  }

  #set<Option extends NumberOption | SwitchOption>(option: Option, value: JsonValues[Option]): void {
    if (this.options[option] === value) return;
    this.#shared.set(option, value);
  }
}

function checkCount(args: readonly LuaValue[], most: number, name: string): void {
  if (args.length > most) throw badArgument(most + 1, name, 'found too many arguments');
}

export function cjsonLibrary(shared: SharedJsonOptions): LuaTable {
  const settings = new Settings(shared);
  const { options } = settings;
  const encoder = new JsonEncoder(options, jsonNull);
  const decoder = new JsonDecoder(options, jsonNull);
  const numberOption = (name: string, option: NumberOption, range: readonly [number, number]): LuaFunction => (...args) => {
    checkCount(args, 1, name);
    return settings.number(option, args[0], 1, name, range);
  };
  const switchOption = (name: string, option: SwitchOption): LuaFunction => (...args) => {
    checkCount(args, 1, name);
    return settings.switch(option, args[0], name);
  };
  const encode: LuaFunction = function encode(value) {
    if (arguments.length !== 1) throw badArgument(1, 'encode', 'expected 1 argument');
    const text = encoder.encode(value);
    countBytes(text.length);
    return text;
  };
  const decode: LuaFunction = function decode(value) {
    if (arguments.length !== 1) throw badArgument(1, 'decode', 'expected 1 argument');
    const text = textArgument(value, 1, 'decode', 1);
    countBytes(text.length);
    return decoder.decode(text);
  };
  return tableWith({
    encode: giving('string', encode),
    decode: giving('one', decode),
    encode_sparse_array: (...args) => {
      const name = 'encode_sparse_array';
      checkCount(args, 3, name);
      return [
        settings.switch('convertsSparse', args[0], name),
        settings.number('sparseRatio', args[1], 2, name, [0, integerMax]),
        settings.number('sparseSafe', args[2], 3, name, [0, integerMax]),
      ];
    },
    encode_max_depth: numberOption('encode_max_depth', 'encodeDepthMax', [1, integerMax]),
    decode_max_depth: numberOption('decode_max_depth', 'decodeDepthMax', [1, integerMax]),
    encode_number_precision: numberOption('encode_number_precision', 'precision', [1, 14]),
    encode_keep_buffer: switchOption('encode_keep_buffer', 'keepsBuffer'),
    encode_invalid_numbers: switchOption('encode_invalid_numbers', 'encodesInvalid'),
    decode_invalid_numbers: switchOption('decode_invalid_numbers', 'decodesInvalid'),
    decode_array_with_array_mt: switchOption('decode_array_with_array_mt', 'marksArrays'),
    new: () => cjsonLibrary(new SharedJsonOptions()),
    null: jsonNull,
    _NAME: 'cjson',
    _VERSION: '2.1.0',
  });
}
