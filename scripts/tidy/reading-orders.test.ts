import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingHeaders } from './reading-orders.ts';
import { sourceFile } from './source-files.ts';

const HEADER = '/**\n * Does something.\n *\n * In Kubernetes: `Run` in a.go.\n */\n';

test('each file of a reading order needs a header with a summary and the upstream name', () => {
  const files = Object.entries({
    'a/src/good.ts': HEADER,
    'a/src/late.ts': `import 'x';\n${HEADER}`,
    'a/src/folder/no-upstream.ts': `/**\n * Does something.\n */\n${HEADER}`,
    'a/src/folder/x.test.ts': '',
    'a/src/unlisted.ts': '',
    'b/src/no-summary.ts': '/**\n * In etcd: `Run` in a.go.\n */\n',
  }).map(([path, text]) => sourceFile(`packages/${path}`, text));
  const readme = [
    '## Reading order\n',
    '1. `good.ts` and `late.ts`',
    '2. `folder/`, [`no-summary.ts`](../b/src/no-summary.ts) and `gone.ts`\n',
    'You can skip `unlisted.ts`.',
  ].join('\n');

  assert.deepEqual(missingHeaders(files, 'a', readme), [
    'packages/a/src/late.ts has no header',
    'packages/a/src/folder/no-upstream.ts has no header',
    'packages/b/src/no-summary.ts has no header',
    'packages/a/src/gone.ts does not exist',
  ]);
  assert.deepEqual(missingHeaders(files, 'a', '## Files\n'), ['packages/a/README.md has no reading order']);
});
