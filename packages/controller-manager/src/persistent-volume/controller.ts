/**
 * Persistent volume binder — binds claims to volumes, provisions volumes for the lab's own storage classes,
 * and reclaims volumes whose claim is gone.
 * Reads: persistentvolumeclaims, persistentvolumes, storageclasses, nodes, pods (cache).
 * Writes: persistentvolumeclaims, persistentvolumes (and their status), nodes (folders to remove), pods
 * (recyclers).
 * Invariants
 *   PV-1  a volume is bound to one claim: its claimRef is written first, on condition that the volume has not
 *         changed
 *   PV-2  no volume is reclaimed before the API server itself has confirmed that the claim is gone
 */
import {
  allowsTopology,
  BIND_COMPLETED,
  BOUND_BY_CONTROLLER,
  claimNamesOf,
  claimRefOf,
  ignoring,
  isPodTerminal,
  isStatus,
  isTerminating,
  Node,
  objectKey,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  SELECTED_NODE,
  StorageClass,
  semanticEqual,
} from '@kubelab/api';
import { REMOVE_FOLDERS } from '@kubelab/api/node-data';
import { ADDON_YIELDED } from '@kubelab/api/addons';
import { type ControllerDeps, type ControllerSpec, done, type Result } from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import { indexByClaim } from '../shared/claim-index.ts';
import type { Cached } from '../shared/objects.ts';
import { onLatest } from '../shared/watching.ts';
import { deleteSeen, ifFree, ifThere, patchSeen } from '../shared/writes.ts';
import {
  type CachedClaim,
  type CachedClass,
  type CachedVolume,
  isBindCompleted,
  type Notice,
  planClaim,
  planVolume,
  whyUndeletable,
} from './plan.ts';
import {
  driverFor,
  folderOf,
  HOSTNAME,
  isOurs,
  provisionerIn,
  unsupportedField,
  unsupportedMode,
  volumeFor,
  waitingFor,
  withEntry,
} from './provisioner.ts';
import { recyclerName, recyclerPod } from './recycler.ts';
import { staleWriterWarnings } from './stale-writers.ts';

const WORKERS = 4;
/**
 * The delay before a new pod's claims are reconciled. Most pods are scheduled within this time, so their
 * claims need no event that says they are waiting.
 */
const UNSCHEDULED_MS = 5000;
/** Events expire after an hour, so a pending claim repeats the event that says what it is waiting for. */
const STILL_PENDING: Result = { requeueAfterMs: 30 * 60_000 };
const BY_VOLUME = 'volume-name';
const BY_CLAIM = 'claim-uid';
const BY_RECYCLER = 'recycler';
const CLAIM = 'claim:';
const VOLUME = 'volume:';
const WRITERS = 'writers:';
const PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
const BETA_PROVISIONER = 'volume.beta.kubernetes.io/storage-provisioner';

/**
 * Creates the PersistentVolume binder. With `--bind-volumes=false` it acts as an external provisioner
 * alongside another binder. It then only handles claims that the other binder has annotated and volumes that
 * the other binder has released.
 */
export function persistentVolumeBinder(
  deps: ControllerDeps,
  { 'bind-volumes': binds = true, 'built-in-provisioner': provisions = true } = {},
): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const claims = informers.of(PersistentVolumeClaim);
  const volumes = informers.of(PersistentVolume);
  const storageClasses = informers.of(StorageClass);
  const nodes = informers.of(Node);
  const pods = informers.of(Pod);
  const podsOf = indexByClaim(pods);
  const writers = staleWriterWarnings(deps, podsOf);
  claims.addIndex(BY_VOLUME, ({ spec }) => (spec?.volumeName ? [spec.volumeName] : []));
  volumes.addIndex(BY_CLAIM, ({ spec }) => (spec?.claimRef?.uid ? [spec.claimRef.uid] : []));
  volumes.addIndex(BY_RECYCLER, (volume) => [recyclerName(volume)]);
  const view = {
    volume: (name: string) => volumes.get(name),
    volumes: () => volumes.list(),
    storageClass: (name: string) => storageClasses.get(name),
    storageClasses: () => storageClasses.list(),
    unscheduledUsers: (claim: CachedClaim) =>
      podsOf(claim)
        .filter((pod) => !pod.spec.nodeName && !isPodTerminal(pod))
        .map(({ metadata }) => metadata.name),
  };

  return {
    name: 'persistentvolume-binder',
    workers: WORKERS,
    watch(enqueue) {
      writers.watch((key) => enqueue(WRITERS + key));
      const wakeOpenClaims = () => {
        for (const claim of claims.list()) if (!isBindCompleted(claim)) enqueue(CLAIM + objectKey(claim));
      };
      const wakeVolume = (volume: CachedVolume) => {
        const { name, namespace } = volume.spec?.claimRef ?? {};
        enqueue(VOLUME + volume.metadata.name);
        if (name === undefined) wakeOpenClaims();
        else enqueue(`${CLAIM}${namespace}/${name}`);
        // A claim may name this volume although the claimRef was removed or changed.
        for (const claim of claims.byIndex(BY_VOLUME, volume.metadata.name))
          enqueue(CLAIM + objectKey(claim));
      };
      const wakeClaim = (claim: CachedClaim) => {
        enqueue(CLAIM + objectKey(claim));
        if (claim.spec?.volumeName !== undefined) enqueue(VOLUME + claim.spec.volumeName);
      };
      onLatest(volumes, wakeVolume);
      claims.addHandler({
        onAdd: wakeClaim,
        onUpdate: (_old, claim) => wakeClaim(claim),
        onDelete: (claim) => {
          wakeClaim(claim);
          for (const volume of volumes.byIndex(BY_CLAIM, claim.metadata.uid))
            enqueue(VOLUME + volume.metadata.name);
        },
      });
      storageClasses.addHandler({ onAdd: wakeOpenClaims, onUpdate: wakeOpenClaims });
      nodes.addHandler({
        onAdd: wakeOpenClaims,
        onUpdate: (old, { metadata, spec }) => {
          const isSame =
            old.spec.unschedulable === spec.unschedulable &&
            semanticEqual(old.metadata.labels, metadata.labels);
          if (!isSame) wakeOpenClaims();
        },
      });
      const wakeRecycled = (pod: Cached<Pod>) => {
        const [volume] = volumes.byIndex(BY_RECYCLER, pod.metadata.name);
        if (volume !== undefined) enqueue(VOLUME + volume.metadata.name);
      };
      pods.addHandler({
        onAdd: (pod) => {
          if (pod.spec.nodeName) return;
          for (const name of claimNamesOf(pod))
            enqueue(`${CLAIM}${pod.metadata.namespace}/${name}`, UNSCHEDULED_MS);
        },
        onUpdate: (_old, pod) => isPodTerminal(pod) && wakeRecycled(pod),
        onDelete: (pod) => provisionerIn(pod) !== undefined && wakeOpenClaims(),
      });
    },
    async reconcile(key) {
      if (key.startsWith(WRITERS)) return writers.reconcile(key.slice(WRITERS.length));
      if (key.startsWith(CLAIM)) {
        const claim = claims.get(key.slice(CLAIM.length));
        return claim === undefined ? done : await reconcileClaim(claim);
      }
      const volume = volumes.get(key.slice(VOLUME.length));
      return volume === undefined ? done : await reconcileVolume(volume);
    },
  };

  async function reconcileClaim(claim: CachedClaim): Promise<Result> {
    const plan = planClaim(claim, view);
    if (!binds && (plan.do !== 'provision' || !isOursToProvision(claim, plan.storageClass))) return done;
    switch (plan.do) {
      case 'bind':
        await bind(claim, plan.volume);
        return done;
      case 'provision':
        await provision(claim, plan.storageClass);
        return STILL_PENDING;
      case 'setClass': {
        const spec = { ...claim.spec, storageClassName: plan.storageClassName };
        await client.update(PersistentVolumeClaim, { ...claim, spec });
        return done;
      }
      case 'lose': {
        if (claim.status?.phase === 'Lost') return done;
        // Drop the status fields that describe the volume, because the claim has lost its volume.
        const {
          accessModes: _,
          capacity: __,
          currentVolumeAttributesClassName: ___,
          ...rest
        } = claim.status ?? {};
        await client.updateStatus(PersistentVolumeClaim, { ...claim, status: { ...rest, phase: 'Lost' } });
        tell(claim, plan.notice);
        return done;
      }
      case 'wait':
        if (plan.notice !== undefined) tell(claim, plan.notice);
        return STILL_PENDING;
    }
  }

  /**
   * Binds the claim by updating the volume first and then the claim. An object that is already up to date is
   * not written. If this is interrupted, the next reconcile completes the binding.
   */
  async function bind(claim: CachedClaim, seen: CachedVolume): Promise<void> {
    if (claim.metadata.deletionTimestamp !== undefined && !isBindCompleted(claim)) return;
    const volume = await reserve(seen, claim);
    const wasNamed = claim.spec?.volumeName === volume.metadata.name;
    let bound: CachedClaim = claim;
    if (!wasNamed || !isBindCompleted(claim)) {
      const own = wasNamed ? {} : { [BOUND_BY_CONTROLLER]: 'yes' };
      bound = await client.update(PersistentVolumeClaim, {
        ...claim,
        metadata: {
          ...claim.metadata,
          annotations: { ...claim.metadata.annotations, ...own, [BIND_COMPLETED]: 'yes' },
        },
        spec: { ...claim.spec, volumeName: volume.metadata.name },
      });
    }
    const { accessModes, csi } = volume.spec ?? {};
    // After binding, the driver's resizer reports the claim's capacity and attributes class. The lab's own
    // volumes are folders without a resizer, so their claims follow the volume.
    const follows = bound.status?.phase !== 'Bound' || isOurs(csi?.driver);
    const capacity = follows ? volume.spec?.capacity : bound.status?.capacity;
    const attributes = follows ? volume.spec?.volumeAttributesClassName : undefined;
    const status = {
      ...bound.status,
      phase: 'Bound',
      accessModes,
      capacity,
      ...(attributes === undefined ? {} : { currentVolumeAttributesClassName: attributes }),
    };
    if (semanticEqual(bound.status, status)) return;
    await client.updateStatus(PersistentVolumeClaim, { ...bound, status });
  }

  /** PV-1 */
  async function reserve(volume: CachedVolume, claim: CachedClaim): Promise<CachedVolume> {
    let reserved = volume;
    if (volume.spec?.claimRef?.uid !== claim.metadata.uid) {
      const own = volume.spec?.claimRef === undefined ? { [BOUND_BY_CONTROLLER]: 'yes' } : {};
      reserved = await client.update(PersistentVolume, {
        ...volume,
        metadata: { ...volume.metadata, annotations: { ...volume.metadata.annotations, ...own } },
        spec: { ...volume.spec, claimRef: claimRefOf(claim) },
      });
    }
    return await setPhase(reserved, 'Bound');
  }

  async function setPhase(volume: CachedVolume, phase: string, message?: string): Promise<CachedVolume> {
    if (volume.status?.phase === phase) return volume;
    const { message: _, ...rest } = volume.status ?? {};
    const told = message === undefined ? {} : { message };
    const status = { ...rest, ...told, phase, lastPhaseTransitionTime: rfc3339(clock.now()) };
    return await client.updateStatus(PersistentVolume, { ...volume, status });
  }

  async function markFailed(volume: CachedVolume, reason: string, message: string): Promise<void> {
    if (volume.status?.phase === 'Failed') return;
    events.event(await setPhase(volume, 'Failed', message), 'Warning', reason, message);
  }

  async function provision(claim: CachedClaim, storageClass: CachedClass): Promise<void> {
    const { provisioner } = storageClass;
    if (claim.metadata.deletionTimestamp !== undefined) return;
    if (claim.metadata.annotations?.[PROVISIONER] !== provisioner) {
      // External provisioners find their claims by these annotations.
      const annotations = {
        ...claim.metadata.annotations,
        [PROVISIONER]: provisioner,
        [BETA_PROVISIONER]: provisioner,
      };
      await client.update(PersistentVolumeClaim, { ...claim, metadata: { ...claim.metadata, annotations } });
      return;
    }
    const driver = driverFor(provisioner);
    if (driver === undefined)
      return events.event(claim, 'Normal', 'ExternalProvisioning', waitingFor(provisioner));

    const reason = reasonToYield(provisioner);
    if (reason !== undefined) {
      const message = `The built-in provisioner leaves this claim to other provisioners, because ${reason}`;
      return events.event(claim, 'Normal', ADDON_YIELDED, message);
    }

    const fail = (message: string) => events.event(claim, 'Warning', 'ProvisioningFailed', message);
    const problem = unsupportedField(claim) ?? unsupportedMode(claim, storageClass);
    if (problem !== undefined) return fail(problem);
    const { [SELECTED_NODE]: nodeName, ...annotations } = claim.metadata.annotations;
    const node = nodeName === undefined ? anyNode(storageClass) : nodes.get(nodeName);
    const volume = volumeFor(claim, { ...storageClass, provisioner: driver }, node);
    if (volume === undefined) {
      if (nodeName === undefined)
        return fail(`no schedulable node matches StorageClass "${storageClass.metadata.name}"`);
      // Removing the selected node makes the scheduler choose another one.
      await client.update(PersistentVolumeClaim, { ...claim, metadata: { ...claim.metadata, annotations } });
      return fail(`node "${nodeName}" not found`);
    }
    const made = await ifFree(() => client.create(PersistentVolume, volume)).catch((error: unknown) => {
      fail(`Error creating provisioned PV object for claim ${objectKey(claim)}: ${errorMessage(error)}`);
      throw error;
    });
    const message = `Successfully provisioned volume ${volume.metadata.name}`;
    if (made !== undefined) events.event(claim, 'Normal', 'ProvisioningSucceeded', message);
  }

  function isOursToProvision(claim: CachedClaim, { provisioner }: CachedClass): boolean {
    const isAsked = claim.metadata.annotations?.[PROVISIONER] === provisioner;
    return isAsked && driverFor(provisioner) !== undefined;
  }

  function reasonToYield(provisioner: string): string | undefined {
    if (!provisions) return 'it is turned off';
    const pod = isOurs(provisioner)
      ? undefined
      : pods.list().find((each) => provisionerIn(each) === provisioner);
    return pod && `pod ${objectKey(pod)} runs ${provisioner}`;
  }

  /** Picks an arbitrary node, for a storage class with the Immediate binding mode. */
  function anyNode(storageClass: CachedClass): Cached<Node> | undefined {
    return nodes
      .list()
      .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
      .find(
        ({ metadata, spec }) => spec.unschedulable !== true && allowsTopology(storageClass, metadata.labels),
      );
  }

  async function reconcileVolume(volume: CachedVolume): Promise<Result> {
    if (!binds && (volume.status?.phase !== 'Released' || folderOf(volume) === undefined)) return done;
    const plan = planVolume(volume, await claimOf(volume));
    if (!binds && plan.do !== 'delete') return done;
    switch (plan.do) {
      case 'nothing':
        if (plan.phase !== undefined) await setPhase(volume, plan.phase);
        return done;
      case 'reportMismatch': {
        const warn = (about: CachedVolume | CachedClaim, what: string) =>
          events.event(
            about,
            'Warning',
            'VolumeMismatch',
            `Cannot bind ${what} due to incompatible volumeMode.`,
          );
        warn(volume, `PersistentVolume to requested PersistentVolumeClaim "${plan.claim.metadata.name}"`);
        warn(plan.claim, `PersistentVolume "${volume.metadata.name}" to requested PersistentVolumeClaim`);
        return done;
      }
      case 'unbind':
        await release(volume);
        return done;
      case 'delete':
        // A volume that was deleted before its claim disappears as soon as it is no longer Bound.
        if (isTerminating(volume) && volume.status?.phase === 'Bound') await removeFolder(volume);
        await remove(await markReleased(volume));
        return done;
      case 'recycle':
        await recycle(await markReleased(volume));
        return done;
    }
  }

  /**
   * A volume stays Failed while its reclamation is retried. Otherwise, each attempt would change its phase
   * and cause the next one.
   */
  async function markReleased(volume: CachedVolume): Promise<CachedVolume> {
    return volume.status?.phase === 'Failed' ? volume : await setPhase(volume, 'Released');
  }

  /** PV-2 */
  async function claimOf(volume: CachedVolume): Promise<CachedClaim | undefined> {
    const { name, namespace = '', uid } = volume.spec?.claimRef ?? {};
    if (name === undefined || (uid ?? '') === '') return undefined;
    const seen = claims.get(`${namespace}/${name}`);
    if (seen?.metadata.uid === uid) return seen;
    const live = await ifThere(() => client.get(PersistentVolumeClaim, { namespace, name }));
    return live?.metadata.uid === uid ? live : undefined;
  }

  /** Makes the volume available again. If a user reserved it, the claimRef keeps the claim's name. */
  async function release(volume: CachedVolume): Promise<void> {
    const keepsReservation = volume.metadata.annotations?.[BOUND_BY_CONTROLLER] === undefined;
    const { claimRef, ...spec } = volume.spec ?? {};
    const { uid: _, resourceVersion: __, ...reservation } = claimRef ?? {};
    const annotations = Object.fromEntries(
      Object.entries(volume.metadata.annotations ?? {}).filter(([name]) => name !== BOUND_BY_CONTROLLER),
    );
    const freed = await client.update(PersistentVolume, {
      ...volume,
      metadata: { ...volume.metadata, annotations },
      spec: keepsReservation ? { ...spec, claimRef: reservation } : spec,
    });
    await setPhase(freed, 'Available');
  }

  /** Deletes a volume of the built-in provisioner. Other provisioners delete their own volumes. */
  async function remove(volume: CachedVolume): Promise<void> {
    if (volume.metadata.deletionTimestamp !== undefined) return;
    const why = whyUndeletable(volume);
    if (why !== undefined) return await markFailed(volume, 'VolumeFailedDelete', why);
    if (folderOf(volume) === undefined) return;
    await removeFolder(volume);
    await deleteSeen(client, PersistentVolume, volume).catch((error: unknown) => {
      if (!isStatus(error, 'Conflict'))
        events.event(volume, 'Warning', 'VolumeFailedDelete', errorMessage(error));
      throw error;
    });
  }

  /** Asks a kubelet to remove the folder, if the volume is from the built-in provisioner. */
  async function removeFolder(volume: CachedVolume): Promise<void> {
    const folder = folderOf(volume);
    if (folder === undefined) return;
    const node = nodes
      .list()
      .find((one) => folder.hostname === undefined || one.metadata.labels?.[HOSTNAME] === folder.hostname);
    // If the node has been deleted, its folder is gone too and needs no cleanup.
    if (node === undefined) return;
    const { annotations } = node.metadata;
    const entries = withEntry(annotations?.[REMOVE_FOLDERS], folder.entry);
    if (entries !== annotations?.[REMOVE_FOLDERS])
      await patchSeen(client, Node, node, { metadata: { annotations: { [REMOVE_FOLDERS]: entries } } });
  }

  /**
   * Recycles a volume: runs a pod on the volume's node to delete its contents, after which the volume is
   * available again.
   */
  async function recycle(volume: CachedVolume): Promise<void> {
    const pod = recyclerPod(volume);
    if (pod === undefined)
      return await markFailed(volume, 'VolumeFailedRecycle', 'No recycler plugin found for the volume!');
    const ref = { namespace: 'default', name: pod.metadata.name ?? '' };
    const seen = pods.get(`${ref.namespace}/${ref.name}`);
    if (seen === undefined) {
      await ifFree(() => client.create(Pod, pod)).catch((error: unknown) => {
        events.event(volume, 'Warning', 'VolumeFailedRecycle', `Recycle failed: ${errorMessage(error)}`);
        throw error;
      });
      return;
    }
    if (!isPodTerminal(seen)) return;
    const preconditions = { uid: seen.metadata.uid };
    await client.delete(Pod, ref, { preconditions }).catch(ignoring('NotFound', 'Conflict'));
    if (seen.status?.phase === 'Succeeded') {
      events.event(volume, 'Normal', 'VolumeRecycled', 'Volume recycled');
      await release(volume);
    } else {
      const message = `Recycle failed: ${seen.status?.message ?? 'the recycler pod has failed'}`;
      await markFailed(volume, 'VolumeFailedRecycle', message);
    }
  }

  function tell(about: CachedClaim, { type, reason, message }: Notice): void {
    events.event(about, type, reason, message);
  }
}
