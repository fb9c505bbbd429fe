/**
 * Tests kinds that people rarely write by hand: valid objects are accepted, and each rule is tested with the smallest object that violates
 * it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../testing/problems.ts';

const FLOWS: Place = ['flowcontrol.apiserver.k8s.io', 'flowschemas'];
const LEVELS: Place = ['flowcontrol.apiserver.k8s.io', 'prioritylevelconfigurations'];
const CLAIMS: Place = ['resource.k8s.io', 'resourceclaims'];
const SLICES: Place = ['resource.k8s.io', 'resourceslices'];
const TAINTS: Place = ['resource.k8s.io', 'devicetaintrules', 'v1beta2'];
const DRIVERS: Place = ['storage.k8s.io', 'csidrivers'];
const ATTACHMENTS: Place = ['storage.k8s.io', 'volumeattachments'];
const RANGES: Place = ['networking.k8s.io', 'servicecidrs'];

const flow = {
  priorityLevelConfiguration: { name: 'global-default' },
  rules: [
    {
      subjects: [{ kind: 'User', user: { name: '*' } }],
      resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }],
    },
  ],
};
const level = { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: {} } } };
const claim = { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu.example.com' } }] } };
const slice = {
  driver: 'gpu.example.com',
  nodeName: 'n',
  pool: { name: 'n', generation: 1, resourceSliceCount: 1 },
  devices: [{ name: 'd' }],
};

const GOOD: [Place, object][] = [
  [FLOWS, { spec: flow }],
  [LEVELS, { spec: level }],
  [CLAIMS, { spec: claim }],
  [SLICES, { spec: slice }],
  [DRIVERS, { spec: {} }],
  [
    ATTACHMENTS,
    { spec: { attacher: 'd.example.com', nodeName: 'n', source: { persistentVolumeName: 'pv' } } },
  ],
  [RANGES, { spec: { cidrs: ['10.0.0.0/24', 'fd00::/112'] } }],
];
for (const [place, fields] of GOOD)
  test(`${place[1]} are accepted: ${JSON.stringify(fields).slice(0, 60)}`, () =>
    assert.equal(problems(place, fields), ''));

const BAD: [Place, object, RegExp][] = [
  [FLOWS, { spec: {} }, /priorityLevelConfiguration\.name: Required value: must reference a priority level/],
  [FLOWS, { spec: { ...flow, rules: [{ subjects: [] }] } }, /subjects must contain at least one value/],
  [LEVELS, { spec: { type: 'Limited' } }, /spec\.limited: Required value/],
  [
    LEVELS,
    { spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: { queues: 4 } } } } },
    /should not be greater than queues \(4\)/,
  ],
  [
    CLAIMS,
    { spec: { devices: { requests: [{ name: 'a' }] } } },
    /exactly one of `exactly` or `firstAvailable` is required/,
  ],
  [SLICES, { spec: { ...slice, allNodes: true } }, /but multiple fields are set/],
  [DRIVERS, { spec: { fsGroupPolicy: 'Sometimes' } }, /fsGroupPolicy: Unsupported value/],
  [
    ATTACHMENTS,
    { spec: { attacher: 'a', nodeName: 'n', source: {} } },
    /must specify exactly one of inlineVolumeSpec and persistentVolumeName/,
  ],
  [RANGES, { spec: { cidrs: ['10.0.0.0/24', '10.1.0.0/24'] } }, /no more than one IP for each IP family/],
  [['apps', 'controllerrevisions'], { revision: 1 }, /data is mandatory/],
];
for (const [place, fields, message] of BAD)
  test(`${place[1]} are rejected: ${message.source.slice(0, 70)}`, () =>
    assert.match(problems(place, fields), message));

test('device taints need a key and a known effect, and device tolerations are validated', () => {
  const taint = { key: 'example.com/broken', value: 'yes', effect: 'NoExecute' };
  const rule = (deviceSelector: object, changed: object = {}) =>
    problems(TAINTS, { spec: { deviceSelector, taint: { ...taint, ...changed } } });
  assert.equal(rule({ driver: 'gpu.example.com', pool: 'rack/node-1', device: 'gpu-0' }), '');
  assert.match(rule({ device: 'GPU' }), /^spec\.deviceSelector\.device: Invalid value: "GPU"/);
  assert.match(rule({ pool: '' }), /^spec\.deviceSelector\.pool: Required/);
  assert.match(rule({}, { effect: 'Never' }), /^spec\.taint\.effect: Unsupported value: "Never"/);
  assert.match(rule({}, { key: '' }), /^spec\.taint\.key: Invalid value: ""/);
  const claim = (toleration: object) => {
    const exactly = { deviceClassName: 'gpu', tolerations: [toleration] };
    return problems(CLAIMS, { spec: { devices: { requests: [{ name: 'one', exactly }] } } });
  };
  assert.equal(claim({ key: 'example.com/broken', operator: 'Exists' }), '');
  assert.match(claim({ operator: 'Exists', value: 'x' }), /value: .*must be empty for operator `Exists`/);
});
