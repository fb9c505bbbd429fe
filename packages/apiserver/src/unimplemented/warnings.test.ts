import { deepEqual, equal } from 'node:assert/strict';
import { after, test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const api = await Harness.start({
  flags: { 'runtime-config': ['api/all=true'], 'feature-gates': ['DRASharedConsumableCapacity=true'] },
});
after(() => api.stop());
await api.namespace('ns');

const PODS = '/api/v1/namespaces/ns/pods';
const MERGE = 'application/merge-patch+json';
const containers = [{ name: 'c', image: 'c' }];
const hugePages = { name: 'pages', emptyDir: { medium: 'HugePages' } };
const windows = { windowsOptions: { runAsUserName: 'a' } };

/**
 * Sends a request that must succeed, and returns the field paths that its warnings report as not implemented.
 */
async function gaps(line: string, body: object, type?: string, server = api): Promise<string[]> {
  const { code, text, warnings } = await server.ask(line, { body, ...(type && { type }) });
  equal(code < 300, true, text);
  return warnings.flatMap((warning) => /^(\S+): kubelab does not implement/.exec(warning)?.[1] ?? []);
}

const dryRun = (path: string, rest: object, server = api) =>
  gaps(`POST ${path}?dryRun=All`, { metadata: { name: 'a' }, ...rest }, undefined, server);

test('the warning for an unimplemented field names the field, the unsupported case and the actual behaviour', async () => {
  const body = { metadata: { name: 'a' }, spec: { containers, volumes: [{ name: 'a' }, hugePages] } };
  deepEqual((await api.ask(`POST ${PODS}?dryRun=All`, { body })).warnings, [
    'spec.volumes[1].emptyDir.medium: kubelab does not implement this field for huge pages; ' +
      "the volume is a directory on the node's disk",
  ]);
});

test('defaults, supported values and empty values do not cause warnings', async () => {
  const spec = {
    containers,
    hostUsers: true,
    securityContext: { supplementalGroupsPolicy: 'Merge', windowsOptions: {} },
    volumes: [{ name: 'a', emptyDir: { medium: 'Memory' } }],
  };
  deepEqual(await dryRun(PODS, { spec }), []);
  deepEqual(await dryRun('/apis/storage.k8s.io/v1/csidrivers', { spec: {} }), []);
  const groups = '/apis/scheduling.k8s.io/v1beta1/namespaces/ns/podgroups';
  deepEqual(await dryRun(groups, { spec: { schedulingPolicy: { basic: {} } } }), []);
});

test('no unimplemented-field warning is sent for a field that some nodes support, or that the server drops', async () => {
  const securityContext = { seLinuxOptions: { level: 's0' } };
  const spec = { securityContext, containers, schedulingGroup: { podGroupName: 'group' } };
  deepEqual(await dryRun(PODS, { spec }), []);
});

test("whether a field causes a warning can depend on the object's other fields", async () => {
  const classes = '/apis/storage.k8s.io/v1/storageclasses';
  const parameters = { type: 'ssd' };
  deepEqual(await dryRun(classes, { provisioner: 'node.storage.kubelab.dev', parameters }), ['parameters']);
  deepEqual(await dryRun(classes, { provisioner: 'csi.example.com', parameters }), []);
});

test('unimplemented pod template fields cause warnings, but on update only if the update sets them', async () => {
  const path = '/apis/batch/v1/namespaces/ns/cronjobs';
  const at = 'spec.jobTemplate.spec.template.spec';
  const withPod = (spec: object) => ({ jobTemplate: { spec: { template: { spec } } } });
  const pod = { containers, restartPolicy: 'Never', volumes: [hugePages] };
  const cronJob = { metadata: { name: 'a' }, spec: { schedule: '@daily', ...withPod(pod) } };
  deepEqual(await gaps(`POST ${path}`, cronJob), [`${at}.volumes[0].emptyDir.medium`]);
  const patch = (spec: object) => gaps(`PATCH ${path}/a`, { spec }, MERGE);
  deepEqual(await patch({ suspend: true }), []);
  deepEqual(await patch(withPod({ securityContext: windows })), [`${at}.securityContext.windowsOptions`]);
  const changed = { securityContext: { windowsOptions: { runAsUserName: 'b' } } };
  deepEqual(await patch(withPod(changed)), [`${at}.securityContext.windowsOptions`]);
});

test('unimplemented fields of an ephemeral container cause warnings', async () => {
  await api.make(PODS, { metadata: { name: 'debugged' }, spec: { containers } });
  const spec = { ephemeralContainers: [{ name: 'e', image: 'e', securityContext: windows }] };
  deepEqual(await gaps(`PATCH ${PODS}/debugged/ephemeralcontainers`, { spec }, MERGE), [
    'spec.ephemeralContainers[0].securityContext.windowsOptions',
  ]);
});

test('unimplemented fields in maps and in other API versions of a kind cause warnings', async () => {
  const counters = { memory: { valueFrom: { capacityName: 'memory' } } };
  const devices = [{ name: 'gpu', consumesCounters: [{ counterSet: 'card', counters }] }];
  const spec = {
    driver: 'a.example.com',
    nodeName: 'n',
    pool: { name: 'n', resourceSliceCount: 1 },
    devices,
  };
  for (const version of ['v1', 'v1beta2'])
    deepEqual(await dryRun(`/apis/resource.k8s.io/${version}/resourceslices`, { spec }), [
      'spec.devices[0].consumesCounters[0].counters[memory].valueFrom',
    ]);
});
