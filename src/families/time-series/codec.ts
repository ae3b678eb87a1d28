/**
 * Time series in RDB files, as the module type `TSDB-TYPE`. Version 9 is written, and those from 2 on are read; "3:" is the version from
 * which on an item is there.
 *
 *   key, retention, chunk size, options, last time, last value, number of samples, 3: duplicate policy; 0, or 1 and the source
 *   8: the limits of IGNORE; the labels; the rules; the chunks
 *   a rule: destination, duration, 6: alignment, aggregator, start of the open bucket, 9: whether that has samples, its state
 *   a plain chunk: first time, number of samples, size, pairs of uint64 and float64
 *   a compressed one: size, samples, bits, first value, first time, last time, last step, last value, leading and trailing zeros, the bits
 *
 * Chunks are written without their unused room. Those that are read are decoded and encoded again, so nothing in them is trusted.
 */
import { expectFormat } from '../../persistence/rdb/bad-format.ts';
import type { ModuleReader, ModuleWriter } from '../../persistence/rdb/module-items.ts';
import { latin1 } from '../../protocol/ascii.ts';
import { State } from './aggregate.ts';
import { BitReader, decode, Field, Sample, type Samples, Word } from './chunk.ts';
import { plainSampleBytes } from './chunks.ts';
import { aggregators, chunkBytesMax, chunkBytesMin } from './family.ts';
import { noBucket, type Rule } from './rule.ts';
import { Policy, type Series } from './series.ts';
import { bytesOf } from './texts.ts';

const Options = { plain: 1, compressed: 2 } as const;
const Since = { policy: 3, overflow: 4, alignment: 6, noEmptyFlag: 7, ignore: 8, validity: 9 } as const;
/** A sample takes at least two bits, and late samples let a chunk grow beyond its size. */
const chunkSamplesMax = chunkBytesMax * 6;
const double = new Float64Array(1);
const doubleBits = new BigUint64Array(double.buffer);
const { count, a, b, time, from, follows } = State;

export function writeSeries(writer: ModuleWriter, series: Series): void {
  const { source, labels, rules, chunkCount } = series;
  let sampleCount = 0;
  for (let i = 0; i < chunkCount; i++) sampleCount += series.countOf(i);
  writeText(writer, series.key);
  writeNumbers(writer, series.retention, series.chunkBytes, series.isPlain ? Options.plain : Options.compressed, Math.max(0, series.lastTime));
  writer.double(series.lastValue);
  writeNumbers(writer, sampleCount, series.policy, Number(source !== undefined));
  if (source !== undefined) writeText(writer, source);
  writer.unsigned(series.ignoredTime);
  writer.double(series.ignoredValue);
  writer.unsigned(labels.length / 2);
  for (const text of labels) writeText(writer, text);
  writer.unsigned(rules.length);
  for (const rule of rules) writeRule(writer, rule);
  writer.unsigned(Math.max(1, chunkCount));
  if (chunkCount === 0) writeEmptyChunk(writer, series);
  for (let i = 0; i < chunkCount; i++) (series.isPlain ? writePlainChunk : writeCompressedChunk)(writer, series, i);
}

/** Fills a new series, and returns its labels, which are the index's to set. */
export function readSeries(reader: ModuleReader, series: Series): string[] {
  const { version } = reader;
  reader.string();
  series.retention = readDuration(reader);
  // Early versions had no limits on the size.
  series.chunkBytes = Math.min(chunkBytesMax, Math.max(chunkBytesMin, Math.ceil(reader.unsigned() / 8) * 8));
  series.isPlain = (reader.unsigned() & Options.plain) !== 0;
  reader.unsigned64();
  reader.double();
  reader.unsigned64();
  const policy = version >= Since.policy ? reader.unsigned() : Policy.none;
  expectFormat(policy <= Policy.sum, 'a series has a duplicate policy that is known');
  series.policy = policy;
  if (reader.unsigned() !== 0) series.source = readText(reader);
  if (version >= Since.ignore) {
    series.ignoredTime = readDuration(reader);
    series.ignoredValue = reader.double();
  }
  const labels = Array.from({ length: reader.countOf(4) * 2 }, () => readText(reader));
  for (let left = reader.countOf(8), last: Rule | undefined; left > 0; left--) last = readRule(reader, series, last);
  for (let left = reader.countOf(8); left > 0; left--) {
    const samples = series.isPlain ? readPlainChunk(reader) : readCompressedChunk(reader);
    if (samples !== undefined) addChunk(series, samples);
  }
  return labels;
}

function writeRule(writer: ModuleWriter, rule: Rule): void {
  const { aggregator, openStart, open: { state: all, at, isEmpty } } = rule;
  const state = all.subarray(at);
  writeText(writer, rule.destination);
  writeNumbers(writer, rule.duration, rule.alignment, aggregators.indexOf(aggregator) + 1);
  writer.unsigned64(BigInt(openStart));
  writer.unsigned(Number(!isEmpty));
  writer.double(state[aggregator.startsWith('count') ? count : a]!);
  switch (aggregator) {
    case 'first': return writer.unsigned(Number(isEmpty));
    case 'min': case 'max': case 'range': return writer.double(state[b]!);
    case 'avg':
      writer.double(state[count]!);
      return writer.unsigned(state[b]!);
    case 'std.p': case 'std.s': case 'var.p': case 'var.s':
      writer.double(state[b]!);
      return writer.unsigned(state[count]!);
    case 'twa':
      writer.unsigned(state[time]!);
      writer.double(state[b]!);
      writeNumbers(writer, ...(openStart === noBucket ? [0, 0] : [openStart, rule.endOf(openStart)]));
      return writeNumbers(writer, state[from]!, isEmpty ? 0 : state[time]!, 1 - state[follows]!, state[count]!, 0);
    default:
  }
}

function readRule(reader: ModuleReader, series: Series, last: Rule | undefined): Rule {
  const { version } = reader;
  const [destination, duration] = [readText(reader), readDuration(reader)];
  const alignment = version >= Since.alignment ? reader.unsigned() : 0;
  const aggregator = aggregators[reader.unsigned() - 1];
  const openStart = Number(BigInt.asIntN(64, reader.unsigned64()));
  expectFormat(aggregator !== undefined && duration > 0, 'a rule has an aggregator that is known, and buckets');
  expectFormat(openStart >= noBucket && Number.isSafeInteger(openStart), 'the open bucket of a rule begins at a time below 2^53');
  const rule = series.addRule({ destination, aggregator, duration, alignment }, last);
  rule.openStart = openStart;
  const hasSamples = version >= Since.validity ? reader.unsigned() !== 0 : openStart !== noBucket;
  const state = rule.open.state.subarray(rule.open.at);
  state[count] = Number(hasSamples);
  readState(reader, rule, state);
  expectFormat(Number.isSafeInteger(state[count]) && state[count] >= 0, 'the open bucket of a rule has a number of samples');
  return rule;
}

function readState(reader: ModuleReader, { aggregator }: Rule, state: Float64Array): void {
  const { version } = reader;
  state[aggregator.startsWith('count') ? count : a] = reader.double();
  switch (aggregator) {
    case 'first':
      if (version >= Since.policy) state[count] = Number(reader.unsigned() === 0);
      return;
    case 'min': case 'max': case 'range':
      state[b] = reader.double();
      if (version < Since.alignment) reader.string();
      return;
    case 'avg':
      state[count] = reader.double();
      state[b] = Number(version >= Since.overflow && reader.unsigned() !== 0);
      return;
    case 'std.p': case 'std.s': case 'var.p': case 'var.s':
      state[b] = reader.double();
      state[count] = reader.unsigned();
      return;
    case 'twa': {
      state[time] = reader.unsigned();
      state[b] = reader.double();
      // The bounds of the bucket follow from its start, and the end of the area from the last sample.
      for (let i = 0; i < 2; i++) reader.unsigned64();
      state[from] = reader.unsigned();
      reader.unsigned64();
      state[follows] = Number(reader.unsigned() === 0);
      state[count] = reader.unsigned();
      reader.unsigned();
      return;
    }
    default:
      if (version >= Since.policy && version < Since.noEmptyFlag) reader.unsigned();
  }
}

/** Redis expects every series to have a chunk. */
function writeEmptyChunk(writer: ModuleWriter, { isPlain }: Series): void {
  if (isPlain) writeNumbers(writer, 0, 0, chunkBytesMin);
  else writeNumbers(writer, chunkBytesMin, 0, 0, 0, 0, 0, 0, 0, 32, 32);
  writer.blob(new Uint8Array(chunkBytesMin), 0, chunkBytesMin);
}

function writePlainChunk(writer: ModuleWriter, series: Series, i: number): void {
  const { times, values } = series.samplesOf(i);
  const bytes = Buffer.alloc(times.length * plainSampleBytes);
  times.forEach((at, n) => bytes.writeDoubleLE(values[n]!, bytes.writeBigUInt64LE(BigInt(at), n * plainSampleBytes)));
  writeNumbers(writer, times[0]!, times.length, bytes.length);
  writer.blob(bytes, 0, bytes.length);
}

function writeCompressedChunk(writer: ModuleWriter, series: Series, i: number): void {
  const { i32, f64, u8 } = series.arena;
  const chunk = series.chunkAt(i);
  const bits = i32[chunk * 2 + Word.bits]!;
  // Redis reads and writes words of 64 bits, and looks at the one behind the last bit.
  const bytes = new Uint8Array(((bits >>> 6) + 1) * 8);
  const data = chunk * 8 + Word.data * 4;
  bytes.set(u8.subarray(data, data + Math.ceil(bits / 8)));
  writeNumbers(writer, bytes.length, series.countOf(i), bits);
  writeBitsOf(writer, f64[chunk + Field.firstValue]!);
  writeNumbers(writer, f64[chunk + Field.firstTime]!, f64[chunk + Field.lastTime]!, f64[chunk + Field.lastStep]!);
  writeBitsOf(writer, f64[chunk + Field.lastValue]!);
  writeNumbers(writer, i32[chunk * 2 + Word.leading]!, i32[chunk * 2 + Word.trailing]!);
  writer.blob(bytes, 0, bytes.length);
}

function readPlainChunk(reader: ModuleReader): Samples | undefined {
  reader.unsigned64();
  const length = reader.unsigned();
  reader.unsigned();
  const bytes = reader.string();
  expectFormat(length * plainSampleBytes <= bytes.length && length <= chunkSamplesMax, 'a chunk has room for its samples');
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return length === 0 ? undefined : {
    times: Float64Array.from({ length }, (_, i) => Number(view.getBigUint64(i * plainSampleBytes, true))),
    values: Float64Array.from({ length }, (_, i) => view.getFloat64(i * plainSampleBytes + 8, true)),
  };
}

function readCompressedChunk(reader: ModuleReader): Samples | undefined {
  reader.unsigned();
  const [length, bits] = [reader.unsigned(), reader.unsigned()];
  doubleBits[0] = reader.unsigned64();
  const first = new Sample().set(Number(reader.unsigned64()), double[0]!);
  // The state of the encoder comes about again when the samples are encoded.
  for (let i = 0; i < 5; i++) reader.unsigned64();
  const bytes = reader.string();
  expectFormat(bits <= bytes.length * 8 && length <= Math.min(bits / 2 + 1, chunkSamplesMax), 'a chunk has room for its samples');
  if (length === 0) return undefined;
  const words = new Int32Array(Math.ceil(bits / 32));
  new Uint8Array(words.buffer).set(bytes.subarray(0, Math.ceil(bits / 8)));
  const stream = new BitReader(words, 0);
  const samples = decode(stream, length, first);
  expectFormat(stream.position <= bits, 'a chunk has the bits of all its samples');
  return samples;
}

function addChunk(series: Series, samples: Samples): void {
  const { times } = samples;
  expectFormat(times.every((at) => Number.isSafeInteger(at)), 'the timestamps of a series are below 2^53');
  expectFormat(times.every((at, i) => at > (i === 0 ? series.lastTime : times[i - 1]!)), 'the samples of a series are in the order of time');
  series.insert(series.chunkCount, samples);
}

/** No two times are further apart than 2^53 - 1, so a longer duration means the same. */
function readDuration(reader: ModuleReader): number {
  return Math.min(Number(reader.unsigned64()), Number.MAX_SAFE_INTEGER);
}

function readText(reader: ModuleReader): string {
  const bytes = reader.string();
  return latin1(bytes, 0, bytes.length);
}

function writeText(writer: ModuleWriter, text: string): void {
  writer.string(bytesOf(text), 0, text.length);
}

function writeNumbers(writer: ModuleWriter, ...numbers: readonly number[]): void {
  for (const number of numbers) writer.unsigned(number);
}

function writeBitsOf(writer: ModuleWriter, value: number): void {
  double[0] = value;
  writer.unsigned64(doubleBits[0]!);
}
