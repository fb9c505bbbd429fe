/**
 * Tests the kinds of `resource.k8s.io`: a valid object of each kind, and for each rule the smallest change
 * that violates it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyDefaults } from '../../steps/prepare.ts';
import { fieldErrorMessage } from '../../field-errors.ts';
import type { KubeObject } from '../../meta.ts';
import { findResource } from '../../scheme.ts';
import { validate } from '../../steps/validate.ts';

type Fields = Record<string, unknown>;

interface Write {
  readonly old?: Fields;
  readonly subresource?: string;
  readonly metadata?: Fields;
}

function problems(plural: string, fields: Fields, { old, subresource, metadata }: Write = {}): string[] {
  const resource = findResource('resource.k8s.io', 'v1', plural);
  assert.ok(resource, plural);
  const build = (parts: Fields): KubeObject => {
    const common = { name: 'x', uid: 'u', creationTimestamp: 't', resourceVersion: '1', ...metadata };
    const object = {
      metadata: { ...common, ...(resource.namespaced && { namespace: 'ns' }) },
      ...structuredClone(parts),
    } as unknown as KubeObject;
    applyDefaults(resource, object);
    return object;
  };
  return validate(resource, build(fields), old && build(old), subresource).map(fieldErrorMessage);
}

type Case = readonly [what: string, change: Fields, ...wanted: readonly RegExp[]];

function table(plural: string, base: Fields, cases: readonly Case[], write: Write = {}): void {
  for (const [what, change, ...wanted] of cases)
    test(`validation of ${plural}: ${what}`, () => {
      const found = problems(plural, { ...base, ...change }, write);
      assert.equal(found.length, wanted.length, found.join('\n'));
      for (const [index, expected] of wanted.entries()) assert.match(found[index] ?? '', expected);
    });
}

const many = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));
const times = (text: string, count: number) => text.repeat(count);

const CLASS = 'gpu.example.com';
const exactly = { deviceClassName: CLASS };
const opaque = { driver: CLASS, parameters: { kind: 'Settings' } };
const claim = (devices: Fields): Fields => ({
  spec: { devices: { requests: [{ name: 'gpu', exactly }], ...devices } },
});
const request = (change: Fields): Fields =>
  claim({ requests: [{ name: 'gpu', exactly: { ...exactly, ...change } }] });
const tolerating = (toleration: Fields) => request({ tolerations: [toleration] });

table('resourceclaims', claim({}), [
  ['one device', {}],
  ['without requests', claim({ requests: [] })],
  [
    'alternatives',
    claim({
      requests: [
        {
          name: 'gpu',
          firstAvailable: [
            { name: 'large', ...exactly },
            { name: 'small', ...exactly },
          ],
        },
      ],
    }),
  ],
  [
    'neither an exact request nor alternatives',
    claim({ requests: [{ name: 'gpu' }] }),
    /^spec\.devices\.requests\[0\]: Required value: exactly one of `exactly` or `firstAvailable` is required$/,
  ],
  [
    'both',
    claim({ requests: [{ name: 'gpu', exactly, firstAvailable: [{ name: 'a', ...exactly }] }] }),
    /^spec\.devices\.requests\[0\]: Invalid value: null: exactly one of .* but multiple fields are set$/,
  ],
  [
    'too many alternatives',
    claim({ requests: [{ name: 'gpu', firstAvailable: many(9, (i) => ({ name: `a${i}`, ...exactly })) }] }),
    /firstAvailable: Too many: 9: must have at most 8 items$/,
  ],
  [
    'the same name twice',
    claim({ requests: many(2, () => ({ name: 'gpu', exactly })) }),
    /^spec\.devices\.requests\[1\]: Duplicate value: "gpu"$/,
  ],
  [
    'too many requests',
    claim({ requests: many(33, (i) => ({ name: `r${i}`, exactly })) }),
    /^spec\.devices\.requests: Too many: 33: must have at most 32 items$/,
  ],
  ['no class', request({ deviceClassName: '' }), /exactly\.deviceClassName: Required value$/],
  [
    'a wrong class',
    request({ deviceClassName: 'A B' }),
    /exactly\.deviceClassName: Invalid value: "A B": a lowercase/,
  ],
  ['all devices', request({ allocationMode: 'All' })],
  [
    'all devices with a count',
    request({ allocationMode: 'All', count: 2 }),
    /count: Invalid value: 2: must not be specified when allocationMode is 'All'$/,
  ],
  ['a negative count', request({ count: -1 }), /count: Invalid value: -1: must be greater than zero$/],
  [
    'an unknown mode',
    request({ allocationMode: 'Some' }),
    /allocationMode: Unsupported value: "Some": supported values: "All", "ExactCount"$/,
  ],
  ['a selector without an expression', request({ selectors: [{}] }), /selectors\[0\]\.cel: Required value$/],
  [
    'a long expression',
    request({ selectors: [{ cel: { expression: `"${times('x', 10_240)}" == ""` } }] }),
    /selectors\[0\]\.cel\.expression: Too long: may not be more than 10240 bytes$/,
  ],
  ['a toleration', tolerating({ key: 'example.com/broken', effect: 'NoExecute' })],
  [
    'a wrong toleration',
    tolerating({ key: 'a b', operator: 'Exists', value: 'x', effect: 'Never' }),
    /tolerations\[0\]\.key: Invalid value: "a b"/,
    /tolerations\[0\]\.value: Invalid value: "x": must be empty for operator `Exists`$/,
    /effect: Unsupported value: "Never": supported values: "NoExecute", "NoSchedule", "None"$/,
  ],
  ['a constraint', claim({ constraints: [{ requests: ['gpu'], matchAttribute: `${CLASS}/numa` }] })],
  [
    'constraints without an attribute, and with a wrong one',
    claim({ constraints: [{}, { matchAttribute: 'numa' }, { distinctAttribute: 'a.b/' }] }),
    /^spec\.devices\.constraints\[0\]: Required value: exactly one of "matchAttribute" or "distinctAttribute" is/,
    /constraints\[1\]\.matchAttribute: Invalid value: "numa": a fully qualified name must be a domain and a name/,
    /constraints\[2\]\.distinctAttribute: Invalid value: "": the name must not be empty$/,
  ],
  [
    'references to requests that do not exist',
    claim({ constraints: [{ requests: ['gpu', 'tpu', 'gpu'], matchAttribute: 'a.b/c' }] }),
    /constraints\[0\]\.requests\[1\]: Invalid value: "tpu": must be the name of a request in the claim or/,
    /constraints\[0\]\.requests\[2\]: Duplicate value: "gpu"$/,
  ],
  ['configuration', claim({ config: [{ requests: ['gpu'], opaque }] })],
  [
    'wrong configuration',
    claim({
      config: [
        {},
        { opaque: { driver: '', parameters: 'text' } },
        { opaque: { driver: CLASS } },
        { opaque: { driver: CLASS, parameters: { a: times('x', 10_240) } } },
      ],
    }),
    /config\[0\]\.opaque: Required value$/,
    /config\[1\]\.opaque\.driver: Required value$/,
    /config\[1\]\.opaque\.parameters: Invalid value: "<value omitted>": must be a valid JSON object$/,
    /config\[2\]\.opaque\.parameters: Required value$/,
    /config\[3\]\.opaque\.parameters: Too long: may not be more than 10240 bytes$/,
  ],
]);

test('the spec of a claim and of a template cannot be changed', () => {
  const changed = request({ count: 2 });
  assert.deepEqual(problems('resourceclaims', claim({}), { old: claim({}) }), []);
  assert.match(
    problems('resourceclaims', changed, { old: claim({}) }).join(),
    /^spec: .*field is immutable$/,
  );
  const template = (spec: Fields) => ({ spec });
  const old = template(claim({}));
  assert.match(problems('resourceclaimtemplates', template(changed), { old }).join(), /^spec: .*immutable$/);
});

table('resourceclaimtemplates', { spec: claim({}) }, [
  ['with labels for the claims', { spec: { ...claim({}), metadata: { labels: { a: 'b' } } } }],
  [
    'with other metadata',
    { spec: { ...claim({}), metadata: { name: 'x', labels: { a: 'b c' } } } },
    /^spec\.metadata\.labels: Invalid value: "b c"/,
    /^spec\.metadata\.name: Forbidden: cannot be set$/,
  ],
  [
    'with a wrong request',
    { spec: request({ count: -1 }) },
    /^spec\.spec\.devices\.requests\[0\]\.exactly\.count/,
  ],
]);

const result = { request: 'gpu', driver: CLASS, pool: 'node-1', device: 'gpu-0' };
const place = { driver: CLASS, pool: 'node-1', device: 'gpu-0' };
const allocation = { devices: { results: [result] } };
const consumer = { resource: 'pods', name: 'p', uid: '1' };
const condition = { type: 'Ready', status: 'True', reason: 'Up', message: '', lastTransitionTime: 't' };
const allocated = (change: Fields): Fields => ({
  status: { allocation: { devices: { results: [{ ...result, ...change }] } } },
});
const device = (change: Fields): Fields => ({ status: { allocation, devices: [{ ...place, ...change }] } });

table(
  'resourceclaims',
  claim({}),
  [
    ['with an allocation and a pod', { status: { allocation, reservedFor: [consumer] } }],
    ['with an empty allocation', { status: { allocation: {} } }],
    [
      'reserved without an allocation',
      { status: { reservedFor: [consumer] } },
      /^status\.reservedFor: Forbidden: may not be specified when `allocated` is not set$/,
    ],
    [
      'reserved for one pod twice, and for one without a name',
      { status: { allocation, reservedFor: [consumer, consumer, { resource: 'pods', uid: '2' }] } },
      /^status\.reservedFor\[2\]\.name: Required value$/,
      /^status\.reservedFor\[1\]: Duplicate value: "1"$/,
    ],
    [
      'reserved for too many pods',
      { status: { allocation, reservedFor: many(257, (i) => ({ ...consumer, uid: String(i) })) } },
      /^status\.reservedFor: Too many: 257: must have at most 256 items$/,
    ],
    [
      'for another request',
      allocated({ request: 'tpu' }),
      /results\[0\]\.request: .*must be the name of a request/,
    ],
    [
      'of a wrong device',
      allocated({ driver: '', pool: 'a/B', device: 'GPU', shareID: 'x' }),
      /results\[0\]\.driver: Required/,
      /results\[0\]\.pool: Invalid value: "B"/,
      /results\[0\]\.device: Invalid value: "GPU"/,
      /results\[0\]\.shareID: Invalid value: "x": must be a lowercase UUID in 8-4-4-4-12 format$/,
    ],
    [
      'with conditions for success only',
      allocated({ bindingConditions: ['Ready'] }),
      /bindingFailureConditions: Invalid value: \[\]: bindingFailureConditions are required to use bindingConditions$/,
    ],
    [
      'with configuration from an invalid source',
      { status: { allocation: { devices: { config: [{ opaque }, { source: 'FromUser', opaque }] } } } },
      /config\[0\]\.source: Required value$/,
      /config\[1\]\.source: Unsupported value: "FromUser": supported values: "FromClaim", "FromClass"$/,
    ],
    [
      'with a node selector without terms',
      { status: { allocation: { nodeSelector: {} } } },
      /^status\.allocation\.nodeSelector\.nodeSelectorTerms: Required value: must have at least one/,
    ],
    [
      'with the state of a device',
      device({
        conditions: [condition],
        data: { a: 1 },
        networkData: { interfaceName: 'eth1', ips: ['10.9.8.7/24'] },
      }),
    ],
    [
      'with the state of another device',
      device({ device: 'gpu-1' }),
      /^status\.devices\[0\]: Invalid value: \{"Driver":"gpu\.example\.com","Pool":"node-1","Device":"gpu-1","ShareID":""\}: must be an allocated device in the claim$/,
    ],
    [
      'with wrong conditions',
      device({ conditions: [condition, { ...condition, status: 'Maybe', reason: 'a b' }] }),
      /conditions\[1\]: Duplicate value: "Ready"$/,
      /conditions\[1\]\.status: Unsupported value: "Maybe": supported values: "False", "True", "Unknown"$/,
      /conditions\[1\]\.reason: Invalid value: "a b": a condition reason must start with/,
    ],
    [
      'with wrong network data',
      device({ networkData: { interfaceName: times('x', 257), ips: ['10.9.8.7', '2001:DB8::1/64'] } }),
      /networkData\.interfaceName: Too long: may not be more than 256 bytes$/,
      /ips\[0\]: Invalid value: "10\.9\.8\.7": must be a valid address in CIDR form/,
      /ips\[1\]: Invalid value: "2001:DB8::1\/64": must be in canonical form \("2001:db8::1\/64"\)$/,
    ],
  ],
  { subresource: 'status', old: claim({}) },
);

test('an allocation can be removed but not changed, and a terminating claim cannot be reserved for more pods', () => {
  const old = { ...claim({}), status: { allocation } };
  const status = (change: Fields, write: Write = {}) =>
    problems('resourceclaims', { ...claim({}), ...change }, { old, subresource: 'status', ...write }).join();
  assert.equal(status({ status: {} }), '');
  assert.match(status(allocated({ device: 'gpu-1' })), /^status\.allocation: .*cannot be modified once set$/);
  const reserved = { status: { allocation, reservedFor: [consumer] } };
  assert.match(
    status(reserved, { metadata: { deletionTimestamp: 't' } }),
    /new entries may not be added while/,
  );
});

const selector = { cel: { expression: 'true' } };
table('deviceclasses', { spec: {} }, [
  ['empty', {}],
  [
    'whole',
    { spec: { selectors: [selector], config: [{ opaque }], extendedResourceName: 'example.com/gpu' } },
  ],
  ['too many selectors', { spec: { selectors: many(33, () => selector) } }, /^spec\.selectors: Too many: 33/],
  ['no configuration', { spec: { config: [{}] } }, /^spec\.config\[0\]\.opaque: Required value$/],
  [
    'the name of a native resource',
    { spec: { extendedResourceName: 'cpu' } },
    /^spec\.extendedResourceName: Invalid value: "cpu": a name must be a domain-prefixed path/,
  ],
]);

const pool = { name: 'node-1', generation: 1, resourceSliceCount: 1 };
const slice = (change: Fields): Fields => ({
  spec: { driver: CLASS, nodeName: 'node-1', pool, devices: [{ name: 'gpu-0' }], ...change },
});
const offering = (change: Fields): Fields => slice({ devices: [{ name: 'gpu-0', ...change }] });
const attribute = (value: Fields): Fields => offering({ attributes: { model: value } });
const term = { matchExpressions: [{ key: 'rack', operator: 'In', values: ['a'] }] };
const shared = (requestPolicy: Fields, isShared = true): Fields =>
  offering({ allowMultipleAllocations: isShared, capacity: { memory: { value: '10Gi', requestPolicy } } });
const range = (validRange: Fields, standard = '1Gi'): Fields => shared({ default: standard, validRange });
const counters = { memory: { value: '1Gi' } };

table('resourceslices', slice({}), [
  ['one device', {}],
  ['a pool', slice({ pool: {} }), /pool\.name: Required/, /resourceSliceCount: .*must be greater than zero$/],
  [
    'nowhere',
    slice({ nodeName: undefined }),
    /^spec: Required value: exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required$/,
  ],
  [
    'with two node selections',
    slice({ allNodes: true }),
    /^spec: Invalid value: "\{`nodeName`, `allNodes`\}": .*, but multiple fields are set$/,
  ],
  ['not on all nodes', slice({ allNodes: false }), /^spec\.allNodes: .*must be either unset or set to true$/],
  [
    'with a selector of two terms',
    slice({ nodeName: undefined, nodeSelector: { nodeSelectorTerms: [term, term] } }),
    /^spec\.nodeSelector\.nodeSelectorTerms: .*must have exactly one node selector term$/,
  ],
  [
    'with per-device node selection',
    slice({
      nodeName: undefined,
      perDeviceNodeSelection: true,
      devices: [{ name: 'a', allNodes: true }, { name: 'b' }],
    }),
    /^spec\.devices\[1\]: Required value: exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when/,
  ],
  [
    'with node selection on both the slice and a device',
    offering({ nodeName: 'node-2' }),
    /^spec\.devices\[0\]: Invalid value: null: `nodeName`, `nodeSelector` and `allNodes` can only be set if/,
  ],
  [
    'with the same device twice',
    slice({ devices: many(2, () => ({ name: 'a' })) }),
    /^spec\.devices\[1\]: Duplicate value: "a"$/,
  ],
  [
    'with many devices',
    slice({ devices: many(129, (i) => ({ name: `d${i}` })) }),
    /^spec\.devices: Too many: 129/,
  ],
  [
    'with many devices that have taints',
    slice({ devices: many(65, (i) => ({ name: `d${i}`, taints: [{ key: 'a', effect: 'None' }] })) }),
    /^spec\.devices: Too many: 65: must have at most 64 items$/,
  ],
  ['with an attribute', attribute({ version: '1.2.3-rc.1+build' })],
  [
    'with an empty attribute',
    attribute({}),
    /attributes\[model\]: Invalid value: "": must specify one of: `int`/,
  ],
  [
    'with two values',
    attribute({ int: 1, bool: true }),
    /attributes\[model\]: Invalid value: .*must specify exactly one of/,
  ],
  [
    'with a wrong version',
    attribute({ version: 'v1' }),
    /attributes\[model\]\.version: .*compatible with semver/,
  ],
  [
    'with a long value',
    attribute({ string: times('x', 65) }),
    /attributes\[model\]\.string: Too long: .* 64 bytes$/,
  ],
  [
    'with wrong names',
    offering({ attributes: { 'a-b': { int: 1 }, '/': { int: 1 }, [times('x', 33)]: { int: 1 } } }),
    /devices\[0\]\.attributes: Invalid value: "a-b": a valid C identifier must start/,
    /devices\[0\]\.attributes: Invalid value: "": the domain must not be empty$/,
    /devices\[0\]\.attributes: Invalid value: "": the name must not be empty$/,
    /devices\[0\]\.attributes: Too long: may not be more than 32 bytes$/,
  ],
  [
    'with many attributes',
    offering({ attributes: Object.fromEntries(many(33, (i) => [`a${i}`, { int: i }])) }),
    /^spec\.devices\[0\]: Invalid value: 33: the total number of attributes and capacities must not exceed 32$/,
  ],
  ['with a capacity request policy', range({ min: '1Gi', step: '1Gi', max: '8Gi' })],
  [
    'with a request policy for a device that is not shared',
    shared({ default: '1Gi' }, false),
    /capacity\[memory\]\.requestPolicy: Forbidden: allowMultipleAllocations must be true$/,
  ],
  [
    'with two policies',
    shared({ validValues: ['1Gi'], validRange: { min: '1Gi' } }),
    /requestPolicy: Forbidden: exactly one policy can be specified, cannot specify "validValues" and "validRange"/,
  ],
  [
    'without a default',
    shared({ validValues: ['1Gi'] }),
    /default: Required value: required when validValues is/,
  ],
  [
    'with wrong values',
    shared({ default: '3Gi', validValues: ['2Gi', '1Gi', '20Gi'] }),
    /validValues\[1\]: Invalid value: "1Gi": values must be sorted in ascending order$/,
    /validValues\[2\]: Invalid value: "20Gi": option is larger than capacity value: 10Gi$/,
    /validValues: Invalid value: "3Gi": default value is not valid according to the requestPolicy$/,
  ],
  [
    'with a wrong range',
    range({ min: '2Gi', max: '11Gi', step: '3Gi' }),
    /validRange\.default: Invalid value: "1Gi": default is less than min: 2Gi$/,
    /validRange\.max: Invalid value: "11Gi": max is larger than capacity value: 10Gi$/,
    /validRange\.step: Invalid value: "1Gi": value is not a multiple of a given step \(3Gi\) from \(2Gi\)$/,
  ],
  ['with no step', range({ min: '1Gi', step: '0' }), /step: Invalid value: "0": must be greater than zero$/],
  [
    'with counters and devices',
    slice({ sharedCounters: [{ name: 'card', counters }] }),
    /^spec: Invalid value: "": only one of `sharedCounters` or `devices` is allowed$/,
  ],
  [
    'with wrong counters',
    slice({
      devices: undefined,
      sharedCounters: [{ name: 'card' }, { name: 'card', counters: { A: { value: '1' } } }],
    }),
    /^spec\.sharedCounters\[0\]\.counters: Required value$/,
    /^spec\.sharedCounters\[1\]\.counters: Invalid value: "A"/,
    /^spec\.sharedCounters\[1\]: Duplicate value: "card"$/,
  ],
  [
    'with devices that use too many sets of counters',
    offering({ consumesCounters: many(3, (i) => ({ counterSet: `c${i}`, counters })) }),
    /consumesCounters: Too many: 3: must have at most 2 items$/,
  ],
  [
    'with a wrong taint',
    offering({ taints: [{ value: 'a b' }] }),
    /taints\[0\]\.key: Invalid value: ""/,
    /taints\[0\]\.key: Invalid value: ""/,
    /taints\[0\]\.value: Invalid value: "a b"/,
    /taints\[0\]\.effect: Required value$/,
  ],
  [
    'with conditions for success and failure that overlap',
    offering({ bindingConditions: ['Ready', 'Ready'], bindingFailureConditions: ['Ready'] }),
    /bindingConditions\[1\]: Duplicate value: "Ready"$/,
    /bindingFailureConditions\[0\]: .*must not overlap with bindingConditions$/,
  ],
]);

test("a slice's driver, pool and node are immutable, and unchanged devices are not revalidated", () => {
  const old = slice({ devices: [{ name: 'NOT-valid' }] });
  assert.deepEqual(problems('resourceslices', old, { old }), []);
  const moved = slice({ driver: 'b.example.com', nodeName: 'node-2', pool: { ...pool, name: 'node-2' } });
  assert.deepEqual(
    problems('resourceslices', moved, { old: slice({}) }).map((text) => text.split(':')[0]),
    ['spec.pool.name', 'spec.driver', 'spec.nodeName'],
  );
});
