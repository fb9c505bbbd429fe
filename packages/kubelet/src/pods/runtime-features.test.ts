import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Event, Node, Pod, RuntimeClass } from '@kubelab/api';
import { realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { NO_FEATURES } from '../core/security-modules.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { NODE_NAME, startTestKubelet, testPod } from '../testing/test-kubelet.ts';

/** Starts a kubelet whose default runtime handler has no features, and whose handler `new` has them all. */
async function setUp(t: TestContext) {
  const runtime = new HollowRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
  const handlers = new Map([['new', { userNamespaces: true, recursiveReadOnly: true }]]);
  t.mock.method(runtime, 'features', async () => ({ ...NO_FEATURES, handlers }));
  const created = t.mock.method(runtime, 'createContainer');
  const { client, stop } = await startTestKubelet({ runtime });
  t.after(stop);
  await client.create(RuntimeClass, { metadata: { name: 'new' }, handler: 'new' });
  const warning = (reason: string) =>
    eventually(
      reason,
      async () => (await client.list(Event)).items.find((event) => event.reason === reason)?.message,
    );
  const running = (name: string) =>
    eventually(`${name} runs`, () => {
      const { status } = client.find(Pod, `default/${name}`) ?? {};
      return status?.phase === 'Running' ? status.containerStatuses?.[0] : undefined;
    });
  return { client, created, warning, running };
}

test("the node's status lists the features of each runtime handler", async (t) => {
  const { client } = await setUp(t);
  const status = () => client.find(Node, NODE_NAME)?.status;
  await eventually('the handlers are listed', () => status()?.runtimeHandlers);
  assert.deepEqual(status()?.features, { supplementalGroupsPolicy: false });
  assert.deepEqual(status()?.runtimeHandlers, [
    { name: '', features: { recursiveReadOnlyMounts: false, userNamespaces: false } },
    { name: 'new', features: { recursiveReadOnlyMounts: true, userNamespaces: true } },
  ]);
});

test('a pod with strict groups is rejected if the runtime lacks them, and the event says what to change', async (t) => {
  const { client, warning } = await setUp(t);
  await client.create(Pod, testPod('p', { securityContext: { supplementalGroupsPolicy: 'Strict' } }));
  assert.match(await warning('SupplementalGroupsPolicyNotSupported'), /to Merge, or install containerd 2/);
});

test('a user namespace needs a handler that supports it', async (t) => {
  const { client, warning, running } = await setUp(t);
  await client.create(Pod, testPod('old', { hostUsers: false }));
  assert.match(await warning('FailedCreatePodSandBox'), /does not support user namespaces. Remove hostUsers/);
  await client.create(Pod, testPod('new', { hostUsers: false, runtimeClassName: 'new' }));
  await running('new');
});

test('recursiveReadOnly is requested only from a handler that supports it, and Enabled fails without one', async (t) => {
  const { client, created, warning, running } = await setUp(t);
  const create = (name: string, recursiveReadOnly: string, runtimeClassName?: string) => {
    const volumeMounts = [{ name: 'v', mountPath: '/v', readOnly: true, recursiveReadOnly }];
    return client.create(
      Pod,
      testPod(name, { volumes: [{ name: 'v', emptyDir: {} }], runtimeClassName }, { volumeMounts }),
    );
  };
  await create('required', 'Enabled');
  assert.match(await warning('Failed'), /volume "v" requested recursive read-only mode.*to IfPossible/);
  for (const [name, runtimeClassName, requested, reported] of [
    ['old', undefined, undefined, 'Disabled'],
    ['new', 'new', 'IfPossible', 'Enabled'],
  ] as const) {
    await create(name, 'IfPossible', runtimeClassName);
    assert.equal((await running(name)).volumeMounts?.[0]?.recursiveReadOnly, reported);
    assert.equal(created.mock.calls.at(-1)?.arguments[1].mounts[0]?.recursiveReadOnly, requested);
  }
});
