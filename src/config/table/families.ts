/** The directives that the families of data types declare (src/families). */
import type { Directive, NumberDirective } from '../../families/family.ts';
import { familyDirectives } from '../../families/list.ts';
import { integer, oneOf } from '../kinds.ts';
import { defineOption, type Option, OptionError } from '../option.ts';

/** Their names are data, so the type of the table does not have them. */
export const familyOptions: object = Object.fromEntries(familyDirectives.map((directive) => [directive.name, optionOf(directive)]));

function optionOf(directive: Directive): Option<number> | Option<string> {
  if (directive.kind === 'choice') return oneOf(directive.usual, directive.choices);
  return directive.kind === 'integer' ? integer(directive.usual, directive.min, directive.max) : real(directive);
}

function real({ usual, min, max }: NumberDirective): Option<number> {
  return defineOption({
    fallback: usual,
    domain: `${min} to ${max}`,
    format: String,
    parse([word]) {
      if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(word!)) throw new OptionError('argument couldn\'t be parsed into a number');
      if (Number(word) < min || Number(word) > max) throw new OptionError(`argument must be between ${min} and ${max} inclusive`);
      return Number(word);
    },
  }, {});
}
