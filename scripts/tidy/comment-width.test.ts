import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMENT_WIDTH_MAX, wideComments } from './comment-width.ts';
import { sourceFile } from './source-files.ts';

const WORDS = 'word '.repeat(25);

const cases: [title: string, path: string, text: string, expected: string[]][] = [
  ['a line at the limit', 'a.ts', '// '.padEnd(COMMENT_WIDTH_MAX, '…'), []],
  ['a line over the limit', 'a.ts', '// '.padEnd(COMMENT_WIDTH_MAX + 1, 'x'), ['a.ts:1']],
  ['a line in a block', 'a.ts', `// …\n/**\n * ${WORDS}\n */`, ['a.ts:3']],
  ['a comment after code', 'a.ts', `f('${WORDS}'); // why`, ['a.ts:1']],
  ['a line in a template literal', 'a.ts', `f(\`\n// ${WORDS}\n\`); // why`, []],
  ['a directive', 'a.ts', `// oxlint-disable-next-line rule -- ${WORDS}`, []],
  ['a long URL', 'a.ts', `// https://example.com/${'a'.repeat(100)}`, []],
  ['a shell comment', 'a.sh', `echo ${WORDS}\n  # ${WORDS}`, ['a.sh:2']],
];

for (const [title, path, text, expected] of cases) {
  test(`the rule for the width of comments ${expected.length === 0 ? 'accepts' : 'reports'} ${title}`, () => {
    assert.deepEqual(wideComments([sourceFile(path, text)]), expected);
  });
}
