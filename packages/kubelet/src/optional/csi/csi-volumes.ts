import { createHash } from 'node:crypto';
import { mkdir, readFile, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  attachedVolumeName,
  attachmentName,
  CSIDriver,
  ignoring,
  Secret,
  VolumeAttachment,
} from '@kubelab/api';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { expecting, harmless } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { StatusCode } from '@kubelab/rpc';
import type { KubeletContext } from '../../context.ts';
import { secretTexts } from '../../core/env.ts';
import type { PodObject } from '../../core/types.ts';
import { namesIn } from '../../files.ts';
import type { TokenManager } from '../../objects/token-manager.ts';
import { missingDriver } from '../../volumes/driver-volumes.ts';
import { takeOwnership } from '../../volumes/ownership.ts';
import { VolumeError } from '../../volumes/volume-error.ts';
import type { UsageFigures } from '../../volumes/volume-usage.ts';
import {
  type CsiRequest,
  capabilityOf,
  checkLifecycleMode,
  podInfo,
  type SecretRef,
  takesGroup,
} from './csi-request.ts';
import type { CsiDriver } from './driver.ts';

export interface CsiVolumesOptions extends Pick<KubeletContext, 'nodeName' | 'client' | 'clock'> {
  /** The kubelet's root directory as CSI drivers refer to it: `/var/lib/kubelet`. */
  readonly rootDir: string;
  readonly log?: KubeletContext['log'];
  readonly tokens: Pick<TokenManager, 'status'>;
  driver(name: string): CsiDriver | undefined;
  /** Called when the result of `inUse` has changed. */
  onChange?(): void;
  /** Called if a volume cannot be attached because the node has too many. */
  onLimitReached?(pod: PodObject, driver: string, why: string): Promise<void>;
}

/** Stored next to a mount, so that the kubelet can unmount it even if it no longer knows the pod. */
interface MountRecord {
  readonly driver: string;
  readonly handle: string;
  /** Empty if the driver does not stage volumes. */
  readonly stagingPath: string;
  /**
   * The path at which the volume is mounted. The default is the `mount` folder next to this record's file.
   */
  readonly targetPath?: string;
  /** True if the driver's controller attached the volume to this node. */
  readonly isAttached?: boolean;
  readonly podVolume?: string;
}

/** The usage of a volume as its driver reports it. */
export interface DriverUsage {
  readonly available: number | bigint;
  readonly total: number | bigint;
  readonly used: number | bigint;
  /** The CSI enum value that says whether the amounts are bytes or inodes. */
  readonly unit: number;
}

export interface DriverStats {
  readonly usage: readonly DriverUsage[];
}

const PLUGIN = 'kubernetes.io~csi';
const RECORD = 'vol_data.json';
/** Drivers expect block devices in these folders. */
const DEVICES = 'plugins/kubernetes.io/csi/volumeDevices';
const TOKENS_KEY = 'csi.storage.k8s.io/serviceAccount.tokens';
const TOKEN_SECONDS = 3600;
const ATTACH_MS = 15_000;
const ATTACH_POLL_MS = 200;

/**
 * Volumes of CSI drivers. They are attached by the driver's controller, staged once for the node, and
 * published to each pod.
 * Invariants
 *   CSI-1  a record is written before a volume is published, so that every mount has a record
 *   CSI-2  a volume is unstaged only when no pod of the node uses it any more
 */
export class CsiVolumes {
  readonly #options: CsiVolumesOptions;
  /**
   * The mount points that this process has published. The value is a function that republishes the volume, or
   * undefined if the driver does not require that.
   */
  readonly #published = new Map<string, (() => Promise<void>) | undefined>();
  /**
   * The operation in progress for each driver and volume handle, so that staging and unstaging never overlap.
   */
  readonly #busy = new Map<string, Promise<unknown>>();

  constructor(options: CsiVolumesOptions) {
    this.#options = options;
  }

  /**
   * Mounts the volume and returns its path, which is a folder or a device. Called again at every sync of the
   * pod.
   */
  async setUp(pod: PodObject, request: CsiRequest): Promise<string> {
    const driver = this.#driver(request.driver);
    const folder = join(this.#podFolder(pod.metadata.uid), request.name);
    const path = this.#targetPath(pod.metadata.uid, request);
    if (this.#published.has(path)) {
      const republish = this.#published.get(path);
      if (republish !== undefined) await this.#inTurn(request, republish);
      return path;
    }
    const rules = await this.#rules(request.driver);
    checkLifecycleMode(request, rules.volumeLifecycleModes);
    const isAttached = !request.isEphemeral && rules.attachRequired !== false;
    await this.#inTurn(request, async () => {
      const publishContext = isAttached ? await this.#attachment(pod, request) : {};
      const volumeCapability = capabilityOf(request, driver);
      const stagingPath = driver.stages && !request.isEphemeral ? this.#stagingPath(request) : '';
      const shared = { volumeId: request.handle, publishContext, volumeCapability };
      const { driver: name, handle, podVolume = request.name } = request;
      const record: MountRecord = {
        driver: name,
        handle,
        stagingPath,
        isAttached,
        podVolume,
        ...(request.isBlock === true ? { targetPath: path } : {}),
      };
      await mkdir(folder, { recursive: true, mode: 0o750 });
      await mkdir(dirname(path), { recursive: true, mode: 0o750 });
      await replaceFile(join(folder, RECORD), JSON.stringify(record)); // CSI-1
      if (stagingPath !== '') {
        await mkdir(stagingPath, { recursive: true, mode: 0o750 });
        await driver.call('NodeStageVolume', {
          ...shared,
          stagingTargetPath: stagingPath,
          secrets: await this.#secrets(request.stageSecret),
          volumeContext: request.attributes,
        });
      }
      const publish = () =>
        this.#publish(pod, request, rules, { ...shared, stagingTargetPath: stagingPath, targetPath: path });
      await publish();
      this.#published.set(path, rules.requiresRepublish === true ? publish : undefined);
    });
    if (isAttached) this.#options.onChange?.();
    return path;
  }

  async #publish(
    pod: PodObject,
    request: CsiRequest,
    rules: CSIDriver['spec'],
    place: { readonly targetPath: string; readonly stagingTargetPath: string },
  ): Promise<void> {
    const tokens = await this.#tokens(pod, rules);
    const isSecret = rules.serviceAccountTokenInSecrets === true;
    await this.#driver(request.driver).call('NodePublishVolume', {
      ...place,
      readonly: request.isReadOnly,
      secrets: { ...(await this.#secrets(request.publishSecret)), ...(isSecret ? tokens : {}) },
      volumeContext: {
        ...request.attributes,
        ...(rules.podInfoOnMount === true ? podInfo(pod, request) : {}),
        ...(isSecret ? {} : tokens),
      },
    });
    // VOL-4, except that a driver that republishes may have written new files.
    if (request.wasMounted === true && rules.requiresRepublish !== true) return;
    const { fsGroup, fsGroupChangePolicy } = pod.spec.securityContext ?? {};
    if (fsGroup !== undefined && request.isBlock !== true && takesGroup(rules.fsGroupPolicy, request))
      await takeOwnership(place.targetPath, fsGroup, fsGroupChangePolicy, this.#options.log);
  }

  /**
   * Returns the service account tokens that a driver uses to authenticate as the pod, as JSON keyed by
   * audience.
   */
  async #tokens(pod: PodObject, { tokenRequests = [] }: CSIDriver['spec']): Promise<Record<string, string>> {
    const entries = await Promise.all(
      tokenRequests.map(async ({ audience, expirationSeconds = TOKEN_SECONDS }) => {
        const { token, expirationTimestamp } = await this.#options.tokens.status(pod, {
          audience,
          expirationSeconds,
        });
        return [audience || '', { token, expirationTimestamp }] as const;
      }),
    );
    return entries.length === 0 ? {} : { [TOKENS_KEY]: JSON.stringify(Object.fromEntries(entries)) };
  }

  /**
   * Asks the driver to expand a mounted volume. Returns undefined if the driver only expands volumes in its
   * controller.
   */
  async expand(pod: PodObject, request: CsiRequest, bytes: number): Promise<number | undefined> {
    const driver = this.#driver(request.driver);
    if (!driver.expands) return undefined;
    return this.#inTurn(request, async () => {
      const { capacityBytes } = await driver.call<{ readonly capacityBytes: number | bigint }>(
        'NodeExpandVolume',
        {
          volumeId: request.handle,
          volumePath: this.#targetPath(pod.metadata.uid, request),
          capacityRange: { requiredBytes: bytes },
          stagingTargetPath: driver.stages ? this.#stagingPath(request) : '',
          volumeCapability: capabilityOf(request, driver),
          secrets: await this.#secrets(request.expandSecret),
        },
      );
      return Number(capacityBytes) || bytes;
    });
  }

  /** Returns the usage of a pod's volume, or undefined if the driver does not report usage. */
  async stats(uid: string, podVolume: string): Promise<DriverStats | undefined> {
    for (const [place, record] of await this.#records(uid)) {
      if (record.podVolume !== podVolume) continue;
      const driver = this.#options.driver(record.driver);
      if (driver?.hasStats !== true) return undefined;
      return driver.call<DriverStats>('NodeGetVolumeStats', {
        volumeId: record.handle,
        volumePath: record.targetPath ?? join(place, 'mount'),
        stagingTargetPath: record.stagingPath,
      });
    }
    return undefined;
  }

  /** Returns the attached volumes that this node's pods use, named as in the Node's status. */
  async inUse(): Promise<string[]> {
    const records = await Promise.all((await this.podUids()).map((uid) => this.#records(uid)));
    const names = records
      .flat()
      .filter(([, { isAttached }]) => isAttached === true)
      .map(([, { driver, handle }]) => attachedVolumeName(driver, handle));
    return [...new Set(names)].toSorted();
  }

  /**
   * Unpublishes all volumes of the pod. Throws if a driver does not respond, which blocks the pod's deletion.
   */
  async tearDown(uid: string): Promise<void> {
    const folder = this.#podFolder(uid);
    for (const name of await namesIn(folder)) {
      const place = join(folder, name);
      const record = await readRecord(place);
      if (record !== undefined) await this.#inTurn(record, () => this.#release(place, record));
      await removeTree(place);
    }
    // Remove the folders only if they are empty. If a volume is still mounted inside, its data must not be
    // deleted.
    for (const path of [folder, join(folder, '..'), join(folder, '../..')])
      await rmdir(path).catch(expecting('ENOENT', 'ENOTEMPTY'));
  }

  /** Returns the UIDs of the pods that use CSI volumes. */
  async podUids(): Promise<string[]> {
    return namesIn(join(this.#options.rootDir, 'pods'));
  }

  async #release(place: string, record: MountRecord): Promise<void> {
    const { handle: volumeId, stagingPath } = record;
    const driver = this.#driver(record.driver);
    const targetPath = record.targetPath ?? join(place, 'mount');
    await driver.call('NodeUnpublishVolume', { volumeId, targetPath });
    this.#published.delete(targetPath);
    if (stagingPath !== '' && !(await this.#isUsedElsewhere(place, record)))
      await driver.call('NodeUnstageVolume', { volumeId, stagingTargetPath: stagingPath }); // CSI-2
    // The record is deleted last, so that a failed step is retried.
    await rm(join(place, RECORD), { force: true });
    if (record.isAttached === true) this.#options.onChange?.();
  }

  async #isUsedElsewhere(place: string, { driver, handle }: MountRecord): Promise<boolean> {
    for (const uid of await this.podUids())
      for (const [otherPlace, other] of await this.#records(uid))
        if (otherPlace !== place && other.driver === driver && other.handle === handle) return true;
    return false;
  }

  /** Reads the mount records of a pod's volumes, and returns each with its folder. */
  async #records(uid: string): Promise<(readonly [string, MountRecord])[]> {
    const folder = this.#podFolder(uid);
    const found: (readonly [string, MountRecord])[] = [];
    for (const name of await namesIn(folder)) {
      const record = await readRecord(join(folder, name));
      if (record !== undefined) found.push([join(folder, name), record]);
    }
    return found;
  }

  #inTurn<T>(
    { driver, handle }: { readonly driver: string; readonly handle: string },
    work: () => Promise<T>,
  ) {
    const key = `${driver}^${handle}`;
    const turn = (this.#busy.get(key) ?? Promise.resolve())
      .catch(harmless('the previous caller got the error'))
      .then(work);
    this.#busy.set(key, turn);
    return turn.finally(() => {
      if (this.#busy.get(key) === turn) this.#busy.delete(key);
    });
  }

  #driver(name: string): CsiDriver {
    return this.#options.driver(name) ?? missingDriver(name);
  }

  async #rules(name: string): Promise<CSIDriver['spec']> {
    return (await this.#options.client.get(CSIDriver, { name }).catch(ignoring('NotFound')))?.spec ?? {};
  }

  /**
   * Waits until the driver's controller has attached the volume to this node. Returns the attachment's
   * metadata.
   */
  async #attachment(
    pod: PodObject,
    { driver, handle, name: volume }: CsiRequest,
  ): Promise<Readonly<Record<string, string>>> {
    const { client, clock, nodeName } = this.#options;
    const name = attachmentName(driver, handle, nodeName);
    const endMs = clock.monotonic() + ATTACH_MS;
    let problem = 'its driver has not attached it yet';
    while (clock.monotonic() < endMs) {
      const status = (await client.get(VolumeAttachment, { name }).catch(ignoring('NotFound')))?.status;
      if (status?.attached === true) return status.attachmentMetadata ?? {};
      problem = status?.attachError?.message ?? problem;
      if (status?.attachError?.errorCode === StatusCode.RESOURCE_EXHAUSTED) {
        await this.#options.onLimitReached?.(pod, driver, problem);
        break;
      }
      await clock.sleep(ATTACH_POLL_MS);
    }
    throw new VolumeError(`volume ${volume} is not attached to this node: ${problem}`);
  }

  async #secrets(ref: SecretRef | undefined): Promise<Record<string, string>> {
    if (ref === undefined) return {};
    return secretTexts((await this.#options.client.get(Secret, ref)).data);
  }

  #podFolder(uid: string): string {
    return join(this.#options.rootDir, 'pods', uid, 'volumes', PLUGIN);
  }

  #targetPath(uid: string, { name, isBlock }: CsiRequest): string {
    return isBlock === true
      ? join(this.#options.rootDir, DEVICES, 'publish', name, uid)
      : join(this.#podFolder(uid), name, 'mount');
  }

  #stagingPath({ driver, handle, name, isBlock }: CsiRequest): string {
    if (isBlock === true) return join(this.#options.rootDir, DEVICES, 'staging', name);
    const hash = createHash('sha256').update(handle).digest('hex');
    return join(this.#options.rootDir, 'plugins/kubernetes.io/csi', driver, hash, 'globalmount');
  }
}

async function readRecord(place: string): Promise<MountRecord | undefined> {
  const text = await readFile(join(place, RECORD), 'utf8').catch(expecting('ENOENT', 'ENOTDIR'));
  return text === undefined ? undefined : (JSON.parse(text) as MountRecord);
}

const BYTES = 1;
const INODES = 2;

export function usageOf({ usage }: DriverStats): UsageFigures {
  const ofUnit = (unit: number) => usage.find((one) => one.unit === unit);
  const number = (value: number | bigint | undefined) => (value === undefined ? undefined : Number(value));
  const bytes = ofUnit(BYTES);
  const inodes = ofUnit(INODES);
  return {
    availableBytes: number(bytes?.available),
    capacityBytes: number(bytes?.total),
    usedBytes: number(bytes?.used),
    inodesFree: number(inodes?.available),
    inodes: number(inodes?.total),
    inodesUsed: number(inodes?.used),
  };
}
