/** One member's files do not decide when a group begins or restores itself, nor when that member is all that is left. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fileChangesEnded } from '../../../src/base/durable-file.ts';
import { runningItems } from '../../../src/server/settings/running-items.ts';
import { halfOf } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { mistakes, type PlayedServer, PlayedSettings, right, serverFrom, serverWith } from './played-settings.ts';

const itemsOf = (text: string) => runningItems(serverWith(text));
const witness = () => Object.assign(serverWith('requirepass pw'), { told: { copyId: '' } });
const groupOf = (...texts: string[]) => PlayedSettings.of(texts.map((text) => serverWith(text)));

async function settledItems(group: PlayedSettings) {
  await group.passSeconds(2);
  return runningItems(group.members[2]!);
}

/** Starts a former member without its roster. */
async function survivorWith({ configFile, dir }: PlayedServer, text: string, list: string) {
  await fileChangesEnded();
  writeFileSync(configFile, text);
  const server = serverFrom(configFile, dir, list);
  await server.recall();
  return server;
}

async function formerMember() {
  const member = (await PlayedSettings.with(right)).members[0]!;
  member.backup.keepCopy();
  return member;
}

/** A password that the files no longer have is known only by its hash. */
const withoutPlainPassword = (items: ReadonlyMap<string, string>) => new Map([...items, ['requirepass', '']]);

describe.each(halfOf(mistakes))('the mistake in %j', (wrong) => {
  test("of a new group's first primary gives way to the other files", async () => {
    expect(await settledItems(await groupOf(wrong, right, right))).toEqual(itemsOf(right));
  });

  test('counts in a new group if two members have it', async () => {
    expect(await settledItems(await groupOf(wrong, wrong, right))).toEqual(itemsOf(wrong));
    expect(await settledItems(await groupOf(right, wrong, wrong))).toEqual(itemsOf(wrong));
  });

  test('is never in force in a group that restores itself, unless two members have it', async () => {
    const saved = (await formerMember()).backup.text();
    for (const [second, expected] of [
      [right, right],
      [wrong, wrong],
    ] as const) {
      const group = await groupOf(wrong, second, right);
      await group.members[0]!.backup.restore(saved, true);
      const items = withoutPlainPassword(itemsOf(expected));
      expect(withoutPlainPassword(runningItems(group.members[0]!))).toEqual(items);
      expect(withoutPlainPassword(await settledItems(group))).toEqual(items);
    }
  });

  test.each(['', 'a:1'])('of the only survivor is held back, also at its next start (group "%s")', async (list) => {
    const first = await survivorWith(await formerMember(), wrong, list);
    expect(first.warnings.join()).toContain("no majority of the members' files has it");
    for (const server of [first, await survivorWith(first, wrong, list)]) {
      expect(withoutPlainPassword(runningItems(server))).toEqual(withoutPlainPassword(itemsOf(right)));
    }
  });

  test('of a survivor waits for a second member of its new group', async () => {
    for (const [second, expected] of [
      [right, right],
      [wrong, wrong],
    ] as const) {
      const survivor = await survivorWith(await formerMember(), wrong, 'a:1 b:1 c:1');
      const group = await PlayedSettings.of([survivor, serverWith(second), serverWith(right)]);
      expect(withoutPlainPassword(await settledItems(group))).toEqual(withoutPlainPassword(itemsOf(expected)));
    }
  });
});

test("the first settings lack a limit and a user that only the primary's file has", async () => {
  const group = await groupOf(`${right.replace('4gb', '4mb')}\nuser guest on >guest +@all`, right, right);
  expect([group.get('maxmemory'), group.get('user guest'), group.accepts('app', 'pw')]).toEqual([
    '0',
    undefined,
    ['pw'],
  ]);
  expect(group.members[0]!.warnings).toEqual([expect.stringMatching(/user guest.*maxmemory.* is held back/)]);
});

test('a first primary with an empty aclfile gets the users of the other members, also if it has served', async () => {
  for (const hasServed of [false, true]) {
    const servers = ['', 'user default on >pw', 'user default on >pw'].map((users) => {
      const path = join(makeTempDir(), 'users');
      writeFileSync(path, users);
      return serverWith(`aclfile ${path}`);
    });
    const group = await PlayedSettings.of(servers, hasServed);
    await group.passSeconds(2);
    expect(group.accepts('default', 'pw', 'any')).toEqual(['pw']);
  }
});

test('a server that has served keeps its settings as the first primary', async () => {
  const other = 'requirepass pw\nmaxmemory 4mb';
  const servers = [right, other, other].map((text) => serverWith(text));
  expect(await settledItems(await PlayedSettings.of(servers, true))).toEqual(itemsOf(right));
});

test('witnesses with short files take nothing away', async () => {
  const group = await PlayedSettings.of([serverWith(right), witness(), witness()]);
  expect(await settledItems(group)).toEqual(itemsOf(right));
});

test('a survivor that has run alone follows later edits of its file', async () => {
  const first = await survivorWith(await formerMember(), right.replace('4gb', '4mb'), '');
  const later = await survivorWith(first, right.replace('4gb', '2mb'), '');
  expect(later.config.values.maxmemory).toBe(2 * 2 ** 20);
});
