/**
 * Resolves the imports of our own files, which name their targets in full. Vitest would send each import to its main
 * process, for a graph that only its watch mode needs, and Node would look at every folder on the path.
 */
import { registerHooks } from 'node:module';

const once = Symbol.for('tessera.plainImports');

// Vitest runs a setup file again for each test file.
if (!(once in globalThis)) {
  Object.assign(globalThis, { [once]: true });
  registerHooks({
    resolve(specifier, context, next) {
      if (!/^\..*\.ts$/.test(specifier) || context.parentURL?.startsWith('file:') !== true) {
        return next(specifier, context);
      }
      return { url: new URL(specifier, context.parentURL).href, format: 'module-typescript', shortCircuit: true };
    },
  });
}
