import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { startCpuTimer } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { ApiError } from '../errors.ts';
import { findResource } from '../scheme.ts';
import { applyPatch, jsonPatch, mergePatch, parsePatch, strategicMergePatch } from './index.ts';

fc.configureGlobal({ seed: 1 });

function isRefused(code: number, text?: RegExp): (error: unknown) => boolean {
  return (error) => {
    assert.ok(error instanceof ApiError, String(error));
    assert.equal(error.code, code);
    if (text !== undefined) assert.match(JSON.stringify(error.status), text);
    return true;
  };
}

describe('JSON patch', () => {
  test('applies operations in order without modifying the input', () => {
    const object = Object.freeze({ spec: Object.freeze({ replicas: 1, list: Object.freeze(['a']) }) });
    const operations = [
      { op: 'test', path: '/spec/replicas', value: 1 },
      { op: 'replace', path: '/spec/replicas', value: 2 },
      { op: 'add', path: '/spec/list/-', value: 'b' },
    ];
    assert.deepEqual(jsonPatch(object, operations), { spec: { replicas: 2, list: ['a', 'b'] } });
    assert.deepEqual(object, { spec: { replicas: 1, list: ['a'] } });
  });

  test('`replace` creates a missing property, but not a missing list element', () => {
    const pod = { metadata: { annotations: { a: '1' } }, list: [1] };
    const replace = (path: string, value: unknown) =>
      jsonPatch<unknown>(pod, [{ op: 'replace', path, value }]);
    assert.deepEqual(replace('/metadata/annotations/example.com~1ready', 'yes'), {
      metadata: { annotations: { a: '1', 'example.com/ready': 'yes' } },
      list: [1],
    });
    assert.throws(() => replace('/list/1', 2), { code: 422 });
    assert.throws(() => replace('/metadata/labels/a', '1'), { code: 422 });
  });

  test('`test` treats a missing property as null', () => {
    const run = (value: unknown) => jsonPatch<unknown>({ a: 1 }, [{ op: 'test', path: '/b', value }]);
    assert.deepEqual(run(null), { a: 1 });
    assert.throws(() => run(1), { code: 422 });
  });

  test('a JSON patch `replace` with an empty path replaces the whole object', () => {
    assert.deepEqual(jsonPatch<unknown>({ a: 1 }, [{ op: 'replace', path: '', value: { b: 2 } }]), { b: 2 });
  });

  test('treats a missing value, or a copy of a missing property, as null', () => {
    assert.deepEqual(jsonPatch<unknown>({ a: 1 }, [{ op: 'add', path: '/b' }]), { a: 1, b: null });
    assert.deepEqual(jsonPatch<unknown>({ a: 1 }, [{ op: 'copy', from: '/x', path: '/b' }]), {
      a: 1,
      b: null,
    });
  });

  const refused: [name: string, operations: unknown, code: number, text: RegExp][] = [
    ['a failed test', [{ op: 'test', path: '/a', value: 2 }], 422, /the server rejected our request/],
    ['a missing path', [{ op: 'remove', path: '/b/c' }], 422, /the server rejected our request/],
    ['a patch that is not a list', { op: 'remove' }, 400, /Invalid JSON Patch/],
    ['operations that are not objects', ['remove'], 400, /Invalid JSON Patch/],
    ['an unknown operation', [{ op: 'frobnicate', path: '/a' }], 422, /the server rejected/],
    [
      'API-1 a path to the prototype',
      [{ op: 'add', path: '/__proto__/x', value: 1 }],
      422,
      /the server rejected our request/,
    ],
    [
      'too many operations',
      Array.from({ length: 10_001 }, () => ({ op: 'test', path: '' })),
      413,
      /10000, got 10001/,
    ],
    [
      'unbounded copy operations',
      Array.from({ length: 40 }, (_, i) => ({ op: 'copy', from: '', path: `/c${i}` })),
      422,
      /the server rejected our request/,
    ],
  ];
  for (const [name, operations, code, text] of refused) {
    test(`jsonPatch rejects ${name}`, () => {
      assert.throws(() => jsonPatch({ a: 1, pad: 'x'.repeat(1000) }, operations), isRefused(code, text));
    });
  }
});

describe('merge patch', () => {
  const cases: [name: string, object: unknown, patch: unknown, want: unknown][] = [
    ['adds and replaces', { a: 'b', c: { d: 1 } }, { a: 'z', c: { e: 2 } }, { a: 'z', c: { d: 1, e: 2 } }],
    ['removes by null', { a: 'b', c: { d: 1 } }, { a: null, c: { d: null } }, { c: {} }],
    ['drops nulls of new objects', {}, { a: { b: { c: null } } }, { a: { b: {} } }],
    ['replaces lists', { a: [1, 2] }, { a: [3] }, { a: [3] }],
    ['replaces a scalar by an object', { a: 1 }, { a: { b: 2 } }, { a: { b: 2 } }],
  ];
  for (const [name, object, patch, want] of cases) {
    test(name, () => assert.deepEqual(mergePatch(object, patch), want));
  }

  test('applying a JSON merge patch twice gives the same result as applying it once', async () => {
    await fc.assert(
      fc.property(fc.object(), fc.object(), (object, patch) => {
        const once = mergePatch(object, patch);
        assert.deepEqual(mergePatch(once, patch), once);
      }),
    );
  });

  test('API-1 a __proto__ key is treated as an ordinary key', () => {
    const patch: unknown = JSON.parse('{"__proto__":{"polluted":1}}');
    const merged = mergePatch({}, patch);
    assert.equal(Object.getPrototypeOf(merged), Object.prototype);
    assert.equal(Reflect.get({}, 'polluted'), undefined);
  });
});

describe('strategic merge patch', () => {
  const web = { name: 'web', image: 'web:1', env: [{ name: 'A', value: '1' }], args: ['-a', '-b'] };
  const log = { name: 'log', image: 'log:1' };
  const podSpec = { containers: [web, log], nodeSelector: { disk: 'ssd', zone: 'a' } };

  const cases: [name: string, definition: string, object: object, patch: unknown, want: object][] = [
    [
      'merges nested containers by name',
      'PodSpec',
      podSpec,
      { containers: [{ name: 'web', image: 'web:2', env: [{ name: 'B', value: '2' }] }] },
      {
        ...podSpec,
        containers: [
          {
            ...web,
            image: 'web:2',
            env: [
              { name: 'B', value: '2' },
              { name: 'A', value: '1' },
            ],
          },
          log,
        ],
      },
    ],
    [
      'puts new elements first, without their nulls and directives',
      'PodSpec',
      { containers: [web] },
      { containers: [{ name: 'new', image: null, env: [{ name: 'X', $patch: 'delete' }] }] },
      { containers: [{ name: 'new', env: [] }, web] },
    ],
    [
      'replaces lists without a merge strategy',
      'PodSpec',
      { containers: [web] },
      { containers: [{ name: 'web', args: ['-c'] }] },
      { containers: [{ ...web, args: ['-c'] }] },
    ],
    [
      'deletes an element by $patch: delete',
      'PodSpec',
      podSpec,
      { containers: [{ name: 'log', $patch: 'delete' }] },
      { ...podSpec, containers: [web] },
    ],
    [
      'replaces a list by an element $patch: replace',
      'PodSpec',
      podSpec,
      { containers: [{ $patch: 'replace' }, { name: 'one' }] },
      { ...podSpec, containers: [{ name: 'one' }] },
    ],
    [
      'replaces an object by $patch: replace',
      'PodSpec',
      podSpec,
      { nodeSelector: { $patch: 'replace', zone: 'b' } },
      { ...podSpec, nodeSelector: { zone: 'b' } },
    ],
    [
      'removes by null',
      'PodSpec',
      podSpec,
      { nodeSelector: { disk: null } },
      { ...podSpec, nodeSelector: { zone: 'a' } },
    ],
    [
      'orders a list by $setElementOrder, and keeps other elements in place',
      'PodSpec',
      { containers: [{ name: 'a' }, { name: 'injected' }, { name: 'b' }] },
      {
        $setElementOrder: 0,
        '$setElementOrder/containers': [{ name: 'b' }, { name: 'a' }],
        containers: [{ name: 'a', image: 'x' }],
      },
      { containers: [{ name: 'injected' }, { name: 'b' }, { name: 'a', image: 'x' }], $setElementOrder: 0 },
    ],
    [
      'puts a new element at the position of a deleted one, after server-only elements',
      'PodSpec',
      { containers: [{ name: 'old' }, { name: 'a' }, { name: 'injected' }] },
      {
        '$setElementOrder/containers': [{ name: 'a' }, { name: 'new' }, { name: 'newer' }],
        containers: [{ name: 'new' }, { name: 'newer' }, { name: 'old', $patch: 'delete' }],
      },
      { containers: [{ name: 'a' }, { name: 'injected' }, { name: 'new' }, { name: 'newer' }] },
    ],
    [
      'merges lists of scalars as sets',
      'ObjectMeta',
      { finalizers: ['a', 'b'] },
      { finalizers: ['b', 'c'] },
      { finalizers: ['a', 'b', 'c'] },
    ],
    [
      'takes scalars out of a list',
      'ObjectMeta',
      { finalizers: ['a', 'b', 'c'] },
      { '$deleteFromPrimitiveList/finalizers': ['b'] },
      { finalizers: ['a', 'c'] },
    ],
    [
      'clears the members of a union that $retainKeys does not name',
      'DeploymentSpec',
      { strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } } },
      { strategy: { $retainKeys: ['type'], type: 'Recreate' } },
      { strategy: { type: 'Recreate' } },
    ],
    [
      'merges service ports by port',
      'ServiceSpec',
      { ports: [{ port: 80, name: 'http' }] },
      {
        ports: [
          { port: 443, name: 'https' },
          { port: 80, nodePort: 30080 },
        ],
      },
      {
        ports: [
          { port: 443, name: 'https' },
          { port: 80, name: 'http', nodePort: 30080 },
        ],
      },
    ],
    [
      'replaces the whole list of taints',
      'NodeSpec',
      { taints: [{ key: 'a' }] },
      { taints: [{ key: 'b' }] },
      { taints: [{ key: 'b' }] },
    ],
  ];
  for (const [name, definition, object, patch, want] of cases) {
    test(name, () => {
      const before = structuredClone(object);
      assert.deepEqual(strategicMergePatch(definition, object, patch), want);
      assert.deepEqual(object, before, 'the object was changed');
    });
  }

  const refused: [name: string, patch: unknown, code: number, text: RegExp][] = [
    [
      'an element without its merge key',
      { containers: [{ image: 'x' }] },
      422,
      /does not contain declared merge key: name/,
    ],
    ['an unknown directive', { $patch: 'explode' }, 400, /unknown patch type/],
    [
      'an order that contradicts that of the patch',
      {
        '$setElementOrder/containers': [{ name: 'b' }, { name: 'a' }],
        containers: [{ name: 'a' }, { name: 'b' }],
      },
      400,
      /order in patch list.*doesn't match \$setElementOrder/s,
    ],
    ['an order that is not a list', { '$setElementOrder/containers': 1 }, 400, /setElementOrder/],
    ['keys that are not listed in $retainKeys', { $retainKeys: ['a'], b: 1 }, 400, /retainKeys/],
    ['a patch that is not an object', [], 400, /Invalid JSON document/],
  ];
  for (const [name, patch, code, text] of refused) {
    test(`rejects ${name}`, () => {
      assert.throws(() => strategicMergePatch('PodSpec', podSpec, patch), isRefused(code, text));
    });
  }

  test('a strategic merge patch behaves like a merge patch if there are no lists or directives', async () => {
    const plain = fc.object({
      withNullPrototype: false,
      values: [fc.integer(), fc.string(), fc.constant(null)],
    });
    const noArrays = plain.filter((o) => !JSON.stringify(o).includes('['));
    await fc.assert(
      fc.property(noArrays, noArrays, (object, patch) => {
        assert.deepEqual(strategicMergePatch('PodSpec', object, patch), mergePatch(object, patch));
      }),
    );
  });

  test('merges lists with 100,000 elements quickly', () => {
    const ports = Array.from({ length: 100_000 }, (_, i) => ({ port: i }));
    const patch = {
      ports: ports.map(({ port }) => (port % 2 === 0 ? { port, $patch: 'delete' } : { port, name: 'x' })),
    };
    const cpuMs = startCpuTimer();
    const { ports: merged } = strategicMergePatch('ServiceSpec', { ports }, patch);
    assert.equal(merged.length, 50_000);
    assert.ok(cpuMs() < 5000);
  });

  test('applying a strategic merge patch twice gives the same result as applying it once', async () => {
    const names = fc.constantFrom('a', 'b', 'c', 'd');
    const containers = fc.uniqueArray(fc.record({ name: names, image: fc.string() }), {
      selector: (c) => c.name,
    });
    await fc.assert(
      fc.property(containers, containers, containers, (original, patch, order) => {
        const wanted = {
          containers: patch,
          '$setElementOrder/containers': [...patch, ...order].map(({ name }) => ({ name })),
        };
        const once = strategicMergePatch('PodSpec', { containers: original }, wanted);
        assert.deepEqual(strategicMergePatch('PodSpec', once, wanted), once);
      }),
    );
  });
});

describe('applyPatch', () => {
  const deployments = findResource('apps', 'v1', 'deployments');
  assert.ok(deployments);
  const object = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: { replicas: 1 },
  };
  const patch = (text: string, type: string) => parsePatch(new TextEncoder().encode(text), type);

  test('an apply body is parsed as YAML even if it starts like JSON', () => {
    const applied = (text: string) => patch(text, 'application/apply-patch+yaml').value;
    assert.deepEqual(applied('{\n\t\t"a": [{\n\t\t\t"b":  "c",\n\t\t}]\n\t}'), { a: [{ b: 'c' }] });
    assert.deepEqual(applied('\n\t{\n\t\t"a": 1,\n\t}'), { a: 1 });
    assert.deepEqual(applied('{a: yes} # a comment'), { a: true });
    assert.throws(() => applied('{"a": '), /error decoding patch/);
    assert.throws(() => patch('{"a": 1,}', 'application/merge-patch+json'), /invalid JSON patch/);
  });

  test('applyPatch normalizes the patched object, and reports unknown and duplicate fields', () => {
    const decoded = applyPatch(
      deployments,
      object,
      patch('{"spec":{"foo":1,"replicas":2,"replicas":3}}', 'application/merge-patch+json'),
    );
    assert.deepEqual(decoded, {
      object: { ...object, spec: { replicas: 3, template: { spec: { containers: [] } } } },
      unknown: ['duplicate field "spec.replicas"', 'unknown field "spec.foo"'],
    });
  });

  test('applyPatch fails with 422 if the patched object has a field of the wrong type', () => {
    const wrong = patch(
      '[{"op":"replace","path":"/spec/replicas","value":"two"}]',
      'application/json-patch+json',
    );
    assert.throws(
      () => applyPatch(deployments, object, wrong),
      isRefused(422, /cannot unmarshal string into Go struct field/),
    );
  });

  test('rejects an unknown patch type with 415', () => {
    assert.throws(() => patch('{}', 'application/json'), isRefused(415, /apply-patch\+yaml/));
  });

  test('rejects a patch that is not valid JSON with 400', () => {
    assert.throws(() => patch('{', 'application/merge-patch+json'), isRefused(400, /invalid JSON patch/));
  });
});
