import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { ApiError } from '../errors.ts';
import type { KubeObject } from '../meta.ts';
import { findResource } from '../scheme.ts';
import {
  childOf,
  difference,
  emptySet,
  fromFieldsV1,
  intersection,
  isEmpty,
  isEqual,
  pathsOf,
  pathText,
  toFieldsV1,
  union,
} from './field-set.ts';
import { applyServerSide, trackCreate, trackUpdate } from './index.ts';
import { fieldsOf, fieldsV1OfObject } from './ownership.ts';

fc.configureGlobal({ seed: 1 });

const deployments = findResource('apps', 'v1', 'deployments');
const configMaps = findResource('', 'v1', 'configmaps');
assert.ok(deployments && configMaps);

const T1 = '2024-01-01T00:00:01Z';
const T2 = '2024-01-01T00:00:02Z';

function by(manager: string, nowText = T1, force = false) {
  return { manager, nowText, force, subresource: '' };
}

function web(spec: object, labels?: Record<string, string>): object {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', ...(labels && { labels }) },
    spec,
  };
}

function containers(...list: object[]): object {
  return { template: { spec: { containers: list } } };
}

function apply(live: KubeObject | undefined, patch: object, manager: string, force = false): KubeObject {
  assert.ok(deployments);
  return applyServerSide(deployments, live, patch, by(manager, T1, force)).object;
}

/**
 * Returns the object without `managedFields`. Also drops an empty pod template, which `complete` adds when
 * that required field is missing.
 */
function withoutOwners({ metadata: { managedFields: _, ...metadata }, ...object }: KubeObject): object {
  const { spec } = object as { spec?: Record<string, unknown> };
  const isHollow =
    spec?.['template'] === undefined || JSON.stringify(spec['template']) === '{"spec":{"containers":[]}}';
  const { template, ...rest } = spec ?? {};
  return { ...object, metadata, spec: isHollow ? rest : { template, ...rest } };
}

function ownedBy(object: KubeObject, manager: string): string[] {
  const entry = object.metadata.managedFields?.find((e) => e.manager === manager);
  return pathsOf(fromFieldsV1(entry?.fieldsV1)).map(pathText).sort();
}

function refusal(run: () => unknown): ApiError {
  try {
    run();
  } catch (error) {
    assert.ok(error instanceof ApiError, String(error));
    return error;
  }
  assert.fail('not refused');
}

describe('server-side apply', () => {
  test('server-side apply creates a missing object, and records the applier as its field manager', () => {
    const patch = web(
      { replicas: 2, ...containers({ name: 'c', image: 'i', ports: [{ containerPort: 80 }] }) },
      { a: 'b' },
    );
    const object = apply(undefined, patch, 'me');
    assert.deepEqual(withoutOwners(object), patch);
    assert.deepEqual(ownedBy(object, 'me'), [
      '.metadata.labels.a',
      '.spec.replicas',
      '.spec.template.spec.containers[name="c"]',
      '.spec.template.spec.containers[name="c"].image',
      '.spec.template.spec.containers[name="c"].name',
      '.spec.template.spec.containers[name="c"].ports[containerPort=80,protocol="TCP"]',
      '.spec.template.spec.containers[name="c"].ports[containerPort=80,protocol="TCP"].containerPort',
    ]);
  });

  test('applying the same configuration again changes nothing, including the timestamp', () => {
    assert.ok(deployments);
    const patch = web({ replicas: 2 });
    const once = apply(undefined, patch, 'me');
    assert.deepEqual(applyServerSide(deployments, once, patch, by('me', T2)).object, once);
  });

  test('removes fields that are no longer applied, and parent fields that become empty', () => {
    const once = apply(
      undefined,
      web({ replicas: 2, strategy: { rollingUpdate: { maxSurge: 1 } } }, { a: 'b' }),
      'me',
    );
    const twice = apply(once, web({ replicas: 2 }), 'me');
    assert.deepEqual(withoutOwners(twice), web({ replicas: 2 }));
  });

  test("applying a zero value takes ownership of the field and replaces another manager's value", () => {
    const live = apply(undefined, web({ paused: true, ...containers({ name: 'a', args: ['x'] }) }), 'one');
    const zeros = web({ paused: false, ...containers({ name: 'a', args: [] }) }, {});
    assert.match(refusal(() => apply(live, zeros, 'two')).message, /2 conflicts/);
    const forced = apply(live, zeros, 'two', true);
    assert.deepEqual(withoutOwners(forced), web(containers({ name: 'a' })));
    assert.partialDeepStrictEqual(ownedBy(forced, 'two'), ['.metadata.labels', '.spec.paused']);
  });

  test('two managers can own different elements of one list', () => {
    const one = apply(undefined, web(containers({ name: 'a', image: '1' })), 'one');
    const both = apply(one, web(containers({ name: 'b', image: '2' })), 'two');
    assert.deepEqual(
      withoutOwners(both),
      web(containers({ name: 'a', image: '1' }, { name: 'b', image: '2' })),
    );
    const without = apply(both, web({ replicas: 1 }), 'one');
    assert.deepEqual(withoutOwners(without), web({ ...containers({ name: 'b', image: '2' }), replicas: 1 }));
  });

  test('API-4 keeps a list element that is no longer applied if another manager owns one of its fields', () => {
    const one = apply(undefined, web(containers({ name: 'a', image: '1' })), 'one');
    const both = apply(one, web(containers({ name: 'a', env: [{ name: 'X', value: 'y' }] })), 'two');
    const left = apply(both, web({ replicas: 1 }), 'one');
    const expected = containers({ name: 'a', env: [{ name: 'X', value: 'y' }] });
    assert.deepEqual(withoutOwners(left), web({ ...expected, replicas: 1 }));
  });

  test('API-4 removes a list element together with the fields that an update added to it', () => {
    const live = apply(undefined, web(containers({ name: 'old', image: 'x' })), 'me');
    const edited = web(containers({ name: 'old', image: 'x', env: [{ name: 'A', value: '1' }] }));
    const updated = trackUpdate(deployments, live, edited as KubeObject, by('editor'));
    const wanted = web(containers({ name: 'new', image: 'x' }));
    const object = apply(updated, wanted, 'me');
    assert.deepEqual(withoutOwners(object), wanted);
    assert.deepEqual(ownedBy(object, 'editor'), []);
  });

  test("applied list elements take the order of the apply, and other managers' elements are kept", () => {
    const live = apply(undefined, web(containers({ name: 'a' }, { name: 'x' }, { name: 'b' })), 'one');
    const object = apply(live, web(containers({ name: 'b' }, { name: 'a' })), 'two');
    assert.deepEqual(withoutOwners(object), web(containers({ name: 'x' }, { name: 'b' }, { name: 'a' })));
  });

  test('two managers that apply the same value share ownership without a conflict', () => {
    const both = apply(apply(undefined, web({ replicas: 2 }), 'one'), web({ replicas: 2 }), 'two');
    assert.deepEqual(ownedBy(both, 'one'), ['.spec.replicas']);
    assert.deepEqual(ownedBy(both, 'two'), ['.spec.replicas']);
    const left = apply(both, web({ paused: true }), 'one');
    assert.deepEqual(withoutOwners(left), web({ replicas: 2, paused: true }));
  });

  test("applying a different value is a conflict, with upstream's message", () => {
    const live = apply(undefined, web({ replicas: 2, paused: true }), 'one');
    const error = refusal(() => apply(live, web({ replicas: 3 }), 'two'));
    assert.equal(error.code, 409);
    assert.equal(error.message, 'Apply failed with 1 conflict: conflict with "one": .spec.replicas');
    assert.deepEqual(error.status.details?.causes, [
      { reason: 'FieldManagerConflict', message: 'conflict with "one"', field: '.spec.replicas' },
    ]);
    const two = refusal(() =>
      apply(live, web({ replicas: 3, minReadySeconds: 5, paused: true, progressDeadlineSeconds: 1 }), 'two'),
    );
    assert.equal(two.message, 'Apply failed with 1 conflict: conflict with "one": .spec.replicas');
  });

  test('force takes ownership of a conflicting field', () => {
    const live = apply(undefined, web({ replicas: 2, paused: true }), 'one');
    const object = apply(live, web({ replicas: 3 }), 'two', true);
    assert.deepEqual(withoutOwners(object), web({ replicas: 3, paused: true }));
    assert.deepEqual(ownedBy(object, 'one'), ['.spec.paused']);
    assert.deepEqual(ownedBy(object, 'two'), ['.spec.replicas']);
  });

  test('fields that existed before the first apply belong to before-first-apply', () => {
    const live = { ...web({ replicas: 1 }), metadata: { name: 'web', creationTimestamp: T1 } } as KubeObject;
    const message = refusal(() => apply(live, web({ replicas: 3 }), 'me')).message;
    assert.equal(
      message,
      `Apply failed with 1 conflict: conflict with "before-first-apply" using apps/v1: .spec.replicas`,
    );
    assert.deepEqual(ownedBy(apply(live, web({ replicas: 1 }), 'me'), 'me'), ['.spec.replicas']);
  });

  const refused: [name: string, patch: object, manager: string, code: number, text: RegExp][] = [
    ['no manager', web({}), '', 422, /fieldManager: Required value: is required for apply patch/],
    ['another kind', { ...web({}), kind: 'Pod' }, 'me', 400, /invalid object type/],
    [
      'managed fields',
      { ...web({}), metadata: { managedFields: [{}] } },
      'me',
      400,
      /metadata.managedFields must be nil/,
    ],
    ['a wrong type', web({ replicas: 'x' }), 'me', 400, /cannot unmarshal string/],
    [
      'a duplicate list element',
      web(containers({ name: 'a' }, { name: 'a' })),
      'me',
      500,
      /duplicate entries for key \[name="a"\]/,
    ],
  ];
  for (const [name, patch, manager, code, text] of refused) {
    test(`server-side apply rejects ${name}`, () => {
      const error = refusal(() => apply(undefined, patch, manager));
      assert.equal(error.code, code);
      assert.match(error.message, text);
    });
  }

  test("a CRD may repeat a validation rule inside `items`, as the Gateway API's do", () => {
    const definitions = findResource('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
    assert.ok(definitions);
    const items = { 'x-kubernetes-validations': [{ rule: 'true' }, { rule: 'true' }] };
    const spec = { versions: [{ name: 'v1', schema: { openAPIV3Schema: { type: 'array', items } } }] };
    const patch = {
      apiVersion: definitions.apiVersion,
      kind: definitions.kind,
      metadata: { name: 'a' },
      spec,
    };
    assert.doesNotThrow(() => applyServerSide(definitions, undefined, patch, by('me')));
  });

  test('API-3 the applier owns exactly the applied fields, and all of them are in the result', async () => {
    const data = fc.dictionary(fc.constantFrom('a', 'b', 'c', 'd'), fc.constantFrom('1', '2'), {
      minKeys: 1,
    });
    const step = fc.record({ manager: fc.constantFrom('x', 'y', 'z'), data });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
        let live: KubeObject | undefined;
        for (const { manager, data: wanted } of steps) {
          const patch = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' }, data: wanted };
          live = applyServerSide(configMaps, live, patch, by(manager, T1, true)).object;
          assert.deepEqual(
            ownedBy(live, manager),
            Object.keys(wanted)
              .map((k) => `.data.${k}`)
              .sort(),
          );
          const owned = ['x', 'y', 'z'].flatMap((m) => ownedBy(live as KubeObject, m));
          const { data: stored } = live as KubeObject & { data: Record<string, string> };
          assert.deepEqual(stored, { ...stored, ...wanted });
          assert.deepEqual(new Set(owned), new Set(Object.keys(stored).map((k) => `.data.${k}`)));
        }
      }),
    );
  });
});

describe('updates that do not use server-side apply', () => {
  test('a non-apply update takes ownership of the fields that it changes, and removed fields lose their owner', () => {
    assert.ok(deployments);
    const live = apply(undefined, web({ replicas: 2, paused: true }, { a: 'b' }), 'me');
    const updated = { ...live, spec: { replicas: 5 } } as KubeObject;
    const tracked = trackUpdate(deployments, live, updated, by('scaler', T2));
    assert.deepEqual(ownedBy(tracked, 'me'), ['.metadata.labels.a']);
    assert.deepEqual(ownedBy(tracked, 'scaler'), ['.spec.replicas']);
    const error = refusal(() => apply(tracked, web({ replicas: 2 }, { a: 'b' }), 'me'));
    assert.equal(
      error.message,
      `Apply failed with 1 conflict: conflict with "scaler" using apps/v1: .spec.replicas`,
    );
  });

  test('a non-apply update does not add managedFields to an object that has none', () => {
    assert.ok(deployments);
    const live = web({ replicas: 1 }) as KubeObject;
    const updated = web({ replicas: 2 }) as KubeObject;
    assert.equal(trackUpdate(deployments, live, updated, by('me')), updated);
  });

  test('a non-apply update that changes nothing leaves managedFields unchanged', () => {
    assert.ok(deployments);
    const live = apply(undefined, web({ replicas: 2 }), 'me');
    const { managedFields: _, ...metadata } = live.metadata;
    assert.deepEqual(trackUpdate(deployments, live, { ...live, metadata }, by('x', T2)), live);
  });
});

describe('field sets', () => {
  const element = fc.constantFrom('f:a', 'f:b', 'k:{"name":"x"}', 'v:"y"');
  const rooted = fc.array(fc.array(element, { minLength: 1, maxLength: 4 })).map((paths) => {
    const root = emptySet();
    for (const path of paths) path.reduce(childOf, root).isMember = true;
    return root;
  });

  test('union, intersection and difference of field sets obey the laws of set algebra', async () => {
    await fc.assert(
      fc.property(rooted, rooted, (a, b) => {
        assert.ok(isEqual(union(difference(a, b), intersection(a, b)), a));
        assert.ok(isEqual(union(a, b), union(b, a)));
        assert.ok(isEmpty(intersection(difference(a, b), b)));
      }),
    );
  });

  test('a field set is unchanged after conversion to FieldsV1 and back', async () => {
    await fc.assert(
      fc.property(rooted, (a) => {
        assert.ok(isEqual(fromFieldsV1(JSON.parse(JSON.stringify(toFieldsV1(a)))), a));
      }),
    );
  });

  test('atomic lists and objects are owned as a whole', () => {
    const object = web({ selector: { matchLabels: { a: 'b' } }, ...containers({ name: 'c', args: ['x'] }) });
    assert.deepEqual(pathsOf(fieldsOf('Deployment', object)).map(pathText).sort(), [
      '.spec.selector',
      '.spec.template.spec.containers[name="c"]',
      '.spec.template.spec.containers[name="c"].args',
      '.spec.template.spec.containers[name="c"].name',
    ]);
  });
});

describe('field ownership on create', () => {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', labels: { app: 'web' }, finalizers: ['a/b'] },
    spec: {
      nodeSelector: { 'kubernetes.io/os': 'linux' },
      containers: [
        { name: 'b', ports: [{ containerPort: 443 }, { containerPort: 80, protocol: 'UDP' }] },
        { name: 'a', env: [{ name: 'X', value: '1' }], args: ['x'], resources: { limits: { cpu: '1' } } },
      ],
      volumes: [{ name: 'v', emptyDir: {} }],
    },
  };

  test('the creator of an object owns every field, and also the maps, lists and structs that contain those fields', () => {
    const there = { '.': {} };
    const written = fieldsV1OfObject('Pod', pod, () => false);
    assert.equal(
      JSON.stringify(written),
      JSON.stringify({
        'f:metadata': {
          'f:finalizers': { ...there, 'v:"a/b"': {} },
          'f:labels': { ...there, 'f:app': {} },
        },
        'f:spec': {
          'f:containers': {
            'k:{"name":"a"}': {
              ...there,
              'f:args': {},
              'f:env': { ...there, 'k:{"name":"X"}': { ...there, 'f:name': {}, 'f:value': {} } },
              'f:name': {},
              'f:resources': { ...there, 'f:limits': { ...there, 'f:cpu': {} } },
            },
            'k:{"name":"b"}': {
              ...there,
              'f:name': {},
              'f:ports': {
                ...there,
                'k:{"containerPort":80,"protocol":"UDP"}': {
                  ...there,
                  'f:containerPort': {},
                  'f:protocol': {},
                },
                'k:{"containerPort":443,"protocol":"TCP"}': { ...there, 'f:containerPort': {} },
              },
              'f:resources': {},
            },
          },
          'f:nodeSelector': {},
          'f:volumes': { ...there, 'k:{"name":"v"}': { ...there, 'f:emptyDir': {}, 'f:name': {} } },
        },
      }),
    );
  });

  test('an update gives its manager the fields that it adds, and removes deleted fields from every manager', () => {
    assert.ok(deployments);
    const metadata = { name: 'web', uid: '', creationTimestamp: '', resourceVersion: '' };
    const before = { ...web({ strategy: { type: 'Recreate' } }), metadata };
    const managedFields = trackCreate(deployments, before, by('x'));
    const live = { ...before, metadata: { ...metadata, managedFields } };
    const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } };
    const updated: KubeObject = { ...web({ strategy }), metadata: { ...metadata, annotations: { a: 'b' } } };
    const after = trackUpdate(deployments, live, updated, by('y', T2));
    const [mine] = (after.metadata.managedFields ?? []).filter(({ manager }) => manager === 'y');
    assert.deepEqual(mine?.fieldsV1, {
      'f:metadata': { 'f:annotations': { '.': {}, 'f:a': {} } },
      'f:spec': { 'f:strategy': { 'f:rollingUpdate': { '.': {}, 'f:maxSurge': {} }, 'f:type': {} } },
    });
    const back: KubeObject = { ...web({ strategy: { type: 'RollingUpdate' } }), metadata: { ...metadata } };
    const left = trackUpdate(deployments, after, back, by('z', T2)).metadata.managedFields ?? [];
    assert.deepEqual(
      left.map(({ manager, fieldsV1 }) => [manager, fieldsV1]),
      [['y', { 'f:spec': { 'f:strategy': { 'f:type': {} } } }]],
    );
  });

  test('the creator does not own the status, and gets no managedFields entry if it owns nothing', () => {
    assert.ok(deployments && configMaps);
    const metadata = { name: 'web', uid: '', creationTimestamp: '', resourceVersion: '' };
    const deployment = { metadata, status: { replicas: 1 } };
    assert.deepEqual(trackCreate(deployments, deployment, by('x')), []);
    const configMap = { metadata, data: { a: '1' } };
    const [entry] = trackCreate(configMaps, configMap, by('x'));
    assert.deepEqual(entry?.fieldsV1, { 'f:data': { '.': {}, 'f:a': {} } });
  });
});
