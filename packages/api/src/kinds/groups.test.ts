/** Tests rules of the kinds outside the core group, each with the smallest object that shows the rule. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CSIDriver, EventsV1Event, StatefulSet } from '../generated/types.ts';
import { findResource } from '../scheme.ts';
import { prepareForCreate, prepareForUpdate } from '../steps/prepare.ts';
import { warningsFor } from '../steps/validate.ts';
import { type Place, problems } from '../testing/problems.ts';
import { newEventRules } from './events/event/index.ts';

const CRON_JOBS: Place = ['batch', 'cronjobs'];
const JOBS: Place = ['batch', 'jobs'];
const SETS: Place = ['apps', 'statefulsets'];
const DRIVERS: Place = ['storage.k8s.io', 'csidrivers'];
const NODES: Place = ['storage.k8s.io', 'csinodes'];
const RUNTIMES: Place = ['node.k8s.io', 'runtimeclasses'];
const SERVICES: Place = ['apiregistration.k8s.io', 'apiservices'];
const SLICES: Place = ['discovery.k8s.io', 'endpointslices'];

const labels = { app: 'a' };
const template = (spec: object = {}) => ({
  metadata: { labels },
  spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
});
const cronJob = (job: object, spec: object = {}) => ({
  spec: {
    schedule: '@daily',
    jobTemplate: { spec: { template: template({ restartPolicy: 'Never' }), ...job } },
    ...spec,
  },
});
const job = (manualSelector: boolean) => ({
  spec: { manualSelector, selector: { matchLabels: labels }, template: template({ restartPolicy: 'Never' }) },
});
const csiNode = (driver: object) => ({ spec: { drivers: [{ name: 'd', nodeID: 'n', ...driver }] } });
const apiService = (spec: object) => ({
  metadata: { name: 'v1.example.com' },
  spec: { group: 'example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, ...spec },
});
const badSelector = { handler: 'h', scheduling: { nodeSelector: { 'a b': 'c' } } };
const device = { name: 'd', nodeAllocatableResourceMappings: { cpu: { capacityKey: 'cores' } } };
const mapped = {
  spec: { driver: 'd', pool: { name: 'p', resourceSliceCount: 1 }, nodeName: 'n', devices: [device] },
};

type Row = readonly [what: string, place: Place, wanted: RegExp, object: object, old?: object];
const VALID = /^$/;

// biome-ignore format: a table
const ROWS: readonly Row[] = [
  ['a CronJob needs indexed completion for a limit per index', CRON_JOBS, /backoffLimitPerIndex: .*requires indexed/, cronJob({ backoffLimitPerIndex: 1 })],
  ['a stored CronJob with that mistake can be updated', CRON_JOBS, VALID, cronJob({ backoffLimitPerIndex: 1 }, { suspend: true }), cronJob({ backoffLimitPerIndex: 1 })],
  ['a time zone may be an alias of UTC', CRON_JOBS, VALID, cronJob({}, { timeZone: 'Etc/Zulu' })],
  ['a Job cannot disown its manual selector', JOBS, /`selector` not auto-generated/, job(false), job(true)],
  ['the host name in a StatefulSet is ignored', SETS, VALID, { spec: { selector: { matchLabels: labels }, template: template({ hostname: 'A=B' }) } }],
  ['the data of a revision is an object', ['apps', 'controllerrevisions'], /^data: .*valid JSON object$/, { data: [] }],
  ['a budget may have any name and finalizer', ['policy', 'poddisruptionbudgets'], VALID, { metadata: { name: 'my_app', finalizers: ['mine'] } }],
  ['a Lease may have any finalizer', ['coordination.k8s.io', 'leases'], VALID, { metadata: { finalizers: ['mine'] } }],
  ['a RuntimeClass is validated on update', RUNTIMES, /^scheduling\.nodeSelector: /, badSelector, { handler: 'h' }],
  ['a stored RuntimeClass keeps its mistakes', RUNTIMES, VALID, badSelector, badSelector],
  ['a volume limit is refreshed at most every ten seconds', DRIVERS, /PeriodSeconds: .*10 seconds$/, { spec: { nodeAllocatableUpdatePeriodSeconds: 9 } }],
  ['tokens in secrets need token requests', DRIVERS, /no tokenRequests/, { spec: { serviceAccountTokenInSecrets: false } }],
  ['the volume limit of a node can change', NODES, VALID, csiNode({ allocatable: { count: 2 } }), csiNode({})],
  ['the ID of a node cannot change', NODES, /^spec\.drivers: .*immutable$/, csiNode({ nodeID: 'm' }), csiNode({})],
  ['a capacity cannot become negative', ['storage.k8s.io', 'csistoragecapacities'], /^capacity: /, { storageClassName: 'a', capacity: '-1' }, { storageClassName: 'a' }],
  ['a topology term cannot be empty', ['storage.k8s.io', 'storageclasses'], /^allowedTopologies\[0\]/, { provisioner: 'p', allowedTopologies: [{}] }],
  ['a system priority class has a fixed value', ['scheduling.k8s.io', 'priorityclasses'], /must be 2000001000$/, { metadata: { name: 'system-node-critical' }, value: 1 }],
  ['an IPv6 endpoint is in canonical form', SLICES, /canonical form/, { addressType: 'IPv6', endpoints: [{ addresses: ['FD00::1'] }] }],
  ['each label of a domain is short', SLICES, /no more than 63/, { addressType: 'FQDN', endpoints: [{ addresses: [`${'a'.repeat(64)}.io`] }] }],
  ['a mapping refers to a capacity of its device', ['resource.k8s.io', 'resourceslices'], /\[cpu\]\.capacityKey: Not found: "cores"$/, mapped],
  ['an APIService keeps the version in its name', SERVICES, /^metadata\.name: /, apiService({ version: 'v2' }), apiService({})],
  ['an APIService has a valid port', SERVICES, /^spec\.service\.port: /, apiService({ service: { namespace: 'n', name: 's', port: 70_000 } })],
];

for (const [what, place, wanted, object, old] of ROWS)
  test(what, () => assert.match(problems(place, object, old), wanted));

test('a CSIDriver gets a generation when its spec first changes, and a warning about its tokens', () => {
  const resource = findResource('storage.k8s.io', 'v1', 'csidrivers');
  assert.ok(resource);
  const old = { metadata: { name: 'd' }, spec: {} } as CSIDriver;
  prepareForCreate(resource, old);
  assert.equal(old.metadata.generation, undefined);
  const driver = { ...structuredClone(old), spec: { tokenRequests: [{ audience: 'a' }] } };
  prepareForUpdate(resource, driver, old);
  assert.equal(driver.metadata.generation, 1);
  assert.match([...warningsFor(resource, driver, old)].join(), /serviceAccountTokenInSecrets is unset/);
  assert.deepEqual([...warningsFor(resource, driver, driver)], []);
});

test('a claim template that was stored with both forms of its data source accepts either', () => {
  const resource = findResource('apps', 'v1', 'statefulsets');
  assert.ok(resource);
  const source = { kind: 'PersistentVolumeClaim', name: 'a' };
  const set = (spec: object) =>
    ({ metadata: { name: 's' }, spec: { volumeClaimTemplates: [{ spec }] } }) as StatefulSet;
  const [old, applied] = [set({ dataSource: source, dataSourceRef: source }), set({ dataSource: source })];
  prepareForUpdate(resource, applied, old);
  assert.deepEqual(applied.spec, old.spec);
});

test('only the series of an events.k8s.io Event can change', () => {
  const conversion = newEventRules.conversions?.['events.k8s.io/v1'];
  const event = (fields: object) => ({ metadata: { name: 'e' }, note: 'a', ...fields }) as EventsV1Event;
  const fieldsOf = (fields: object) =>
    [...(conversion?.validateUpdate?.(event(fields), event({})) ?? [])].map(({ field }) => field);
  assert.deepEqual(fieldsOf({ series: { count: 2, lastObservedTime: 't' } }), []);
  assert.deepEqual(fieldsOf({ series: { count: 1, lastObservedTime: 't' }, note: 'b' }), [
    'series.count',
    'message',
  ]);
});
