import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { ResourceClaim } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { GrpcServer, loadProto, type ServerStream } from '@kubelab/rpc';
import type { ContainerSpec, PodObject } from '../../core/types.ts';
import { PluginRegistry } from '../../plugins/plugin-registry.ts';
import { PluginSet } from '../../plugins/plugin-set.ts';
import { cdiEdits } from './cdi.ts';
import { ClaimManager } from './claim-manager.ts';
import { type ClaimName, connectDraDriver, type DraDriver } from './dra-driver.ts';
import { serveSocket } from '../../plugins/serve-socket.ts';

const DRIVER = 'gpu.example.org';
const UNHEALTHY = 2;
const podOf = (uid: string) =>
  ({
    metadata: { name: uid, namespace: 'default', uid },
    spec: { containers: [], resourceClaims: [{ name: 'gpu', resourceClaimName: 'card' }] },
  }) as unknown as PodObject;
const asks = (request?: string) =>
  ({ name: 'c', resources: { claims: [{ name: 'gpu', ...(request && { request }) }] } }) as ContainerSpec;

suite('claims for devices', () => {
  const client = new FakeKubeClient({ clock: realClock });
  const stop = new AbortController();
  const health = { calls: 0, clock: realClock, onHealth: () => void health.calls++ };
  const drivers = new PluginSet<DraDriver>({
    connect: (name, socket, versions) => connectDraDriver(name, socket, versions, health),
  });
  const calls: string[] = [];
  const server = new GrpcServer();
  let folder: string;
  const newManager = () =>
    new ClaimManager({
      client,
      clock: realClock,
      stateFile: join(folder, 'state'),
      driver: (name) => drivers.get(name),
    });

  before(async () => {
    folder = await mkdtemp('/tmp/claims-'); // the temporary folder of macOS is too long for a socket
    const results = ['one', 'two'].map((request) => ({
      driver: DRIVER,
      pool: 'p',
      device: request,
      request,
    }));
    client.seed(ResourceClaim, {
      metadata: { name: 'card', namespace: 'default', uid: 'claim' },
      spec: {},
      status: {
        allocation: { devices: { results } },
        reservedFor: ['a', 'b'].map((name) => ({ resource: 'pods', name, uid: name })),
      },
    });
    const answer = (rpc: string, devices: readonly object[]) => (request: { claims: ClaimName[] }) => {
      calls.push(rpc);
      return { claims: Object.fromEntries(request.claims.map(({ uid }) => [uid, { devices }])) };
    };
    server.addService(loadProto('plugin-registration').service('pluginregistration.Registration'), {
      unary: {
        GetInfo: () => ({
          type: 'DRAPlugin',
          name: DRIVER,
          supportedVersions: ['v1beta1.DRAPlugin', 'v1alpha1.DRAResourceHealth', 'v1.DRAResourceHealth'],
        }),
        NotifyRegistrationStatus: () => ({}),
      },
    });
    server.addService(loadProto('dra-v1beta1').service('k8s.io.kubelet.pkg.apis.dra.v1beta1.DRAPlugin'), {
      unary: {
        NodePrepareResources: answer('prepare', [
          { requestNames: ['one'], cdiDeviceIds: ['example.org/gpu=one'], poolName: 'p', deviceName: 'one' },
          { requestNames: ['two'], cdiDeviceIds: ['example.org/gpu=two'], poolName: 'p', deviceName: 'two' },
          { requestNames: ['two'], cdiDeviceIds: ['example.org/gpu=two'], poolName: 'p', deviceName: 'twin' },
        ]),
        NodeUnprepareResources: answer('unprepare', []),
      },
    });
    server.addService(loadProto('dra-health-v1').service('v1.DRAResourceHealth'), {
      serverStream: {
        // The stream stays open, as a driver's does.
        NodeWatchResources: async (_request: object, stream: ServerStream<unknown, object>) => {
          stream.write({
            devices: [{ device: { poolName: 'p', deviceName: 'two' }, health: UNHEALTHY }],
          });
          await once(stop.signal, 'abort');
        },
      },
    });
    const registry = join(folder, 'plugins_registry');
    const types = new Map([['DRAPlugin', drivers]]);
    await new PluginRegistry({ folder: registry, clock: realClock, log: silentLogger, types }).start(
      stop.signal,
    );
    const listener = await serveSocket(server, join(registry, 'gpu.sock'));
    stop.signal.addEventListener('abort', () => listener.close());
    await eventually('the driver is registered', () => drivers.get(DRIVER) !== undefined);
  });
  after(async () => {
    stop.abort();
    await server.stop(0);
    await rm(folder, { recursive: true, force: true });
  });

  test('a container gets only the devices of the claim requests that it references', async () => {
    const manager = newManager();
    await manager.prepare(podOf('a'));
    await manager.prepare(podOf('a'));
    assert.deepEqual(calls, ['prepare']);
    const given = async (request?: string) =>
      (await manager.grants(podOf('a'), asks(request))).flatMap(({ cdiDevices }) => cdiDevices);
    assert.deepEqual(await given('two'), [{ name: 'example.org/gpu=two' }]);
    assert.deepEqual(await given(), [{ name: 'example.org/gpu=one' }, { name: 'example.org/gpu=two' }]);
  });

  test("the pod's status shows the device health that the driver has reported, once for each ID", async () => {
    const manager = newManager();
    await manager.prepare(podOf('a'));
    await eventually('the driver has told', () => health.calls > 0);
    assert.deepEqual(manager.healthOf(podOf('a'), asks()), [
      {
        name: 'claim:gpu',
        resources: [
          { resourceID: 'example.org/gpu=one', health: 'Unknown' },
          { resourceID: 'example.org/gpu=two', health: 'Unhealthy' },
        ],
      },
    ]);
  });

  test('a container that requests an extended resource gets the devices of the generated ResourceClaim', async () => {
    const { metadata } = podOf('a');
    const pod = {
      metadata,
      spec: { containers: [] },
      status: {
        extendedResourceClaimStatus: {
          resourceClaimName: 'card',
          requestMappings: [{ containerName: 'c', resourceName: 'example.org/gpu', requestName: 'two' }],
        },
      },
    } as unknown as PodObject;
    const manager = newManager();
    await manager.prepare(pod);
    const given = await manager.grants(pod, { name: 'c' });
    assert.deepEqual(
      given.flatMap(({ cdiDevices }) => cdiDevices),
      [{ name: 'example.org/gpu=two' }],
    );
    assert.deepEqual(await manager.grants(pod, { name: 'other' }), []);
  });

  test('PREPARE-1 PREPARE-2 a restarted kubelet unprepares a claim when its last pod is gone', async () => {
    const manager = newManager();
    await manager.prepare(podOf('b'));
    await manager.release('a');
    assert.deepEqual(calls, ['prepare']);
    assert.deepEqual([...(await newManager().podUids())], ['b']);
    await newManager().release('b');
    assert.deepEqual(calls, ['prepare', 'unprepare']);
  });

  test('a recreated claim is prepared only after the old claim of the same name has been unprepared', async () => {
    const old = { namespace: 'default', name: 'card', uid: 'old', podUids: ['gone'], drivers: {} };
    await writeFile(join(folder, 'state'), JSON.stringify([old]));
    const manager = newManager();
    await assert.rejects(manager.prepare(podOf('a')), /same name card and different UID old still exists/);
    await manager.release('gone');
    await manager.prepare(podOf('a'));
    assert.deepEqual([...(await manager.podUids())], ['a']);
  });

  test('a pod can be deleted even if the DRA driver for its claim never registered', async () => {
    const stateFile = join(folder, 'no-driver');
    const manager = new ClaimManager({ client, clock: realClock, stateFile, driver: () => undefined });
    await assert.rejects(manager.prepare(podOf('a')), /is not registered/);
    await manager.release('a');
    assert.deepEqual([...(await manager.podUids())], []);
  });

  test('a DRA driver counts as reachable only if its socket accepts connections', async () => {
    assert.equal(await drivers.get(DRIVER)?.isReachable(), true);
    const killed = await connectDraDriver(DRIVER, join(folder, 'state'), ['v1.DRAPlugin'], health);
    assert.equal(await killed.isReachable(), false);
    killed.close();
  });

  test('a pod gets no devices from a claim that is not reserved for it', async () => {
    await assert.rejects(newManager().prepare(podOf('stranger')), /the claim is not reserved for this pod/);
  });

  test('CDI specs are read from JSON or YAML', async () => {
    const cdi = join(folder, 'cdi');
    await mkdir(cdi);
    await writeFile(
      join(cdi, 'gpu.yaml'),
      `kind: example.org/gpu
containerEdits: {env: [DRIVER=1]}
devices:
- name: one
  containerEdits:
    env: [GPU=a=b]
    deviceNodes: [{path: /dev/gpu, hostPath: /dev/gpu0}]
    mounts: [{hostPath: /lib/gpu, containerPath: /gpu, options: [ro, bind]}]
- name: hooked
  containerEdits: {hooks: [{hookName: createContainer, path: /bin/x}]}
`,
    );
    const [shared, own] = await cdiEdits(['example.org/gpu=one'], [cdi]);
    assert.deepEqual([shared?.envs, own?.envs], [{ DRIVER: '1' }, { GPU: 'a=b' }]);
    assert.deepEqual(own?.devices, [
      { containerPath: '/dev/gpu', hostPath: '/dev/gpu0', permissions: 'rwm' },
    ]);
    assert.deepEqual(own?.mounts, [{ hostPath: '/lib/gpu', containerPath: '/gpu', readOnly: true }]);
    await assert.rejects(cdiEdits(['example.org/gpu=three'], [cdi]), /unresolvable CDI device/);
    await assert.rejects(cdiEdits(['example.org/gpu=hooked'], [cdi]), /requires hooks/);
  });
});

test('a driver is not called for an operation that all of its devices skip', async (t) => {
  const folder = await mkdtemp('/tmp/claims-');
  t.after(() => rm(folder, { recursive: true }));
  const skipped = { absent: [['*']], quiet: [['NodeUnprepareResources'], ['*']], mixed: [['*'], []] };
  const results = Object.entries(skipped).flatMap(([driver, lists]) =>
    lists.map((skipNodeOperations) => ({ driver, pool: 'p', device: 'd', request: 'r', skipNodeOperations })),
  );
  const client = new FakeKubeClient({ clock: realClock });
  client.seed(ResourceClaim, {
    metadata: { name: 'card', namespace: 'default' },
    spec: {},
    status: {
      allocation: { devices: { results } },
      reservedFor: [{ resource: 'pods', name: 'a', uid: 'a' }],
    },
  });
  const calls: string[] = [];
  const recording = (name: string): Pick<DraDriver, 'prepare' | 'unprepare'> => ({
    prepare() {
      calls.push(`prepare ${name}`);
      return Promise.resolve([]);
    },
    unprepare: () => Promise.resolve(void calls.push(`unprepare ${name}`)),
  });
  const driver = (name: string) => (name === 'absent' ? undefined : (recording(name) as DraDriver));
  const newManager = () =>
    new ClaimManager({ client, clock: realClock, stateFile: join(folder, 'state'), driver });

  await newManager().prepare(podOf('a'));
  await newManager().release('a');
  assert.deepEqual(calls, ['prepare quiet', 'prepare mixed', 'unprepare mixed']);
});
