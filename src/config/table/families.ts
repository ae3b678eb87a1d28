/** The directives that the families of data types declare (src/families). */
import { quoteWord } from '../../base/words.ts';
import type { Directive, NumberDirective, TextDirective } from '../../families/family.ts';
import { familyDirectives } from '../../families/list.ts';
import { int64Max, integer, oneOf } from '../kinds.ts';
import { defineOption, type Option, OptionError, type Traits } from '../option.ts';

/** Their names are data, so the type of the table does not have them. */
export const familyOptions: object = Object.fromEntries(familyDirectives.map((directive) => [directive.name, optionOf(directive)]));

function optionOf(directive: Directive): Option<number> | Option<string> {
  const traits = { onlyTunes: directive.onlyTunes === true, immutable: directive.isFixed === true };
  if (directive.kind === 'text') return normalizedText(directive, traits);
  if (directive.kind === 'choice') return oneOf(directive.usual, directive.choices, traits);
  if (directive.kind === 'real') return real(directive, traits);
  const { usual, min, max } = directive;
  // Where JavaScript's numbers are the limit, Redis accepts 64 bits.
  return integer(usual, min, max === Number.MAX_SAFE_INTEGER ? int64Max : max, { ...traits, adjust: (value) => Math.min(value, max) });
}

function normalizedText({ domain, normalize }: TextDirective, traits: Traits<string>): Option<string> {
  return defineOption({
    fallback: '',
    domain,
    format: (value) => value,
    fileText: quoteWord,
    parse([word]) {
      try {
        return normalize(word!);
      } catch (error) {
        throw error instanceof SyntaxError ? new OptionError(error.message) : error;
      }
    },
  }, traits);
}

function real({ usual, min, max }: NumberDirective, traits: Traits<number>): Option<number> {
  return defineOption({
    fallback: usual,
    domain: `${min} to ${max}`,
    format: String,
    parse([word]) {
      if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(word!)) throw new OptionError('argument couldn\'t be parsed into a number');
      if (Number(word) < min || Number(word) > max) throw new OptionError(`argument must be between ${min} and ${max} inclusive`);
      return Number(word);
    },
  }, traits);
}
