import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { build } from 'rolldown';
import { libraries } from './libraries.ts';

const FILES = {
  'main.ts': `import { createRequire } from 'node:module';
    export { eager } from '@scope/eager';
    export const lazy = () => createRequire(import.meta.url)('lazy');`,
  'node_modules/@scope/eager/package.json': '{"name": "@scope/eager", "version": "1.0.0", "license": "MIT"}',
  'node_modules/@scope/eager/index.js': 'exports.eager = 1;',
  'node_modules/@scope/eager/LICENSE.md': 'Copyright Ada',
  'node_modules/lazy/package.json': '{"name": "lazy", "version": "2.0.0", "license": "ISC"}',
  'node_modules/lazy/index.js': 'module.exports = "the lazy library";',
  'node_modules/lazy/README.md': '# Usage\n\n## License\n\nCopyright Grace',
  'node_modules/unused/package.json': '{"name": "unused", "version": "3.0.0", "license": "MIT"}',
};

function project(changes: Readonly<Record<string, string>> = {}) {
  const folder = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'kubelab-test-'));
  const at = (name: string) => join(folder.path, name);
  for (const [name, text] of Object.entries({ ...FILES, ...changes })) {
    mkdirSync(dirname(at(name)), { recursive: true });
    writeFileSync(at(name), text);
  }
  const bundle = () =>
    build({
      input: at('main.ts'),
      platform: 'node',
      logLevel: 'silent',
      plugins: [libraries()],
      output: {
        dir: at('out'),
        format: 'cjs',
        entryFileNames: 'shared/[name].js',
        chunkFileNames: 'shared/[hash].js',
      },
    });
  return { at, bundle, [Symbol.dispose]: () => folder.remove() };
}

test('a bundle runs without node_modules, and has the licences of the libraries that it contains', async () => {
  using folder = project();
  const { at } = folder;
  await folder.bundle();
  rmSync(at('node_modules'), { recursive: true });

  const main = createRequire(import.meta.url)(at('out/shared/main.js')) as { eager: number; lazy(): string };
  assert.deepEqual([main.eager, main.lazy()], [1, 'the lazy library']);
  assert.doesNotMatch(readFileSync(at('out/shared/main.js'), 'utf8'), /the lazy library/);

  const licences = readFileSync(at('out/licenses.txt'), 'utf8');
  assert.match(licences, /@scope\/eager 1.0.0 \(MIT\)\s+Copyright Ada.*lazy 2.0.0 \(ISC\).*Copyright Grace/s);
  assert.doesNotMatch(licences, /unused|Usage/);
});

test('bundling fails for a library that has no licence, or that is left out', async () => {
  using unlicensed = project({
    'node_modules/lazy/package.json': '{"name": "lazy"}',
    'node_modules/lazy/README.md': '',
  });
  await assert.rejects(unlicensed.bundle(), /lazy has no licence/);

  using incomplete = project({ 'main.ts': "import 'missing';" });
  await assert.rejects(incomplete.bundle(), /the bundle lacks missing/);
});
