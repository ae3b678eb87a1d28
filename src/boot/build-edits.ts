/**
 * The edits that build.ts makes in code by regular expressions. Such a pattern stops matching when the bundler or a
 * source changes its form, and the program would then be slower or lack a part. So the build names the edits that each
 * output must have got, and fails without one.
 */
import { relative } from 'node:path';

/** Matches a library that the sources load on first use. The bundler leaves such a call as it is. */
export const lateLibrary: RegExp = /(\bcreateRequire[\w$]*\([\w.]+\))\("([^."][^"]*)"\)/g;

const madeEdits = new Set<string>();

/** Replaces all matches. One text may have none, since an output consists of many. */
export function edit(
  name: string,
  text: string,
  pattern: RegExp,
  replace: (match: string, ...groups: string[]) => string,
): string {
  return text.replaceAll(pattern, (match, ...groups: string[]) => {
    madeEdits.add(name);
    return replace(match, ...groups);
  });
}

/** Throws unless each of these edits has matched since the last call. */
export function requireEdits(output: string, names: readonly string[]): void {
  const missing = names.filter((name) => !madeEdits.has(name));
  madeEdits.clear();
  if (missing.length > 0) throw new Error(`In ${output}, nothing matches these edits: ${missing.join(', ')}.`);
}

/** Has the code of a file in `folder` load those libraries from their files. */
export function takeLateLibraries(code: string, folder: string): string {
  return edit(
    'late libraries',
    code,
    lateLibrary,
    (_, require, name) => `${require}("${relative(folder, libraryPath(name))}")`,
  );
}

export function libraryPath(name: string): string {
  return `libraries/${name}.cjs`;
}

/**
 * Replaces the imports of Node's own modules. An import reads all that they export, which loads further modules that
 * nobody uses: 10 ms a thread.
 */
export function takeBuiltins(code: string): string {
  return edit(
    'builtins',
    code,
    /^import (?:\* as (\w+)|(\{.*\})) from ("node:.*");$/gm,
    (_, whole: string | undefined, names, module) =>
      `const ${whole ?? names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${module});`,
  );
}

/**
 * Makes constants of a file's imports, functions and classes. V8 compiles the value of a constant into the code, but
 * loads and checks any other name of a module at each use. In a block it also takes a name for constant that is never
 * assigned, so all between the imports and the exports becomes a block. No module may assign to what it exports. Lines
 * stay where they are, for the source maps.
 */
export function bindAsConstants(code: string): string {
  const bodyEnd = code.search(/^export \{ \S.* \};$/m);
  // Such a file only starts a program.
  if (bodyEnd < 0) return code;
  const lastImport = [...code.matchAll(/^import .*";$/gm)].at(-1);
  const bodyStart = lastImport === undefined ? 0 : lastImport.index + lastImport[0].length;
  let [imported, exported] = ['', ''];
  const head = edit('imports', code.slice(0, bodyStart), /^import \{ (.*) \} (from ".*";)$/gm, (_, list, from) => {
    const pairs = pairsOf(list);
    imported += `const ${pairs.map(([, name]) => `${name} = ${name}$in`)};`;
    return `import { ${pairs.map(([outer, name]) => `${outer} as ${name}$in`)} } ${from}`;
  });
  const body = edit('classes', code.slice(bodyStart, bodyEnd), /^var (?=[\w$]+ = class )/gm, () => 'const ');
  const tail = edit('exports', code.slice(bodyEnd), /^export \{ (\S.*) \};$/gm, (_, list) => {
    const pairs = pairsOf(list);
    exported = `var ${pairs.map(([name, outer]) => `${outer}$out = ${name}`)};`;
    return `export { ${pairs.map(([, outer]) => `${outer}$out as ${outer}`)} };`;
  });
  return `${head}{${imported}${body}${exported}}${tail}`;
}

/** Returns the two names of each item in a list such as `a as b, c`. */
function pairsOf(list: string): string[][] {
  return list.split(', ').map((item) => (item.includes(' as ') ? item.split(' as ') : [item, item]));
}

/**
 * A source of ASCII alone is read without decoding, and takes half the memory. Other characters stand in strings only.
 * Code without any is right as it is, so this edit need not match.
 */
export function escapeBeyondAscii(code: string): string {
  return code.replaceAll(/\P{ASCII}/gu, (character) => {
    const units = Array.from({ length: character.length }, (_, i) =>
      character.charCodeAt(i).toString(16).padStart(4, '0'),
    );
    return units.map((unit) => `\\u${unit}`).join('');
  });
}
