import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeletContext } from '../context.ts';
import type { PodObject, VolumeSpec } from '../core/types.ts';
import type { ImageManager } from '../images/image-manager.ts';
import { fieldContext } from '../machine/node-facts.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { TokenManager } from '../objects/token-manager.ts';
import { BlockDevices } from './block-devices.ts';
import type { DriverVolumes } from './driver-volumes.ts';
import type { HostData } from './host-data.ts';
import { hostPathGuard } from './host-path.ts';
import { KIND_VOLUMES_DIR, LabVolumes } from './lab-volumes.ts';
import { cniPathWarner, userPathWarner } from './path-warnings.ts';
import type { CertificateSources } from './payloads.ts';
import { VolumeManager } from './volume-manager.ts';

interface VolumeDeps extends KubeletContext {
  readonly objects: ObjectStore;
  readonly tokens: TokenManager;
  readonly images: ImageManager;
  readonly hostData: HostData | undefined;
  /** The kubelet's optional parts, which may provide CSI volumes and certificates. */
  readonly parts: readonly { readonly volumes?: DriverVolumes; readonly certificates?: CertificateSources }[];
}

/** Creates a volume manager with all the volume sources that this node supports. */
export function nodeVolumes(deps: VolumeDeps): VolumeManager {
  const { client, facts, flags, images, log, objects, parts, runtime, tokens } = deps;
  const { hasOwnMounts } = facts;
  const rootDir = flags['root-dir'];
  if (hasOwnMounts)
    LabVolumes.forgetDevices().catch((err: unknown) => log.warn('failed to detach loop devices', { err }));
  const fields = (pod: PodObject) =>
    fieldContext(
      facts,
      pod,
      (pod.status?.podIPs ?? []).map(({ ip }) => ip),
    );
  const ensureImage = (pod: PodObject, { name, image: { reference: image, pullPolicy } = {} }: VolumeSpec) =>
    images.ensure(pod, { name, image, imagePullPolicy: pullPolicy });
  const skipsFiles = runtime.isHollow && !flags['hollow-pod-files'];
  const emptyFolder = async (uid: string, volume: string) => {
    const folder = join(rootDir, 'pods', uid, 'volumes', 'kubernetes.io~host-path', volume);
    if (!skipsFiles) await mkdir(folder, { recursive: true });
    return folder;
  };
  return new VolumeManager({
    skipsFiles,
    replaceHostPath: runtime.isHollow ? emptyFolder : undefined,
    rootDir,
    client,
    log,
    clock: deps.clock,
    metrics: deps.metrics,
    event: deps.event,
    forgetObjects: () => objects.clear(),
    node: () => deps.nodes.get(deps.nodeName),
    hasOwnMounts,
    guard: hostPathGuard(facts.ownPaths, flags['private-runtime']),
    hostData: deps.hostData,
    warnIfIgnored: runtime.scheme === 'docker' ? cniPathWarner(deps.event) : undefined,
    warnIfEmpty: userPathWarner(deps.event),
    provideLogs: (pod) => deps.logFiles.provideFor(pod),
    sources: {
      objects,
      tokens,
      fields,
      certificates: () => parts.find((part) => part.certificates)?.certificates,
    },
    labVolumes: new LabVolumes({
      nodeDir: join(rootDir, 'volumes'),
      hostDir: hasOwnMounts ? KIND_VOLUMES_DIR : undefined,
      sharedDir: flags['shared-volumes-dir'],
    }),
    // Look up the CSI support lazily, because the kubelet's optional features have not finished loading yet.
    csi: () => parts.find(({ volumes }) => volumes !== undefined)?.volumes,
    devices: hasOwnMounts ? new BlockDevices(rootDir) : undefined,
    async openImage(pod, volume) {
      const info = await ensureImage(pod, volume);
      return runtime.exportImage(info.reference ?? info.id);
    },
    imageToMount: async (pod, volume) =>
      runtime.mountsImages === true
        ? ((await ensureImage(pod, volume)).reference ?? volume.image?.reference)
        : undefined,
  });
}
