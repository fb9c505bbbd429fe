import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  type Device,
  type DeviceClass,
  type DeviceClaim,
  type DeviceRequest,
  newestSlices,
  type ResourceSliceSpec,
} from '@kubelab/api';
import { DeviceSelectors } from '@kubelab/cel/devices';
import { AllocationError, chooseDevices } from './allocate.ts';
import { poolsFor } from './pools.ts';
import { allocationOf } from './result.ts';
import type { AnyClaim, AnySlice, DeviceWorld } from './types.ts';

const DRIVER = 'gpu.example.com';
const meta = (name: string) => ({
  name,
  uid: name,
  resourceVersion: '1',
  creationTimestamp: '2020-01-01T00:00:00Z',
});
const NODE = { metadata: { ...meta('a'), labels: { zone: 'z1' } }, spec: {} };
const selectors = new DeviceSelectors();

interface World {
  readonly slices: readonly (Partial<ResourceSliceSpec> & { readonly devices?: Device[] })[];
  readonly claims: readonly DeviceClaim[];
  /** IDs of devices that are allocated to other claims. */
  readonly taken?: readonly string[];
  readonly classes?: readonly DeviceClass[];
  readonly declaredFeatures?: string[];
  readonly wholeCapacities?: boolean;
}

/** Returns each claim's chosen devices as `request=device`, or the reason why allocation failed. */
function choose(input: World): readonly (readonly string[])[] | string {
  const found = allocate(input);
  if (typeof found === 'string') return found;
  return found.map(({ devices }) => (devices?.results ?? []).map((one) => `${one.request}=${one.device}`));
}

function allocate({
  slices,
  claims,
  taken = [],
  classes = [],
  declaredFeatures,
  wholeCapacities = false,
}: World) {
  const pool = { name: 'p', generation: 1, resourceSliceCount: slices.length };
  const ofPool = slices.map(
    (spec, index): AnySlice => ({
      apiVersion: 'resource.k8s.io/v1',
      kind: 'ResourceSlice',
      metadata: meta(`s${index}`),
      spec: { driver: DRIVER, pool, ...(isPlaced(spec) ? {} : { nodeName: 'a' }), ...spec },
    }),
  );
  const all = claims.map(
    (devices, index): AnyClaim => ({
      apiVersion: 'resource.k8s.io/v1',
      kind: 'ResourceClaim',
      metadata: { ...meta(`c${index}`), namespace: 'default' },
      spec: { devices },
    }),
  );
  const any: DeviceClass = {
    apiVersion: 'resource.k8s.io/v1',
    kind: 'DeviceClass',
    metadata: meta('any'),
    spec: {},
  };
  const known = new Map([any, ...classes].map((one) => [one.metadata.name, one]));
  const world: DeviceWorld = {
    node: { ...NODE, status: { declaredFeatures } },
    wholeCapacities,
    pools: poolsFor(NODE, newestSlices(ofPool)),
    inUse: {
      whole: new Set(taken.map((name) => `${DRIVER}/p/${name}`)),
      shared: new Set(),
      capacity: new Map(),
    },
    deviceClass: (name) => known.get(name),
    matches: (expression, driver, device) => selectors.matches(expression, driver, device),
    newShareId: () => 'share',
  };
  try {
    const search = chooseDevices(all, world);
    let step = search.next();
    while (!step.done) step = search.next();
    const choices = step.value;
    if (typeof choices === 'string') return choices;
    return all.map((claim, index) => allocationOf(claim, choices[index] ?? [], world));
  } catch (error) {
    if (error instanceof AllocationError) return error.message;
    throw error;
  }
}

const isPlaced = (spec: Partial<ResourceSliceSpec>) =>
  [spec.nodeName, spec.allNodes, spec.nodeSelector, spec.perDeviceNodeSelection].some(Boolean);
const request = (name: string, rest: Partial<NonNullable<DeviceRequest['exactly']>> = {}): DeviceRequest => ({
  name,
  exactly: { deviceClassName: 'any', ...rest },
});
const where = (expression: string) => ({ selectors: [{ cel: { expression } }] });
const numa = (name: string, node: number, rest: Partial<Device> = {}): Device => ({
  name,
  attributes: { numa: { int: node } },
  ...rest,
});
const plain = (...names: string[]): Device[] => names.map((name) => ({ name }));
const NONE = 'cannot allocate all claims';

const cases: Record<string, World & { readonly gives: readonly (readonly string[])[] | string }> = {
  'allocates the requested number of devices, in slice order': {
    slices: [{ devices: plain('d2', 'd1', 'd0') }],
    claims: [{ requests: [request('r', { count: 2 })] }],
    gives: [['r=d2', 'r=d1']],
  },
  'allocates nothing if one device is missing': {
    slices: [{ devices: plain('d0', 'd1') }],
    claims: [{ requests: [request('r', { count: 2 })] }],
    taken: ['d1'],
    gives: NONE,
  },
  'mode All allocates every matching device': {
    slices: [{ devices: [numa('d0', 0), numa('d1', 1), numa('d2', 1)] }],
    claims: [
      {
        requests: [
          request('r', { allocationMode: 'All', ...where(`device.attributes['${DRIVER}'].numa == 1`) }),
        ],
      },
    ],
    gives: [['r=d1', 'r=d2']],
  },
  'mode All fails while one of the devices is in use': {
    slices: [{ devices: plain('d0', 'd1') }],
    claims: [{ requests: [request('r', { allocationMode: 'All' })] }],
    taken: ['d1'],
    gives: NONE,
  },
  'admin access can use devices that are in use': {
    slices: [{ devices: plain('d0', 'd1') }],
    claims: [{ requests: [request('r', { allocationMode: 'All', adminAccess: true })] }],
    taken: ['d1'],
    gives: [['r=d0', 'r=d1']],
  },
  'backtracks on the first claim so that the second can be satisfied': {
    slices: [{ devices: [numa('d0', 0), numa('d1', 1)] }],
    claims: [
      { requests: [request('r')] },
      { requests: [request('r', where(`device.attributes['${DRIVER}'].numa == 0`))] },
    ],
    gives: [['r=d1'], ['r=d0']],
  },
  'matchAttribute selects devices with the same value': {
    slices: [{ devices: [numa('d0', 0), numa('d1', 1), numa('d2', 1)] }],
    claims: [
      {
        requests: [request('x'), request('y')],
        constraints: [{ matchAttribute: `${DRIVER}/numa` }],
      },
    ],
    gives: [['x=d1', 'y=d2']],
  },
  'distinctAttribute selects devices with different values': {
    slices: [{ devices: [numa('d0', 0), numa('d1', 0), numa('d2', 1)] }],
    claims: [
      { requests: [request('r', { count: 2 })], constraints: [{ distinctAttribute: `${DRIVER}/numa` }] },
    ],
    gives: [['r=d0', 'r=d2']],
  },
  'uses the first alternative that can be satisfied': {
    slices: [{ devices: plain('d0', 'd1') }],
    claims: [
      {
        requests: [
          {
            name: 'r',
            firstAvailable: [
              { name: 'many', deviceClassName: 'any', count: 3 },
              { name: 'two', deviceClassName: 'any', count: 2 },
              { name: 'one', deviceClassName: 'any' },
            ],
          },
        ],
      },
    ],
    gives: [['r/two=d0', 'r/two=d1']],
  },
  'skips a tainted device unless the request tolerates the taint': {
    slices: [
      {
        devices: [
          { name: 'd0', taints: [{ key: 'broken', effect: 'NoSchedule' }] },
          { name: 'd1', taints: [{ key: 'watch', effect: 'None' }] },
        ],
      },
    ],
    claims: [
      { requests: [request('r')] },
      { requests: [request('r', { tolerations: [{ key: 'broken', operator: 'Exists' }] })] },
    ],
    gives: [['r=d1'], ['r=d0']],
  },
  'allocates partitions until the shared counter is used up': {
    slices: [
      { sharedCounters: [{ name: 'card', counters: { memory: { value: '10Gi' } } }] },
      {
        devices: ['half-0', 'half-1', 'whole'].map((name) => ({
          name,
          consumesCounters: [
            { counterSet: 'card', counters: { memory: { value: name === 'whole' ? '10Gi' : '5Gi' } } },
          ],
        })),
      },
    ],
    claims: [{ requests: [request('r', { count: 2 })] }],
    gives: [['r=half-0', 'r=half-1']],
  },
  'skips a partition whose counter another node has used up': {
    slices: [
      { sharedCounters: [{ name: 'card', counters: { memory: { value: '10Gi' } } }] },
      {
        perDeviceNodeSelection: true,
        devices: ['a', 'b'].map((nodeName) => ({
          name: `on-${nodeName}`,
          nodeName,
          consumesCounters: [{ counterSet: 'card', counters: { memory: { value: '6Gi' } } }],
        })),
      },
    ],
    claims: [{ requests: [request('r')] }],
    taken: ['on-b'],
    gives: NONE,
  },
  'shares a device between claims until its capacity is used up': {
    slices: [
      {
        devices: [
          { name: 'd0', allowMultipleAllocations: true, capacity: { memory: { value: '10Gi' } } },
          { name: 'd1', allowMultipleAllocations: true, capacity: { memory: { value: '10Gi' } } },
        ],
      },
    ],
    claims: ['6Gi', '4Gi', '1Gi'].map((memory) => ({
      requests: [request('r', { capacity: { requests: { memory } } })],
    })),
    gives: [['r=d0'], ['r=d0'], ['r=d1']],
  },
  'skips the devices of other nodes': {
    slices: [
      { nodeName: 'b', devices: plain('d0') },
      {
        nodeSelector: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: ['z1'] }] }],
        },
        devices: plain('d1'),
      },
    ],
    claims: [{ requests: [request('r')] }],
    gives: [['r=d1']],
  },
  'rejects a claim for more than 32 devices': {
    slices: [{ devices: plain(...Array.from({ length: 40 }, (_, index) => `d${index}`)) }],
    claims: [{ requests: [request('r', { count: 33 })] }],
    gives:
      'claim default/c0, request r: adding 33 devices exceeds the claim limit of 32, with 0 already accounted for',
  },
  'reports a missing device class': {
    slices: [{ devices: plain('d0') }],
    claims: [{ requests: [request('r', { deviceClassName: 'gone' })] }],
    gives: 'claim default/c0, request r: could not retrieve device class gone',
  },
};

describe('allocation on one node', () => {
  for (const [name, { gives, ...world }] of Object.entries(cases))
    test(name, () => assert.deepEqual(choose(world), gives));
});

test('requested device capacity is rounded up per requestPolicy, and unrequested capacities use their defaults', () => {
  const policy = { default: '1Gi', validRange: { min: '1Gi', step: '2Gi' } };
  const capacity = {
    memory: { value: '16Gi', requestPolicy: policy },
    slots: { value: '4', requestPolicy: { default: '2' } },
  };
  const [first] = allocate({
    slices: [{ devices: [{ name: 'd0', allowMultipleAllocations: true, capacity }] }],
    claims: [{ requests: [request('r', { capacity: { requests: { memory: '2Gi' } } })] }],
  });
  assert.ok(typeof first === 'object');
  assert.deepEqual(first.devices?.results, [
    {
      request: 'r',
      driver: DRIVER,
      pool: 'p',
      device: 'd0',
      shareID: 'share',
      consumedCapacity: { memory: '3Gi', slots: '2' },
    },
  ]);
});

test('pools are tried in name order, regardless of the order of their slices', () => {
  const slices = ['rack', 'rack/1'].map((name, index) => ({
    pool: { name, generation: 1, resourceSliceCount: 1 },
    devices: plain(`d${index}`),
  }));
  const claims = [{ requests: [request('r')] }];
  assert.deepEqual(choose({ slices, claims }), [['r=d0']]);
  assert.deepEqual(choose({ slices: slices.toReversed(), claims }), [['r=d0']]);
});

test('an allocation includes a nodeSelector for all its devices and the config from the DeviceClass and the claim', () => {
  const opaque = (parameters: Record<string, unknown>) => ({ opaque: { driver: DRIVER, parameters } });
  const [found] = allocate({
    slices: [{ allNodes: true, devices: plain('d0') }, { devices: plain('d1') }],
    classes: [
      {
        apiVersion: 'resource.k8s.io/v1',
        kind: 'DeviceClass',
        metadata: meta('tuned'),
        spec: { config: [opaque({ mode: 'slow' })] },
      },
    ],
    claims: [
      {
        requests: [request('r', { deviceClassName: 'tuned', count: 2 })],
        config: [opaque({ mode: 'fast' })],
      },
    ],
  });
  assert.ok(typeof found === 'object');
  assert.deepEqual(found.nodeSelector, {
    nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a'] }] }],
  });
  assert.deepEqual(found.devices?.config, [
    { source: 'FromClass', ...opaque({ mode: 'slow' }) },
    { source: 'FromClaim', ...opaque({ mode: 'fast' }) },
  ]);
});

test('with list attributes, matching devices all share a value, and distinct devices share none', () => {
  const devices = [[0, 1], [1, 2], [2, 0], [1], [3]].map((ints, index) => ({
    name: `d${index}`,
    attributes: { numa: { ints } },
  }));
  const constrained = (kind: string, count: number) =>
    choose({
      slices: [{ devices: [...devices, numa('single', 2)] }],
      claims: [{ requests: [request('r', { count })], constraints: [{ [kind]: `${DRIVER}/numa` }] }],
    });
  assert.deepEqual(constrained('matchAttribute', 3), [['r=d0', 'r=d1', 'r=d3']]);
  assert.equal(constrained('matchAttribute', 4), NONE);
  assert.deepEqual(constrained('distinctAttribute', 3), [['r=d0', 'r=d4', 'r=single']]);
});

test("constraints ignore a version's build metadata", () => {
  const devices = ['a', 'b'].map((name) => ({ name, attributes: { v: { version: `1.0.0+${name}` } } }));
  const claim = { requests: [request('r', { count: 2 })], constraints: [{ matchAttribute: `${DRIVER}/v` }] };
  assert.deepEqual(choose({ slices: [{ devices }], claims: [claim] }), [['r=a', 'r=b']]);
});

const resultsOf = (input: World) => {
  const found = allocate(input);
  return typeof found === 'string'
    ? assert.fail(found)
    : found.flatMap(({ devices }) => devices?.results ?? []);
};
const requestPolicy = { default: '200m', validRange: { min: '200m', step: '200m' } };
const SHARED: Device = {
  name: 'd',
  allowMultipleAllocations: true,
  capacity: { cores: { value: '2', requestPolicy } },
};
const cores = (amount: string, rest = {}) => ({
  requests: [request('r', { capacity: { requests: { [`${DRIVER}/cores`]: amount } }, ...rest })],
});

test('a capacity request is rounded up to a fractional step, and may name the driver', () => {
  const world = { slices: [{ devices: [SHARED] }], claims: [cores('450m')] };
  assert.deepEqual(resultsOf(world)[0]?.consumedCapacity, { cores: '600m' });
  assert.deepEqual(resultsOf({ ...world, wholeCapacities: true })[0]?.consumedCapacity, { cores: '1' });
});

test('admin access takes neither a device nor its capacity', () => {
  const admin = { adminAccess: true };
  const shares = resultsOf({ slices: [{ devices: [SHARED] }], claims: [cores('2', admin), cores('2')] });
  assert.deepEqual(
    shares.map(({ shareID }) => shareID),
    [undefined, 'share'],
  );
  const claims = [{ requests: [request('r', admin)] }, { requests: [request('r')] }];
  assert.deepEqual(choose({ slices: [{ devices: plain('d') }], claims }), [['r=d'], ['r=d']]);
});

test('a device with skipNodeOperations needs a node that declares the feature, and passes the field on', () => {
  const world = {
    slices: [{ devices: plain('d'), skipNodeOperations: ['*'] }],
    claims: [{ requests: [request('r')] }],
  };
  assert.equal(choose(world), NONE);
  const [result] = resultsOf({ ...world, declaredFeatures: ['DRAOptionalNodeOperations'] });
  assert.deepEqual(result?.skipNodeOperations, ['*']);
});
