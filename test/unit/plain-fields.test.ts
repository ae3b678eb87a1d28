import { execFileSync } from 'node:child_process';
import { stripTypeScriptTypes } from 'node:module';
import { runInNewContext } from 'node:vm';
import { parseAst } from 'rolldown/parseAst';
import { expect, test } from 'vitest';
import { withPlainFields } from '../../src/boot/plain-fields.ts';

const built = (code: string) => withPlainFields(code, parseAst(code, { lang: 'ts' }));
const resultOf = (code: string) => runInNewContext(stripTypeScriptTypes(code));

test.each([
  [
    'subclasses with the same private names',
    `class A { #x = 1; #f() { return this.#x; } a() { return this.#f(); } }
     class B extends A { #x = 2; #f() { return this.#x; } b() { return this.#f(); } }
     class C extends B { #x = 3; get #f() { return this.#x; } all() { return '' + this.a() + this.b() + this.#f; } }
     new C().all()`,
    '123',
  ],
  [
    'a class within a method',
    `class A { #x = 1; f() { return new (class extends Object { #y = 2; g(a) { return a.#x + this.#y; } })().g(this); } }
     new A().f()`,
    3,
  ],
  ['texts, also behind letters beyond ASCII', `'µ😀'; class A { #x = 'a.#x'; y = this.#x; } new A().y`, 'a.#x'],
  ['a value that the constructor reads', `class A { n = 0; constructor() { this.n = this.n + 1; } } new A().n`, 1],
  ['a constant set in a branch', `class A { readonly n = 0; constructor(n) { if (n) this.n = n; } } new A().n`, 0],
  ['a field that is set later', `class A { x: string; #x; constructor() { this.#x = 1; } } 'x' in new A()`, true],
  [
    'fields that may change',
    `let n = 0; class A { a = ++n; b?: string; c!: string; #d: number = (1 + 2) * 3; e = this.#d; f }
     const { a, e, ...rest } = new A(); [a, e, n, 'b' in rest, 'c' in rest, 'f' in rest].join()`,
    '1,9,1,true,true,true',
  ],
])('the build keeps the meaning of %s', (_, code, result) => {
  expect([resultOf(code), resultOf(built(code))]).toEqual([result, result]);
});

test('the declarations of assigned fields go, and their lines stay', () => {
  const code =
    'class A {\nreadonly #a:\nA;\nreadonly b: number = 0;\nconstructor() { const c = this.#a = this.b = 1; }}';
  expect(built(code)).toBe('class A {\n\n\n\nconstructor() { const c = this.$a = this.b = 1; }}');
});

test('optimized code survives the first change of a field that it reads', () => {
  const code = 'class Client { isClosed = false; failure; }';
  const checks = [code, built(code)].map(
    (declaration) => `{
    ${declaration}
    const isFine = (client) => !client.isClosed && client.failure === undefined;
    const [staying, leaving] = [new Client(), new Client()];
    %PrepareFunctionForOptimization(isFine);
    isFine(staying);
    %OptimizeFunctionOnNextCall(isFine);
    isFine(staying);
    Object.assign(leaving, { isClosed: true, failure: 'gone' });
    console.log(Number(%ActiveTierIsTurbofan(isFine)).toString());
  }`,
  );
  const args = ['--allow-natives-syntax', '--eval', checks.join('')];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe('0\n1\n');
});

test('a brand check fails the build', () => {
  expect(() => built('class A { #a; is(b) { return #a in b; } }')).toThrow('#a in b');
});

test('the first fraction in a time or a float leaves the hidden class as it is', () => {
  const checks = ['count = 0', 'atMs = 0', 'score: Float = 0'].map((field, i) => {
    const name = /\w+/.exec(field)![0];
    return `${stripTypeScriptTypes(built(`class A${i} { ${field}; }`))}
      { const [one, other] = [new A${i}(), new A${i}()], first = one.${name}; one.${name} = 0.25;
        console.log(String(first), String(%HaveSameMap(one, other))); }`;
  });
  const output = execFileSync(process.execPath, ['--allow-natives-syntax', '-e', checks.join('')], {
    encoding: 'utf8',
  });
  expect(output.trim().split('\n')).toEqual(['0 false', '0 true', '0 true']);
});
