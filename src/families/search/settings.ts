/** The values of the directives with which a query is planned. In a cluster those of the node that the client has asked count on all. */
import { type Control, Setting } from '../../channel/control.ts';
import type { Directive } from '../family.ts';
import { familyDirectives } from '../list.ts';
import { directives } from './directive-rows.ts';

/** A choice is its index. */
export type Settings = Readonly<Record<keyof typeof directiveNames, number>>;

const directiveNames = {
  timeoutMs: 'search-timeout', failsOnTimeout: 'search-on-timeout', dialect: 'search-default-dialect', scorer: 'search-default-scorer',
  tanhFactor: 'search-bm25std-tanh-factor', expansionsMax: 'search-max-prefix-expansions', affixBytesMin: 'search-min-prefix',
  searchResultsMax: 'search-max-search-results', aggregateResultsMax: 'search-max-aggregate-results',
};

const places = Object.entries(directiveNames).map(([setting, name]) => [setting, familyDirectives.findIndex((each) => each.name === name)] as const);

const stemPlace = familyDirectives.findIndex(({ name }) => name === 'search-min-stem-len');

export const usualSettings = Object.fromEntries(places.map(([setting, place]) => [setting, numberOf(familyDirectives[place]!)])) as Settings;

export function settingsOf({ settings }: Control): Settings {
  return Object.fromEntries(places.map(([setting, place]) => [setting, settings[Setting.familyDirectives + place]])) as Settings;
}

/** This one concerns indexing, so each node goes by its own. */
export function stemmedBytesMinOf({ settings }: Control): number {
  return settings[Setting.familyDirectives + stemPlace]!;
}

export function isSettings(value: unknown): value is Settings {
  return Object.entries(directiveNames).every(([setting, name]) => {
    const [number, directive] = [(value as Partial<Record<string, number>> | null)?.[setting] ?? NaN, directives.find((each) => each.name === name)!];
    return Number.isInteger(number) && ('choices' in directive ? number in directive.choices : 'min' in directive && number >= directive.min && number <= directive.max);
  });
}

function numberOf(directive: Directive): number {
  return directive.kind === 'choice' ? directive.choices.indexOf(directive.usual) : directive.kind === 'text' ? 0 : directive.usual;
}
