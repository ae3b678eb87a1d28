/** The kind of `cluster-seeds` and `group`: addresses of other nodes. */
import { isIP } from 'node:net';
import { defineOption, type Option, OptionError, type Traits } from './option.ts';

export interface Seed {
  readonly host: string;
  /** 0 for the port that this node has itself. */
  readonly port: number;
}

const seedCountMax = 1000;

/** Addresses with blanks or commas between them, each `host`, `host:port` or `[ipv6]:port`. Lines of a file add up. Errors call each a `noun`. */
export function seeds(traits: Traits<readonly Seed[]>, noun = 'seed'): Option<readonly Seed[]> {
  return defineOption<readonly Seed[]>({
    fallback: [],
    domain: 'hosts, each with or without :port',
    variadic: true,
    parse: (words, { current, isFirst }) => {
      const added = words.flatMap((word) => word.split(/[\s,]+/)).filter((word) => word !== '').map((word) => parseSeed(word, noun));
      const all = isFirst || added.length === 0 ? added : [...current, ...added];
      if (all.length > seedCountMax) throw new OptionError(`There can be at most ${seedCountMax} ${noun}s`);
      return all;
    },
    format: (value) => value.map(seedText).join(' '),
    fileText: (value) => value.map(seedText).join(' ') || '""',
  }, traits);
}

export function seedText({ host, port }: Seed): string {
  if (port === 0) return host;
  return isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Throws OptionError. */
export function parseSeed(word: string, noun: string): Seed {
  if (isIP(word) === 6) return { host: word, port: 0 };
  const [, ipv6, name, port] = /^(?:\[(.+)\]|([\w.-]+))(?::(\d{1,5}))?$/.exec(word) ?? [];
  // A number alone is a port that was written apart from its host, and a resolver would take it for an address.
  const isHost = name === undefined ? isIP(ipv6 ?? '') === 6 : !/^[\d.]+$/.test(name) || isIP(name) === 4;
  if (!isHost || Number(port) < 1 || Number(port) > 0xffff) throw new OptionError(`Invalid ${noun} '${word}': it has to be host or host:port`);
  return { host: ipv6 ?? name!, port: Number(port ?? 0) };
}
