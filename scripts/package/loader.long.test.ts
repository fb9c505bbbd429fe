import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { must, withSourceLines } from '@kubelab/component-base';
import { build } from 'rolldown';
import { kubelabCommand } from '../../packages/lab/src/self.ts';
import { CodeCache } from './code-cache.ts';

const LOADER = JSON.stringify(join(import.meta.dirname, 'loader.ts'));
const moduleOf = (word: string) =>
  `exports.main = async () => console.log(word()); function word() { return '${word}'; }`;

function bundleOf(t: TestContext, source: string) {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'kubelab (loader) ')));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const shared = join(root, 'shared');
  fs.mkdirSync(shared);
  const write = (text: string) => fs.writeFileSync(join(shared, 'a.js'), text);
  write(source);

  const run = ({ before = '', cache = root, flags = [] as string[] } = {}) => {
    const code = `const { loaderOf, run } = require(${LOADER});
      const loader = loaderOf(${JSON.stringify(shared)}, ${JSON.stringify(cache)});
      ${before}
      run(loader.load('a.js').main);`;
    const { stdout, stderr, status } = spawnSync(process.execPath, [...flags, '-e', code], {
      encoding: 'utf8',
    });
    return { said: stdout.trim(), stderr, status };
  };
  const cached = () => must(new CodeCache(root).read('a.js', crc32(fs.readFileSync(join(shared, 'a.js')))));
  const cacheFile = () => join(root, fs.globSync('code-*/a.js', { cwd: root }).join());
  return { root, shared, write, run, cached, cacheFile };
}

/**
 * Caches the code of another module under the checksum of this one, so that a test can see whether it is
 * used.
 */
function plantCode({ root, shared }: { root: string; shared: string }, source: string) {
  const script = new Script(`(function (exports, require, module, __filename, __dirname) {${source}\n})`);
  const exports = { word: () => '' };
  script.runInThisContext()(exports);
  exports.word();

  const cache = new CodeCache(root);
  assert.ok(cache.prepare());
  cache.write('a.js', crc32(fs.readFileSync(join(shared, 'a.js'))), {
    data: script.createCachedData(),
    runs: 2,
  });
}

const plantable = (word: string) => `${moduleOf(word)} exports.word = word;`;

test('the cache gets the functions that a process has called, and stays as it is after two runs', (t) => {
  const bundle = bundleOf(t, moduleOf('one'));
  bundle.run({ before: 'loader.precompile(); process.exit();' });
  const topLevel = bundle.cached().data.length;

  for (const runs of [1, 2, 2]) {
    assert.equal(bundle.run().said, 'one');
    assert.equal(bundle.cached().runs, runs);
  }
  assert.ok(bundle.cached().data.length > topLevel);
});

test('an edited file runs at once, even if its length is the same', (t) => {
  const bundle = bundleOf(t, moduleOf('one'));
  bundle.run();
  bundle.write(moduleOf('two'));

  assert.equal(bundle.run().said, 'two');
});

// V8 derives some defaults from other flags, so the default in `node --v8-options` may not undo a change.
for (const [file, name] of [
  ['component-base/src/tuning.ts', 'freeCompilationsEarly'],
  ['component-base/src/tuning.ts', 'keepHeapSmall'],
  ['component-base/src/tuning.ts', 'optimizeLater'],
  ['etcd-lite/src/tuning/small-heap.ts', 'keepHeapSmall'],
] as const)
  test(`cached code is used after ${name} in ${file} has changed a V8 flag`, (t) => {
    const bundle = bundleOf(t, plantable('one'));
    plantCode(bundle, plantable('two'));

    const path = JSON.stringify(join(import.meta.dirname, '../../packages', file));
    assert.equal(bundle.run({ before: `require(${path}).${name}();` }).said, 'two');
  });

test("cached code is used with the flags of a lab's processes", (t) => {
  const bundle = bundleOf(t, plantable('one'));
  plantCode(bundle, plantable('two'));

  for (const component of ['apiserver', 'etcd-lite', 'kubelet']) {
    const flags = kubelabCommand([component]).args.slice(0, -1);
    assert.equal(bundle.run({ flags }).said, 'two', component);
  }
});

const DAMAGE: Record<string, (file: string) => unknown> = {
  'that other users can write to': (file) => fs.chmodSync(file, 0o666),
  'that is empty': (file) => fs.truncateSync(file, 0),
  'that is truncated': (file) => fs.truncateSync(file, 100),
  'with a changed byte': (file) => fs.writeFileSync(file, fs.readFileSync(file).fill(7, 200, 201)),
  'that is a named pipe': (file) => spawnSync('sh', ['-c', 'rm "$0" && mkfifo "$0"', file]),
  ...(process.getuid?.() === 0 && {
    'that belongs to another user': (file) => fs.chownSync(file, 1234, 1234),
  }),
};

for (const [what, damage] of Object.entries(DAMAGE)) {
  test(`a cache file ${what} is ignored`, (t) => {
    const bundle = bundleOf(t, plantable('one'));
    plantCode(bundle, plantable('two'));
    damage(bundle.cacheFile());

    assert.deepEqual(bundle.run(), { said: 'one', stderr: '', status: 0 });
  });
}

test('a program runs if its cache folder cannot be created', (t) => {
  const bundle = bundleOf(t, moduleOf('one'));

  assert.deepEqual(bundle.run({ cache: '/dev/null/cache' }), { said: 'one', stderr: '', status: 0 });
});

test('a program fails if its main function can never finish', (t) => {
  const { status, stderr } = bundleOf(t, 'exports.main = () => new Promise(() => {});').run();

  assert.equal(status, 13);
  assert.match(stderr, /can never happen/);
});

test('a logged stack trace names the line of the source file', async (t) => {
  const bundle = bundleOf(t, '');
  const source = join(bundle.root, 'controller.ts');
  const lines = ['// A comment.', 'type Pod = object;', '', 'export async function main(pod: Pod) {'];
  fs.writeFileSync(source, [...lines, "  console.log(new Error('wrong').stack);", '}'].join('\n'));
  await build({
    input: source,
    output: { file: join(bundle.shared, 'a.js'), format: 'cjs', sourcemap: 'hidden' },
  });

  const [, frame] = must(withSourceLines(bundle.run().said)).split('\n');
  assert.equal(frame?.trim(), 'at main (../controller.ts:5:15)');
});
