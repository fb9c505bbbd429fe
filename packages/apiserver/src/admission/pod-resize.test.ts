import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { Harness, pod } from '../testing/harness.ts';

const PODS = '/api/v1/namespaces/shop/pods';
const container = (name: string, requests: object) => ({ name, image: 'web', resources: { requests } });

suite('admission of a pod resize', () => {
  let api: Harness;
  const addNode = (name: string, os: string, status: object = {}) =>
    api.make('/api/v1/nodes', {
      metadata: { name, labels: { 'kubernetes.io/os': os } },
      status: { allocatable: { cpu: '4', memory: '1Gi' }, ...status },
    });
  const addPod = (name: string, spec: object) =>
    api.make(PODS, pod(name, { containers: [container('a', { cpu: '1', memory: '1Mi' })], ...spec }));
  const patch = (name: string, spec: object) =>
    api.ask(`PATCH ${PODS}/${name}/resize`, {
      body: { spec },
      type: 'application/strategic-merge-patch+json',
    });
  const resize = (name: string, requests: object) => patch(name, { containers: [container('a', requests)] });

  before(async () => {
    api = await Harness.start();
    await api.namespace('shop');
    await addNode('small', 'linux');
  });
  after(() => api.stop());

  test('the requests of all containers together must fit the node', async () => {
    const containers = [container('a', { cpu: '1', memory: '1Mi' }), container('b', { cpu: '1' })];
    await addPod('web', { nodeName: 'small', containers });
    assert.equal((await resize('web', { cpu: '3', memory: '1Gi' })).code, 200);
    const { code, json } = await resize('web', { cpu: '3001m', memory: '2Gi' });
    assert.equal(code, 403);
    assert.equal(
      json.message,
      `pods "web" is forbidden: node didn't have enough allocatable resources: cpu, requested: 4001, allocatable: 4000; memory, requested: 2147483648, allocatable: 1073741824`,
    );
    assert.deepEqual(json.details.causes, [{ reason: 'NodeCapacity' }]);
  });

  test('resizing a pod on a non-Linux node is rejected, unless the resize changes nothing', async () => {
    await addNode('other', 'windows');
    await addPod('foreign', { nodeName: 'other' });
    assert.equal((await resize('foreign', { cpu: '1000m' })).code, 200);
    const { json } = await resize('foreign', { cpu: '2' });
    assert.match(json.message, /only supported on linux nodes, node "other" is "windows"/);
    assert.deepEqual(json.details.causes, [{ reason: 'UnsupportedPlatform' }]);
  });

  const resources = (cpu: string) => ({ resources: { requests: { cpu } } });
  const sizes: Readonly<Record<string, (cpu: string) => object>> = {
    InPlacePodLevelResourcesVerticalScaling: resources,
    InPlacePodVerticalScalingInitContainers: (cpu) => ({ initContainers: [container('init', { cpu })] }),
    InPlacePodVerticalScalingMemoryBackedVolumes: (size) => ({
      volumes: [{ name: 'v', emptyDir: { medium: 'Memory', sizeLimit: `${size}Mi` } }],
    }),
  };
  for (const [feature, sized] of Object.entries(sizes)) {
    test(`a resize that needs ${feature} is rejected unless the node declares it`, async () => {
      const name = feature.toLowerCase();
      await addNode(name, 'linux', { declaredFeatures: [feature] });
      await addPod(`${name}-new`, { nodeName: name, ...sized('1') });
      await addPod(name, { nodeName: 'small', ...sized('1') });
      assert.equal((await patch(`${name}-new`, sized('2'))).code, 200);
      assert.equal(
        (await patch(name, sized('2'))).json.message,
        `pods "${name}" is forbidden: pod update requires features ${feature} which are not available on node "small"`,
      );
      assert.equal((await resize(name, { cpu: '500m' })).code, 200);
    });
  }

  test("a resize is rejected if the pod's node does not exist, but an unscheduled pod can be resized to any size", async () => {
    await addPod('orphan', { nodeName: 'gone' });
    assert.match((await resize('orphan', { cpu: '2' })).json.message, /node "gone" not found/);
    await addPod('pending', {});
    assert.equal((await resize('pending', { cpu: '50' })).code, 200);
  });
});
