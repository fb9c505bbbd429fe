/**
 * The kubelet's support for CSI volumes. `driver.ts` talks to a CSI driver, `csi-volumes.ts` stages and
 * publishes pod volumes, and `csi-node.ts` lists this node's drivers in its CSINode.
 *
 * The rest of the CSI support is in the `optional/csi/` folders of `apiserver`, `scheduler` and
 * `controller-manager`. The API kinds are in `api/src/kinds/storage/`.
 */
import type { NodeObject, PodObject, VolumeSpec } from '../../core/types.ts';
import { PluginSet } from '../../plugins/plugin-set.ts';
import type { BoundClaim } from '../../volumes/claims.ts';
import { growVolume } from '../../volumes/grow-volume.ts';
import type { OptionalPart, PartContext } from '../part.ts';
import { ensureCsiNode, writeCsiNode } from './csi-node.ts';
import { ephemeralRequest, requestOf } from './csi-request.ts';
import { CsiVolumes, usageOf } from './csi-volumes.ts';
import { connectDriver, type CsiDriver } from './driver.ts';

export function createPart(context: PartContext): OptionalPart {
  const { client, event, log, nodeName, reporter } = context;
  const drivers = new PluginSet<CsiDriver>({
    connect: connectDriver,
    onChange: (all) => writeCsiNode(client, nodeName, all),
  });
  const csi = new CsiVolumes({
    ...context,
    rootDir: context.folder,
    driver: (name) => drivers.get(name),
    onChange: () => reporter.report(),
  });
  reporter.include(async () => ({ volumesInUse: await csi.inUse() }));
  /** The uid of the Node whose CSINode has been created. */
  let ownerOfCsiNode: string | undefined;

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
