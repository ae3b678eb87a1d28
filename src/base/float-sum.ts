/**
 * The sum of an increment and a stored number, from text to text, as INCRBYFLOAT and HINCRBYFLOAT compute it. Plain
 * decimals allocate nothing (quick-float.ts). All others take the general way (long-double.ts).
 */
import { addLongDoubles, formatLongDouble, type LongDouble, parseLongDouble } from './long-double.ts';
import { QuickFloat } from './quick-float.ts';

const quickTextBytes = 40;

export class FloatSum {
  /** Begins with the sum once that is printed. */
  text: Uint8Array = new Uint8Array(quickTextBytes);
  readonly #quickSum = new QuickFloat();
  readonly #quickValue = new QuickFloat();
  /** The sum, if it has taken the general way. */
  #sum: LongDouble | undefined;

  get isFinite(): boolean {
    return this.#sum === undefined || Number.isFinite(this.#sum.exponent);
  }

  /** Takes the first number. Returns false if the text is none. */
  begin(bytes: Uint8Array, offset: number, length: number): boolean {
    this.#sum = undefined;
    return (
      this.#quickSum.read(bytes, offset, length) || (this.#sum = parseLongDouble(bytes, offset, length)) !== undefined
    );
  }

  /** Adds a number. Returns false if the text is none. */
  addText(bytes: Uint8Array, offset: number, length: number): boolean {
    const isQuick = this.#sum === undefined && this.#quickValue.read(bytes, offset, length);
    if (isQuick && this.#quickSum.add(this.#quickValue)) return true;
    const value = parseLongDouble(bytes, offset, length);
    if (value !== undefined) this.#sum = addLongDoubles(value, this.#sum ?? this.#quickSum.toLongDouble());
    return value !== undefined;
  }

  /** Prints the sum into `text`, and returns its length. */
  print(): number {
    const length = this.#sum === undefined ? this.#quickSum.write(this.text, 0) : -1;
    if (length >= 0) return length;
    const printed = Buffer.from(formatLongDouble(this.#sum ?? this.#quickSum.toLongDouble()), 'latin1');
    if (printed.length > this.text.length) this.text = new Uint8Array(printed.length);
    this.text.set(printed);
    return printed.length;
  }
}
