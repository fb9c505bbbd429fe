import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourceFile } from './source-files.ts';
import {
  circles,
  importsOfOptionalParts,
  mainsThatDoMore,
  spreadsOfLiterals,
  unexplainedModuleState,
  upwardImports,
} from './structure.ts';

const SRC = 'packages/p/src/';

function found(rule: typeof circles, texts: Readonly<Record<string, string>>): string[] {
  const files = Object.entries(texts).map(([name, text]) => sourceFile(SRC + name, text));
  return rule(files).map((place) => place.replaceAll(SRC, ''));
}

/**
 * Returns the source text of a dynamic import. The text is split in two, so that the lint rules do not
 * mistake it for a real import.
 */
const lazily = (path: string) => ['await import', `('${path}');`].join('');

test('an import cycle is reported once, including cycles through types and dynamic imports', () => {
  const texts = {
    'a.ts': "import type { B } from './in/b.ts';",
    'in/b.ts': "export { c } from '../c.ts';",
    'c.ts': lazily('./a.ts'),
    'd.ts': "import './a.ts';",
  };
  assert.deepEqual(found(circles, texts), ['a.ts → in/b.ts → c.ts → a.ts']);
});

test('upwardImports reports imports from the same or a higher layer, and folders without a layer', () => {
  const texts = {
    'top.ts': "import './left/a.ts';",
    'left/a.ts': "import './b.ts';\nimport type { C } from '../right/c.ts';",
    'right/c.ts': lazily('../top.ts'),
    'right/c.test.ts': "import '../top.ts';",
    'new/d.ts': '',
  };
  assert.deepEqual(
    found((files) => upwardImports(files, SRC, [['left', 'right'], ['top.ts']]), texts),
    ['left/a.ts imports right/c.ts', 'right/c.ts imports top.ts', 'new/d.ts has no layer'],
  );
});

test('spreadsOfLiterals reports spreading an array or object literal, but allows `...[a, b].map(g)`', () => {
  const text = ["f({ …{ a: '}', b: { c } }, d });", 'f(…[a, b].map(g), …(x && { a }));', '[…[a,\nb]];'];
  assert.deepEqual(found(spreadsOfLiterals, { 'a.ts': text.join('\n').replaceAll('…', '...') }), [
    'a.ts:1',
    'a.ts:3',
  ]);
});

test('importsOfOptionalParts allows only parts.ts, tests and other optional features to import an optional feature', () => {
  const texts = {
    'optional/parts.ts': lazily('./csi/index.ts'),
    'optional/devices/index.ts': "import '../csi/index.ts';",
    'optional/part.ts': "import './csi/index.ts';",
    'a.test.ts': "import './optional/csi/index.ts';",
    'a.ts': "import './optional/parts.ts';\nimport type { T } from './optional/csi/index.ts';",
  };
  assert.deepEqual(found(importsOfOptionalParts, texts), [
    'optional/part.ts imports optional/csi/index.ts',
    'a.ts imports optional/csi/index.ts',
  ]);
});

test('mainsThatDoMore reports a main() that does more than call runComponent, unless a comment explains why', () => {
  const main = (body: string) =>
    `import { m } from './m.ts';\nexport async function main(argv: string[]) {\n${body}\n}\nif (import.meta.main) await main([]);`;
  const texts = {
    'plain.ts': main('await runComponent(m, argv);'),
    'explained.ts': main('// The heap belongs to the process.\ntune();\nawait runComponent(m, argv);'),
    'unexplained.ts': main('tune();\nawait runComponent(m, argv);'),
    'inline.ts': main('await runComponent({ start }, argv);'),
  };
  assert.deepEqual(found(mainsThatDoMore, texts), ['unexplained.ts', 'inline.ts']);
});

test('unexplainedModuleState reports a module-level let unless its comment explains why it is process-wide', () => {
  const text = '/** A cache for the whole process. */\nlet a;\nlet b;\n\n/** The count. */\nlet c;\n';
  assert.deepEqual(found(unexplainedModuleState, { 'a.ts': text }), ['a.ts:5']);
});
