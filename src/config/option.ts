/**
 * An option is a row of the table that file parsing, CONFIG GET, CONFIG SET, CONFIG REWRITE, the start-up warnings and the check
 * of cluster.conf are based on.
 *
 * A value is parsed from the words after the directive. They come from a line of a file, or from a CONFIG SET value, which is one
 * word unless the option is variadic. `format` returns the text for CONFIG GET; two values are equal if their texts are.
 */
export interface Option<Value> extends Required<Omit<Traits<Value>, ParsingTrait | WarningTrait>> {
  readonly fallback: Value;
  /** Whether the option takes any number of words. CONFIG SET then splits its value at single blanks. */
  readonly variadic: boolean;
  /** The values that the option accepts, in the words of the manual, such as `0 to 65535`. */
  readonly domain: string;
  readonly kind: OptionKind;
  /** The reason why setting the option changes nothing here, if that is so. */
  readonly unused: string | undefined;
  /** Returns `unused` if `value` asks for something that is not done. Mostly the default asks for nothing. */
  ignoredReason(value: Value): string | undefined;
  /** Parses a value. Throws OptionError with the reason in Redis's words. */
  parse(words: readonly string[], context: ParseContext<Value>): Value;
  format(value: Value): string;
  /** Returns the lines of a file that set `value`, without the option's name. */
  lines(value: Value): readonly OptionLine[];
  /** Returns which of an option's several lines in a file the words belong to. */
  lineKey(words: readonly string[]): string;
}

/** The values that an option accepts, as CONFIG INFO tells them. */
export type OptionKind =
  | { readonly type: 'bool' | 'string' | 'special' }
  | { readonly type: 'enum'; readonly values: readonly string[] }
  | { readonly type: 'numeric'; readonly range: readonly (number | bigint)[] };

type ParsingTrait = 'check' | 'takesBytes' | 'adjust';
type WarningTrait = 'unused' | 'unusedValue' | 'idle' | 'defaultAsks';

export interface Traits<Value> {
  readonly aliases?: readonly string[];
  /** Whether CONFIG SET refuses to change the option. */
  readonly immutable?: boolean;
  /** Whether a group keeps the value for all its members. All other options are a member's own. */
  readonly groupWide?: boolean;
  /**
   * Whether no value destroys data, changes a reply, or keeps a client out or lets one in. A group takes only such an
   * option from the file of a single member.
   */
  readonly isHarmless?: boolean;
  /** Whether CONFIG SET needs enable-protected-configs to change the option. */
  readonly isProtected?: boolean;
  /** Whether the value must be kept out of the slow log and MONITOR. */
  readonly sensitive?: boolean;
  /** Whether the value may have bytes that are no text in UTF-8. They are kept as in base/text-file.ts. */
  readonly takesBytes?: boolean;
  /** Whether CONFIG GET shows the option only by its exact name. */
  readonly hidden?: boolean;
  readonly denyLoading?: boolean;
  /** Whether CONFIG REWRITE writes the option even if it has its default. */
  readonly alwaysWritten?: boolean;
  /**
   * Whether the default follows from the host, the data or other options. CONFIG REWRITE writes such an option exactly
   * if somebody has set it, be it to the default.
   */
  readonly isDerived?: boolean;
  /**
   * Whether the option names a file or directory. Its contents may have changed, so CONFIG SET applies the value again even if it
   * is the same.
   */
  readonly namesFile?: boolean;
  /** Whether a line of a file with a bad value is left out with a warning. CONFIG SET refuses such a value all the same. */
  readonly onlyTunes?: boolean;
  /** The reason for the warning about an option that is accepted without effect. */
  readonly unused?: string;
  /** Returns that reason for a value without effect, where the option's other values have theirs. */
  readonly unusedValue?: (value: Value) => string | undefined;
  /** The value that asks for nothing, and so needs no warning. */
  readonly idle?: Value;
  /** Whether the default saves memory or protects data in Redis and does not here, so that whoever sets it is warned too. */
  readonly defaultAsks?: boolean;
  /** Returns the reason why a well-formed value is refused. */
  readonly check?: (value: Value) => string | undefined;
  /** Moves an accepted value to the nearest one that is used. */
  readonly adjust?: (value: Value) => Value;
}

export interface ParseContext<Value> {
  readonly current: Value;
  /** Whether this is the first line of its option in this load; always true for CONFIG SET. */
  readonly isFirst: boolean;
  /** The directory from which relative paths start. */
  readonly directory: string;
}

export interface OptionLine {
  readonly key: string;
  readonly text: string;
  readonly isDefault: boolean;
}

/** A value was refused; the message is the reason, without the name of the option. */
export class OptionError extends Error {
  override readonly name = 'OptionError';
}

interface Shape<Value> {
  readonly fallback: Value;
  readonly domain: string;
  readonly kind?: OptionKind;
  readonly variadic?: boolean;
  readonly parse: (words: readonly string[], context: ParseContext<Value>) => Value;
  readonly format: (value: Value) => string;
  /** Returns the text after the name in a file. By default that is the text for CONFIG GET. */
  readonly fileText?: (value: Value) => string;
  readonly lines?: (value: Value) => readonly OptionLine[];
  readonly lineKey?: (words: readonly string[]) => string;
}

/** Makes a row of the table from its kind (`shape`) and from what is special about it. */
export function defineOption<Value>(shape: Shape<Value>, traits: Traits<Value>): Option<Value> {
  const { fallback, domain, format, variadic = false, lineKey = () => '' } = shape;
  const fileText = shape.fileText ?? format;
  const fallbackText = format(fallback);
  return {
    fallback,
    domain,
    kind: shape.kind ?? { type: 'special' },
    variadic,
    aliases: traits.aliases ?? [],
    immutable: traits.immutable ?? false,
    groupWide: traits.groupWide ?? false,
    isHarmless: traits.isHarmless ?? false,
    isProtected: traits.isProtected ?? false,
    sensitive: traits.sensitive ?? false,
    hidden: traits.hidden ?? false,
    denyLoading: traits.denyLoading ?? false,
    alwaysWritten: traits.alwaysWritten ?? false,
    isDerived: traits.isDerived ?? false,
    namesFile: traits.namesFile ?? false,
    onlyTunes: traits.onlyTunes ?? false,
    unused: traits.unused,
    ignoredReason(value) {
      const idleText = 'idle' in traits ? format(traits.idle!) : fallbackText;
      const quietTexts = traits.defaultAsks === true ? [idleText] : [fallbackText, idleText];
      return quietTexts.includes(format(value)) ? undefined : (traits.unused ?? traits.unusedValue?.(value));
    },
    format,
    lineKey,
    lines: shape.lines
      ?? ((value) => [{ key: '', text: fileText(value), isDefault: format(value) === fallbackText }]),
    parse(words, context) {
      if (!variadic && words.length !== 1) throw new OptionError('wrong number of arguments');
      // Node puts U+FFFD in the place of such bytes on the command line, where they are lost.
      const isLegible = (word: string): boolean => !word.includes('\uFFFD') && (traits.takesBytes === true || word.isWellFormed());
      if (!words.every(isLegible)) throw new OptionError('argument is not valid UTF-8');
      const value = shape.parse(words, context);
      const reason = traits.check?.(value);
      if (reason !== undefined) throw new OptionError(reason);
      return traits.adjust?.(value) ?? value;
    },
  };
}
