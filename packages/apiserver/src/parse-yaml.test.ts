import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from './parse-yaml.ts';

test('a configuration file may be in UTF-16, and its lines may end with CR alone', () => {
  const text = '\uFEFFkind: Policy\rrules:\r- level: None\r';
  for (const encoding of ['utf8', 'utf16le'] as const)
    assert.deepEqual(parse(Buffer.from(text, encoding)), { kind: 'Policy', rules: [{ level: 'None' }] });
});
