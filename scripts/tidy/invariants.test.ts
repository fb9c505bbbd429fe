import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ambiguousInvariants } from './invariants.ts';
import { sourceFile } from './source-files.ts';

const BLOCK = '/**\n * Invariants\n *   AB-1  holds\n */';
const SENTENCE = '/** Does something. AB-1: holds. */';
// The title is in two parts, so that the rule does not find it in this file.
const TITLE = ['test(', "'AB-1 holds')"].join('');

const cases: [title: string, files: Record<string, string>, expected: string[]][] = [
  ['a block with references', { 'a.ts': BLOCK, 'b.ts': SENTENCE, 'a.md': '- [A](a.ts): AB-1' }, []],
  ['one sentence', { 'a.ts': SENTENCE, 'a.test.ts': `${SENTENCE}\n${TITLE}` }, []],
  ['the name of a standard', { 'a.md': 'It uses UTF-8.' }, []],
  ['two blocks', { 'a.ts': BLOCK, 'b.ts': BLOCK }, ['AB-1 is defined in a.ts and b.ts']],
  ['two sentences', { 'a.ts': SENTENCE, 'b.sh': '# AB-1: holds' }, ['AB-1 is defined in a.ts and b.sh']],
  [
    'a block and a list item',
    { 'a.ts': BLOCK, 'a.md': '- `AB-1` holds' },
    ['AB-1 is defined in a.ts and a.md'],
  ],
  [
    'two owners',
    { 'a.md': '| AB-1 | holds |', 'b.md': '- [B](b.ts): AB-1' },
    ['AB-1 is listed in a.md and b.md'],
  ],
  ['only a test title', { 'a.test.ts': TITLE }, ['AB-1 has no definition, but is used in a.test.ts']],
];

for (const [title, texts, expected] of cases) {
  test(`the rule for invariants ${expected.length === 0 ? 'accepts' : 'reports'} ${title}`, () => {
    const files = Object.entries(texts).map(([path, text]) => sourceFile(path, text));
    const { code = [], readmes = [] } = Object.groupBy(files, ({ path }) =>
      path.endsWith('.md') ? 'readmes' : 'code',
    );
    assert.deepEqual(ambiguousInvariants(code, readmes), expected);
  });
}
