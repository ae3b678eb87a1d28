/** Roles: which rules and names they take, what their users may do by them, and the lines that keep them. */
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { AccessControl } from '../../../src/acl/access-control.ts';
import { Role } from '../../../src/acl/role.ts';
import type { User } from '../../../src/acl/user.ts';
import { readUser, readUsers } from '../../../src/acl/user-lines.ts';
import { lookup } from '../../../src/commands/table/table.ts';
import { ruleErrors } from '../../../src/protocol/acl-errors.ts';
import { Request } from '../../../src/protocol/request.ts';
import { roundsOf } from '../../support/long-run.ts';

let access: AccessControl;
let shared: readonly string[];
let changes: string[][];

beforeEach(() => {
  changes = [];
  access = new AccessControl({
    filePath: '', hasAllChannels: () => false, onRefusal() {}, log() {}, shared: { write(lines) { shared = lines; } },
    onChange: (changed, gone) => { changes.push([changed, gone].map((users) => [...users].map(({ name }) => name).join(' '))); },
  });
});

/** Returns what speaks against a call; '' if nothing does. */
function judged(user: string, call: string): string {
  const words = call.split(' ').map((word) => Buffer.from(word));
  return access.judgeCall(user, lookup(words[0]!, 0, words[0]!.length), words, 0);
}

const lines = (): string[] => [...access.roles(), ...access.users()].map(({ line }) => line);

describe('a role', () => {
  it('takes the rules about commands, keys, channels and databases, one after the other', () => {
    expect(access.setRole('r', ['~a*', '+@read', '-get', '(+set', '~b)'])).toBeUndefined();
    expect(access.setRole('r', ['&c', 'db=1', '+GET', ''])).toBeUndefined();
    expect(lines()[0]).toBe('role r ~a* resetchannels &c db=1 -@all +@read +get (~b resetchannels -@all +set)');
    expect(access.setRole('r', ['clearselectors', 'resetkeys', 'alldbs', 'nocommands'])).toBeUndefined();
    expect(lines()[0]).toBe('role r resetchannels &c -@all');
  });

  it.each([
    'on', 'OFF', 'nopass', 'resetpass', 'reset', 'resetroles', 'role=r', 'sanitize-payload', 'skip-sanitize-payload', '>p', '<p', '#p', '!p', '(on)', 'constructor', '__proto__',
  ])('does not take %s, and keeps what it had', (rule) => {
    access.setRole('r', ['+get']);
    expect(access.setRole('r', ['+set', rule])).toBe(`ERR Error in ACL SETROLE modifier '${rule}': Syntax error`);
    expect(lines()[0]).toBe('role r resetchannels -@all +get');
  });

  it.each([
    ['', "can't be empty"], ['a b', 'can only contain printable ASCII characters'], ['caf\xe9', 'can only contain printable ASCII characters'],
    ['a,\n', "can't contain commas"], ['a"', "can't contain quotes or backslashes"], ['\\,', "can't contain quotes or backslashes"],
  ])('cannot have the name %j', (name, reason) => {
    expect(access.setRole(name, ['+get'])).toBe(`ERR Role names ${reason}`);
    expect(access.roles()).toEqual([]);
  });

  it('names a parenthesis that stays open', () => {
    expect(access.setRole('r', ['+get', '(+set', '~b'])).toBe("ERR Unmatched parenthesis in selector definition starting at '(+set'.");
  });
});

describe('a user with roles', () => {
  beforeEach(() => {
    access.setRole('reader', ['+get', '~a*']);
    access.setRole('writer', ['+set', '~b*', '(+del ~c*)']);
    access.setUser('ann', ['on', '+ping', 'ROLE=writer,reader,writer']);
  });

  it('may do what any of them allows, each for itself', () => {
    expect(['PING', 'GET a1', 'SET b1 x', 'DEL c1'].map((call) => judged('ann', call))).toEqual(['', '', '', '']);
    expect(judged('ann', 'GET b1')).toBe("User ann has no permissions to access the 'b1' key");
    expect(judged('ann', 'INCR b1')).toBe("User ann has no permissions to run the 'incr' command");
  });

  it('has the rights of a changed role at once', () => {
    const { version } = access.find('ann')!;
    access.setUser('bob', ['on', 'role=reader']);
    changes = [];
    expect(access.setRole('reader', ['resetkeys', '~x*'])).toBeUndefined();
    expect(changes).toEqual([['ann bob', '']]);
    expect([judged('ann', 'GET x1'), judged('bob', 'GET x1'), judged('bob', 'GET a1')]).toEqual(['', '', "User bob has no permissions to access the 'a1' key"]);
    expect(access.find('ann')!.version).toBeGreaterThan(version);
    access.setRole('reader', ['allkeys', 'allchannels', 'allcommands']);
    expect([access.find('ann')!.isRestricted, access.find('bob')!.isRestricted]).toEqual([false, false]);
  });

  it('loses them with the roles', () => {
    access.setUser('ann', ['role=reader']);
    expect(judged('ann', 'SET b1 x')).not.toBe('');
    access.setUser('ann', ['resetroles']);
    expect(judged('ann', 'GET a1')).not.toBe('');
    expect(access.find('ann')!.line).toBe('user ann on sanitize-payload resetchannels -@all +ping');
    access.setUser('ann', ['role=reader', 'reset']);
    expect(access.find('ann')!.roles).toEqual([]);
  });

  it.each([
    ['role=', ruleErrors.syntax], ['role=reader,', ruleErrors.syntax], ['role=,reader', ruleErrors.syntax], ['role=Reader', ruleErrors.noSuchRole],
    ['role=reader,none', ruleErrors.noSuchRole], ['(role=reader)', ruleErrors.syntax],
  ])('cannot be given %s', (rule, reason) => {
    expect(access.setUser('ann', ['off', rule])).toBe(`ERR Error in ACL SETUSER modifier '${rule}': ${reason}`);
    expect(access.find('ann')!.line).toBe('user ann on sanitize-payload resetchannels -@all +ping role=writer,reader');
  });

  it('keeps a role from being deleted', () => {
    access.setRole('spare', []);
    expect(access.deleteRoles(['spare', 'reader'])).toBe("ERR Role 'reader' is assigned to one or more users. Remove it from them first.");
    expect(access.roles().map(({ name }) => name)).toEqual(['reader', 'spare', 'writer']);
    access.deleteUsers(['ann']);
    expect(access.deleteRoles(['spare', 'reader', 'spare', 'none'])).toBe(2);
    expect(access.roles().map(({ name }) => name)).toEqual(['writer']);
  });
});

describe('lines', () => {
  const text = fc.string({ unit: fc.constantFrom(...'ab~&*%R()#@+-"\'\\|, \n\xc3\xa0\xff\x7f'), maxLength: 5 });
  const plainRule = fc.oneof(fc.tuple(fc.constantFrom('~', '%R~', '&', '+select|'), text).map((parts) => parts.join('')), fc.constantFrom('+get', '+@read', 'db=1,2'));
  const rules = fc.array(fc.oneof(plainRule, fc.array(plainRule, { maxLength: 3 }).map((inner) => `(${inner.join(' ')})`)), { maxLength: 4 });

  it('give the same roles and users again, whichever come first', () => {
    fc.assert(fc.property(fc.array(rules, { minLength: 2, maxLength: 2 }), rules, fc.boolean(), (ofRoles, own, hasRolesFirst) => {
      const roles = new Map(ofRoles.map((list, i) => [`(r${i})`, roleWith(`(r${i})`, list)]));
      const user = readUser(['ann', 'on'], false);
      for (const rule of [...own, 'role=(r1),(r0)']) user.apply(rule, false, roles);
      const written = [...[...roles.values()].map(({ line }) => line), user.line];
      const content = Buffer.from((hasRolesFirst ? written : written.toReversed()).join('\n'), 'latin1');
      const read = readUsers('', content, false);
      expect(read.errors).toEqual([]);
      expect([...read.roles.values(), ...read.users.values()].map(({ line }) => line).toSorted()).toEqual(written.toSorted());
      // Shards know no roles: they read a line in which the rights of all roles stand.
      expect(rightsOf(readUser(user.lineWithoutRoles.split(' ').slice(1), false))).toEqual(rightsOf(user));
    }), { numRuns: roundsOf(100) });
  });

  it('tell what is wrong with a role', () => {
    const { errors } = readUsers('f', Buffer.from('Role a +get\nrole\nrole b,c\nrole a\nrole d on\nuser u role=none\nuser v role=a\n'), false);
    expect(errors).toEqual([
      "f:2: invalid role name '': Role names can't be empty", "f:3: invalid role name 'b,c': Role names can't contain commas", "f:4: Duplicate role 'a' found",
      "f:5: Error in the rule 'on': Syntax error", "f:6: Error in the rule 'role=none': The specified ACL role does not exist",
    ]);
  });

  it('of restricted users reach the shards with the rights of their roles', () => {
    access.setRole('reader', ['+eval', '~a*']);
    access.setUser('ann', ['on', 'role=reader']);
    const words = ['EVAL', 'return 1', '0'].map((word) => Buffer.from(word));
    const client = { who: { account: access.find('ann'), user: 'ann' }, modes: { db: 0 } } as unknown as Parameters<AccessControl['refusalOf']>[0];
    expect(access.refusalOf(client, Request.of(lookup(words[0]!, 0, 4), words))).toBe('');
    expect(shared).toEqual([`${access.find('ann')!.number} user ann on sanitize-payload resetchannels -@all (~a* resetchannels -@all +eval)`]);
  });
});

function roleWith(name: string, rules: readonly string[]): Role {
  const role = Role.empty(name, false);
  for (const rule of rules) role.apply(rule, false);
  return role;
}

function rightsOf({ selectors }: User): readonly string[] {
  return selectors.map((selector) => selector.describe());
}
