/** Lines of users give the same users when they are read again, whatever bytes their rules have. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { User } from '../../../src/acl/user.ts';
import { readUser, readUsers } from '../../../src/acl/user-lines.ts';
import { byteText, fromBytes } from '../../../src/base/text-file.ts';
import { quoteReadably, splitWords } from '../../../src/base/words.ts';
import { roundsOf } from '../../support/long-run.ts';

const text = fc.string({ unit: fc.constantFrom(...'ab~&*%R()#@+-"\'\\|, \n\xc3\xa0\xff\x7f'), maxLength: 7 });
const plainRule = fc.tuple(fc.constantFrom('~', '%R~', '&', '+select|', '+get', '-@all '), text).map(([head, tail]) => (head.endsWith(' ') ? head.trim() : head + tail));
const rule = fc.oneof(plainRule, fc.array(plainRule, { maxLength: 3 }).map((rules) => `(${rules.join(' ')})`));

function patterns({ selectors }: User): unknown {
  return selectors.map(({ keys, channels, commandRules }) => [keys.map(({ text: key }) => key), channels.map(({ text: channel }) => channel), commandRules]);
}

it('as lines of an ACL file and of a configuration file', () => {
  fc.assert(fc.property(fc.array(rule, { maxLength: 5 }), (rules) => {
    const user = new User('ann\xc3\xa9"', false);
    for (const one of rules) user.apply(one, false);
    const [, ...words] = splitWords(fromBytes(user.line).split(' ').map(quoteReadably).join(' '))!;
    for (const read of [readUser(words.map(byteText), false), [...readUsers('', Buffer.from(`${user.line}\n`, 'latin1'), false).users.values()][0]!]) {
      expect([read.line, patterns(read)]).toEqual([user.line, patterns(user)]);
    }
  }), { numRuns: roundsOf(2000) });
});
