/** An import stops at what the target cannot have, unless it was asked to skip that. */
import { expect, test } from 'vitest';
import { Definitions, type DefinitionsParts } from '../../../../src/cli/move/definitions.ts';
import { ErrorReply } from '../../../../src/cli/move/resp-reader.ts';
import { requestOf } from '../../../support/command-line.ts';

function definitionsWith(refusal: string, ...options: string[]) {
  const { skipsUnsupported } = requestOf(['import', 'a:1', 'b:2', ...options]) as DefinitionsParts;
  const notes: string[] = [];
  const definitions = new Definitions({
    source: { name: 'a:1' },
    target: { name: 'b:2', nodes: [{}], ask: () => Promise.resolve(new ErrorReply(refusal)) },
    databases: new Map([[0, 0]]),
    progress: { note: (text: string) => notes.push(text) },
    skipsUnsupported,
  } as unknown as DefinitionsParts);
  return { definitions, notes };
}

const create = ['FT.CREATE', 'cars', 'SCHEMA', 'a', 'NEWTYPE'];

test('a refused index and the data of a module fail it', async () => {
  const { definitions } = definitionsWith('Invalid field type');
  await expect(definitions.repeatIndexCommand(create)).rejects.toThrow(
    /"cars".*Invalid field type.*--skip-unsupported/,
  );
  expect(() => definitions.checkModules(['GearsType'])).toThrow(/module GearsType.*--skip-unsupported/);
});

test('--skip-unsupported names them, and goes on', async () => {
  const { definitions, notes } = definitionsWith('Invalid field type', '--skip-unsupported');
  await definitions.repeatIndexCommand(create);
  definitions.checkModules(['GearsType']);
  expect(notes).toEqual([expect.stringMatching(/"cars".* left out/), expect.stringMatching(/GearsType.* left out/)]);
});

test("a command that another node's stream has brought already is no failure", async () => {
  const { definitions, notes } = definitionsWith('Unknown Index name');
  await definitions.repeatIndexCommand(['FT.DROPINDEX', 'cars']);
  expect(notes).toEqual([]);
});
