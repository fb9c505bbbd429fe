import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { parseJsonPath } from './json-path.ts';

suite('JSONPath in printer columns', () => {
  const object = {
    spec: {
      http: [{ match: { hosts: ['a.example.com'] } }, { match: { hosts: ['b.example.com'] } }],
      scopes: ['read', 'write'],
      ports: [{ name: 'web', port: 80 }],
    },
  };
  const cases: readonly [path: string, found: readonly unknown[]][] = [
    ['.spec.http[].match.hosts', [['a.example.com']]],
    ['.spec.http[*].match.hosts[0]', ['a.example.com', 'b.example.com']],
    ['.spec.scopes[?(@ == "write")]', ['write']],
    ['.spec.ports[?(@.name=="web")].port', [80]],
    ['.spec.ports[?(@.name=="other")].port', []],
  ];
  for (const [path, found] of cases) {
    test(path, () => assert.deepEqual(parseJsonPath(path)?.(object), found));
  }
});
