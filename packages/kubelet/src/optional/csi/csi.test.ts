import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import {
  attachmentName,
  CSIDriver,
  CSINode,
  Node,
  type PersistentVolume,
  PersistentVolumeClaim,
  VolumeAttachment,
} from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { PodObject } from '../../core/types.ts';
import { growVolume } from '../../volumes/grow-volume.ts';
import { ensureCsiNode, writeCsiNode } from './csi-node.ts';
import { ephemeralRequest, requestOf } from './csi-request.ts';
import { CsiVolumes, usageOf } from './csi-volumes.ts';
import { connectDriver, type CsiDriver } from './driver.ts';
import { PluginRegistry } from '../../plugins/plugin-registry.ts';
import { PluginSet } from '../../plugins/plugin-set.ts';
import { type FolderDriver, startFolderDriver } from './testing/folder-driver.ts';

const DRIVER = 'folders.example.org';
const NODE = 'node-1';
const pod = (name: string) =>
  ({
    metadata: { name, namespace: 'default', uid: `uid-${name}` },
    spec: { containers: [] },
  }) as unknown as PodObject;
const volume = {
  metadata: { name: 'pv' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    csi: { driver: DRIVER, volumeHandle: 'disk', volumeAttributes: { a: 'b' } },
  },
} as unknown as PersistentVolume;

suite('CSI', () => {
  const client = new FakeKubeClient({ clock: realClock });
  const stop = new AbortController();
  let folder: string;
  let driver: FolderDriver;
  const drivers = new PluginSet<CsiDriver>({
    connect: connectDriver,
    onChange: (all) => writeCsiNode(client, NODE, all),
  });
  let volumes: CsiVolumes;
  let generation = 1;
  const request = () => requestOf(volume, false) ?? assert.fail('it is a volume of a driver');
  const taken = (from: number) => driver.calls.slice(from).map(({ rpc }) => rpc);

  before(async () => {
    folder = await mkdtemp('/tmp/csi-'); // the temporary folder of macOS is too long for a socket
    client.seed(Node, { metadata: { name: NODE, uid: 'node' }, spec: {} });
    const registry = new PluginRegistry({
      folder: join(folder, 'plugins_registry'),
      clock: realClock,
      log: silentLogger,
      types: new Map([['CSIPlugin', drivers]]),
    });
    volumes = new CsiVolumes({
      client,
      clock: realClock,
      rootDir: folder,
      nodeName: NODE,
      driver: (name) => drivers.get(name),
      tokens: {
        status: async ({ metadata }, { audience, expirationSeconds }) => ({
          token: `${metadata.name} ${audience} ${expirationSeconds} ${generation}`,
          expirationTimestamp: 'soon',
        }),
      },
    });
    await registry.start(stop.signal);
    const place = { name: DRIVER, kubeletDir: folder, dataDir: join(folder, 'data') };
    driver = await startFolderDriver({ ...place, nodeId: 'here', mounts: false });
  });
  after(async () => {
    stop.abort();
    await driver.stop();
    await rm(folder, { recursive: true, force: true });
  });

  test('a CSINode is created before any driver registers, and keeps its drivers across a kubelet restart', async () => {
    const other = new FakeKubeClient({ clock: realClock });
    await ensureCsiNode(other, { name: NODE, uid: 'first' }, []);
    assert.deepEqual(other.find(CSINode, NODE)?.spec.drivers, []);
    const drivers = [{ name: DRIVER, nodeID: 'here' }];
    await other.patch(CSINode, { name: NODE }, { spec: { drivers } }, { type: 'merge' });
    await ensureCsiNode(other, { name: NODE, uid: 'second' }, []);
    const kept = other.find(CSINode, NODE);
    assert.deepEqual(kept?.spec.drivers, drivers);
    assert.equal(kept?.metadata.ownerReferences?.[0]?.uid, 'second');
  });

  test('a driver registers through its socket, and is published in the API', async () => {
    await eventually('the driver is told', () => Promise.resolve(driver.registrations.length > 0));
    assert.equal(driver.registrations[0]?.pluginRegistered, true);
    assert.deepEqual(client.find(CSINode, NODE)?.spec.drivers, [
      { name: DRIVER, nodeID: 'here', topologyKeys: [`${DRIVER}/node`], allocatable: { count: 8 } },
    ]);
    assert.equal(client.find(Node, NODE)?.metadata.labels?.[`${DRIVER}/node`], 'here');
  });

  test('an attached volume is staged on the node and published to the pod', async () => {
    const mounted = volumes.setUp(pod('a'), request());
    await realClock.sleep(50);
    assert.deepEqual(taken(0), []);
    const name = attachmentName(DRIVER, 'disk', NODE);
    client.seed(VolumeAttachment, {
      metadata: { name },
      spec: { attacher: DRIVER, nodeName: NODE, source: { persistentVolumeName: 'pv' } },
      status: { attached: true, attachmentMetadata: { device: 'sdb' } },
    });
    await writeFile(join(await mounted, 'file'), 'kept');
    assert.deepEqual(taken(0), ['NodeStageVolume', 'NodePublishVolume']);
    const published = driver.calls[1]?.request;
    assert.deepEqual(
      [published?.['publishContext'], published?.['volumeContext']],
      [{ device: 'sdb' }, { a: 'b' }],
    );
    await volumes.setUp(pod('a'), request());
    assert.equal(driver.calls.length, 2);
  });

  test("CSI-2 a volume is unstaged when the node's last pod stops using it", async () => {
    const start = driver.calls.length;
    assert.equal(await readFile(join(await volumes.setUp(pod('b'), request()), 'file'), 'utf8'), 'kept');
    await volumes.tearDown('uid-a');
    await volumes.tearDown('uid-b');
    assert.deepEqual(taken(start), [
      'NodeStageVolume',
      'NodePublishVolume',
      'NodeUnpublishVolume',
      'NodeUnpublishVolume',
      'NodeUnstageVolume',
    ]);
    assert.deepEqual(await volumes.podUids(), []);
    assert.deepEqual(await readdir(join(folder, 'data/disk')), ['file']);
  });

  test("CSI-1 a restarted kubelet unpublishes and unstages an orphaned pod's volumes using its records on disk", async () => {
    await volumes.setUp(pod('c'), request());
    const start = driver.calls.length;
    const next = new CsiVolumes({
      tokens: { status: () => assert.fail('this driver asks for no token') },
      client,
      clock: realClock,
      rootDir: folder,
      nodeName: NODE,
      driver: (name) => drivers.get(name),
    });
    assert.deepEqual(await next.podUids(), ['uid-c']);
    await next.tearDown('uid-c');
    assert.deepEqual(taken(start), ['NodeUnpublishVolume', 'NodeUnstageVolume']);
  });

  test('a volume is rejected unless the CSIDriver lists its lifecycle mode', async () => {
    const start = driver.calls.length;
    const inline = ephemeralRequest(pod('x'), { name: 'scratch', csi: { driver: DRIVER } });
    await assert.rejects(volumes.setUp(pod('x'), inline ?? assert.fail('it is a volume of a driver')), {
      message: `volume mode "Ephemeral" not supported by driver ${DRIVER} (no CSIDriver object)`,
    });
    client.seed(CSIDriver, { metadata: { name: DRIVER }, spec: { volumeLifecycleModes: ['Ephemeral'] } });
    await assert.rejects(volumes.setUp(pod('x'), request()), {
      message: `volume mode "Persistent" not supported by driver ${DRIVER} (only supports ["Ephemeral"])`,
    });
    client.removeNow(CSIDriver, DRIVER);
    assert.deepEqual(taken(start), []);
  });

  test('an inline volume is published immediately, with the pod information that the driver requests', async () => {
    client.seed(CSIDriver, {
      metadata: { name: DRIVER },
      spec: {
        podInfoOnMount: true,
        attachRequired: false,
        volumeLifecycleModes: ['Persistent', 'Ephemeral'],
      },
    });
    const start = driver.calls.length;
    const asked = ephemeralRequest(pod('d'), { name: 'scratch', csi: { driver: DRIVER } });
    await volumes.setUp(pod('d'), asked ?? assert.fail('it is a volume of a driver'));
    assert.deepEqual(taken(start), ['NodePublishVolume']);
    const context = driver.calls.at(-1)?.request['volumeContext'] as Record<string, string>;
    assert.deepEqual(
      [context['csi.storage.k8s.io/pod.name'], context['csi.storage.k8s.io/ephemeral']],
      ['d', 'true'],
    );
    await volumes.tearDown('uid-d');
  });

  test("the kubelet expands a mounted volume, reports its usage, and updates the claim's size", async () => {
    const claim = {
      metadata: { name: 'disk', namespace: 'default' },
      spec: { volumeName: 'pv' },
      status: {
        phase: 'Bound',
        capacity: { storage: '1Gi' },
        conditions: [{ type: 'FileSystemResizePending', status: 'True' }],
        allocatedResourceStatuses: { storage: 'NodeResizePending' },
      },
    };
    client.seed(PersistentVolumeClaim, claim);
    const larger = { ...volume, spec: { ...volume.spec, capacity: { storage: '2Gi' } } };
    const events: string[] = [];
    const asked = { ...request(), podVolume: 'data' };
    await volumes.setUp(pod('g'), asked);
    const deps = {
      client,
      event: (_: unknown, type: string, reason: string) => void events.push(`${type} ${reason}`),
    };
    const bound = { claim: await client.get(PersistentVolumeClaim, claim.metadata), volume: larger };
    const expand = async (bytes: number) => (await volumes.expand(pod('g'), asked, bytes)) !== undefined;
    await growVolume(deps, pod('g'), bound, expand);
    assert.deepEqual(driver.calls.at(-1)?.rpc, 'NodeExpandVolume');
    const { status } = await client.get(PersistentVolumeClaim, claim.metadata);
    assert.deepEqual([status?.capacity, status?.conditions], [{ storage: '2Gi' }, []]);
    assert.equal(status?.allocatedResourceStatuses?.['storage'], undefined);
    assert.deepEqual(events, ['Normal FileSystemResizeSuccessful']);
    const stats = await volumes.stats('uid-g', 'data');
    assert.equal(usageOf(stats ?? assert.fail('the driver tells')).capacityBytes, 2 * 1024 ** 3);
    await volumes.tearDown('uid-g');
  });

  test('a block volume is staged and published as a device', async () => {
    const start = driver.calls.length;
    const path = await volumes.setUp(pod('h'), { ...request(), isBlock: true });
    assert.equal((await stat(path)).isFile(), true);
    const asked = driver.calls.slice(start).map(({ request: { volumeCapability } }) => volumeCapability);
    assert.deepEqual(
      asked.map((capability) => Object.keys((capability as { block: object }).block)),
      [[], []],
    );
    await volumes.tearDown('uid-h');
    await assert.rejects(stat(path));
  });

  test('a CSI driver with tokenRequests gets fresh service account tokens on each NodePublishVolume call', async () => {
    const key = 'csi.storage.k8s.io/serviceAccount.tokens';
    const tokenRequests = [{ audience: 'vault', expirationSeconds: 600 }, { audience: '' }];
    for (const place of ['volumeContext', 'secrets']) {
      const serviceAccountTokenInSecrets = place === 'secrets';
      client.mutate(CSIDriver, DRIVER, ({ spec }) => {
        Object.assign(spec, { tokenRequests, requiresRepublish: true, serviceAccountTokenInSecrets });
      });
      const start = driver.calls.length;
      for (generation of [1, 2]) await volumes.setUp(pod('t'), request());
      assert.deepEqual(taken(start), ['NodeStageVolume', 'NodePublishVolume', 'NodePublishVolume']);
      const last = driver.calls.at(-1)?.request as Record<string, Record<string, string>>;
      assert.deepEqual(JSON.parse(last[place]?.[key] ?? ''), {
        vault: { token: 't vault 600 2', expirationTimestamp: 'soon' },
        '': { token: 't  3600 2', expirationTimestamp: 'soon' },
      });
      assert.equal(last[serviceAccountTokenInSecrets ? 'volumeContext' : 'secrets']?.[key], undefined);
      await volumes.tearDown('uid-t');
    }
  });

  test("if a volume's driver is not registered, setup fails and the error names the driver", async () => {
    await assert.rejects(
      volumes.setUp(pod('e'), { ...request(), driver: 'other' }),
      /driver name other not found in the list of registered CSI drivers/,
    );
  });
});
