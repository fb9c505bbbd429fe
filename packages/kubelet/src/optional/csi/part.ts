/**
 * The kubelet's support for CSI volumes. `driver.ts` talks to a CSI driver, `csi-volumes.ts` stages and
 * publishes pod volumes, and `csi-node.ts` lists this node's drivers in its CSINode.
 *
 * The rest of the CSI support is in the `optional/csi/` folders of `apiserver`, `scheduler` and
 * `controller-manager`. The API kinds are in `api/src/kinds/storage/`.
 */
import { CSIDriver, ignoring } from '@kubelab/api';
import type { NodeObject, PodObject, VolumeSpec } from '../../core/types.ts';
import { repeat } from '../../loops.ts';
import { PluginSet } from '../../plugins/plugin-set.ts';
import type { BoundClaim } from '../../volumes/claims.ts';
import { growVolume } from '../../volumes/grow-volume.ts';
import type { OptionalPart, PartContext } from '../part.ts';
import { ensureCsiNode, writeCsiNode } from './csi-node.ts';
import { ephemeralRequest, requestOf } from './csi-request.ts';
import { CsiVolumes, usageOf } from './csi-volumes.ts';
import { type CsiDriver, connectDriver, refreshLimit } from './driver.ts';

/** The shortest `nodeAllocatableUpdatePeriodSeconds` that the API accepts. */
const LIMIT_CHECK_MS = 10_000;

export function createPart(context: PartContext): OptionalPart {
  const { client, clock, event, log, nodeName, reporter, workers } = context;
  const drivers = new PluginSet<CsiDriver>({
    async connect(name, socket) {
      const driver = await connectDriver(name, socket);
      const closed = new AbortController();
      void followLimit(name, closed.signal);
      return {
        ...driver,
        close() {
          closed.abort(new Error('the driver is gone'));
          driver.close();
        },
      };
    },
    onChange: (all) => writeCsiNode(client, nodeName, all),
  });
  const csi = new CsiVolumes({
    ...context,
    rootDir: context.folder,
    driver: (name) => drivers.get(name),
    onChange: () => reporter.report(),
    // The scheduler had an outdated limit. The pod fails, so that its replacement can go to another node.
    async onLimitReached(pod, name, why) {
      if ((await limitPeriodMs(name)) === undefined) return;
      await updateLimit(name);
      const message = `Pod was rejected: Node has reached its volume attachment limit, rejecting pod. ${why}`;
      event(pod, 'Warning', 'VolumeAttachmentLimitExceeded', why);
      workers.evict(pod, { reason: 'VolumeAttachmentLimitExceeded', message }, 0);
    },
  });
  reporter.include(async () => ({ volumesInUse: await csi.inUse() }));
  /** The uid of the Node whose CSINode has been created. */
  let ownerOfCsiNode: string | undefined;

  /** Returns how often the driver's volume limit is updated, or undefined if it never changes. */
  async function limitPeriodMs(name: string): Promise<number | undefined> {
    const driver = await client.get(CSIDriver, { name }).catch(ignoring('NotFound'));
    const seconds = driver?.spec.nodeAllocatableUpdatePeriodSeconds;
    return seconds === undefined ? undefined : seconds * 1000;
  }

  async function updateLimit(name: string): Promise<void> {
    const driver = drivers.get(name);
    if (driver === undefined) return;
    await refreshLimit(driver);
    await writeCsiNode(client, nodeName, drivers.list());
  }

  function followLimit(name: string, signal: AbortSignal): Promise<void> {
    let updatedMs = clock.monotonic();
    const check = async () => {
      const periodMs = await limitPeriodMs(name);
      if (periodMs === undefined || clock.monotonic() - updatedMs < periodMs) return;
      updatedMs = clock.monotonic();
      await updateLimit(name);
    };
    const warn = (err: unknown) => log.warn('failed to update the volume limit', { driver: name, err });
    return repeat({ clock, intervalMs: LIMIT_CHECK_MS, signal }, check, warn);
  }

  async function onNode({ metadata }: NodeObject): Promise<void> {
    if (metadata.uid === ownerOfCsiNode) return;
    ownerOfCsiNode = metadata.uid;
    try {
      await ensureCsiNode(client, metadata, drivers.list());
    } catch (err) {
      // Forget the Node's UID, so that `ensureCsiNode` is retried on the next Node update. A heartbeat also
      // counts as an update.
      ownerOfCsiNode = undefined;
      log.warn('failed to update the CSINode', { err });
    }
  }

  async function setUp(
    pod: PodObject,
    volume: VolumeSpec,
    bound?: BoundClaim,
    wasMounted = false,
  ): Promise<string | undefined> {
    const isReadOnly = volume.persistentVolumeClaim?.readOnly === true;
    const request = bound === undefined ? ephemeralRequest(pod, volume) : requestOf(bound.volume, isReadOnly);
    if (request === undefined) return undefined;
    if (bound === undefined) return csi.setUp(pod, request);
    const path = await csi.setUp(pod, { ...request, podVolume: volume.name, wasMounted });
    const expand = async (bytes: number) => (await csi.expand(pod, request, bytes)) !== undefined;
    if (!request.isReadOnly) await growVolume({ client, event }, pod, bound, expand);
    return path;
  }

  return {
    onNode,
    drivers: ['CSIPlugin', drivers],
    volumes: {
      setUp,
      usage: (podUid, volume) => csi.stats(podUid, volume).then((stats) => stats && usageOf(stats)),
      podUids: () => csi.podUids(),
      tearDown: (podUid) => csi.tearDown(podUid),
    },
  };
}
