/**
 * cluster.conf is the manual: every option that has an effect is in it once, with its default (or as an example where
 * the default is to be unset), its values and whether it can change; and it sets nothing.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Option } from '../../../src/config/option.ts';
import { defaultValues, findOption, type OptionName, options } from '../../../src/config/options.ts';
import { splitWords } from '../../../src/base/words.ts';
import { load, loadText, manualWithDefaults } from './support.ts';

const lines = readFileSync(new URL('../../../cluster.conf', import.meta.url), 'utf8').split('\n');
const effective = Object.entries<Option<unknown>>(options).filter(([, { unused }]) => unused === undefined);

/** Options whose default follows from the host. */
const fromHost = ['cores', 'shards', 'io-threads', 'dir', 'repl-backlog-size'];

interface Entry {
  readonly name: string;
  readonly words: readonly string[];
  readonly facts: string;
  readonly isExample: boolean;
}

const entries = readEntries();

/** The directives after a line in square brackets, up to a blank line or the next brackets. */
function readEntries(): Entry[] {
  const found: Entry[] = [];
  let facts: string | undefined;
  for (const line of lines) {
    const stated = /^# \[(.+)\]$/.exec(line)?.[1];
    if (stated !== undefined || line === '') facts = stated;
    else if (facts !== undefined) {
      const [name, ...words] = splitWords(line.replace(/^# (Example: )?/, ''))!;
      found.push({ name: name!, words, facts, isExample: line.startsWith('# Example: ') });
    }
  }
  return found;
}

describe('cluster.conf', () => {
  it('sets nothing, so that a copy follows later defaults', () => {
    expect(lines.filter((line) => line !== '' && !line.startsWith('#'))).toEqual([]);
    expect(load(['cluster.conf']).config.values).toEqual(defaultValues());
  });

  it('loads without a warning and changes nothing if all its defaults are set', () => {
    const { config, warnings } = loadText(manualWithDefaults());
    expect(warnings).toEqual([]);
    expect(config.values).toEqual(defaultValues());
    expect(entries.filter(({ name, isExample }) => config.isGiven(name as OptionName) === isExample)).toEqual([]);
  });

  it('shows directives that are no options by examples that load', () => {
    const examples = lines.filter((line) => /^# Example: (rename-command|user|role) /.test(line))
      .map((line) => line.slice('# Example: '.length));
    expect(examples.length).toBe(6);
    const { config, warnings } = loadText(examples.join('\n'));
    expect(warnings).toEqual([]);
    expect([...config.commandNames.keys()]).toEqual(['config', 'flushall']);
  });

  it('has no option that is unknown or without effect', () => {
    const documented = entries.map(({ name }) => name);
    expect(documented.filter((name) => findOption(name)?.option.unused !== undefined || findOption(name) === undefined)).toEqual([]);
  });

  it.each(effective)('documents %s with its default, its values and when it can change', (name, option) => {
    const mine = entries.filter((entry) => entry.name === name);
    const change = option.immutable ? 'read at start' : 'can change while running';
    expect(mine.map(({ facts }) => facts)).toEqual(mine.map(() => `${option.domain}; ${change}`));
    expect(mine.length).toBe(option.lines(option.fallback).length);
    const context = { current: option.fallback, isFirst: true, directory: process.cwd() };
    for (const { words, isExample } of mine) {
      const isUnset = option.format(option.fallback) === '' || fromHost.includes(name) || option.isDerived;
      const isDefault = option.format(option.parse(words, context)) === option.format(option.fallback);
      expect({ words, isRight: isExample ? isUnset : isDefault }).toEqual({ words, isRight: true });
    }
  });
});
