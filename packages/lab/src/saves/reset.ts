import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  getCondition,
  isPodReady,
  isPodTerminal,
  lacksCniPlugin,
  type Lease,
  type Node,
  type Pod,
} from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import { rfc3339 } from '@kubelab/component-base';
import type { MemberKind } from '../core/plan.ts';
import { logFault, logResetWrites } from '../fault-log.ts';
import {
  type Change,
  deletionMark,
  type Differences,
  differences,
  eventChanges,
  keysOf,
  podsUsing,
  podsWhere,
  readyEndpoints,
  withoutNetworkCondition,
  withoutStaleEndpoints,
} from './core/differences.ts';
import { releasedLeases } from './core/leases.ts';
import {
  EVENTS,
  LEASES,
  NODE_LEASES,
  nodeOf,
  NODES,
  objectOf,
  type Objects,
  podOf,
  PODS,
  SLICES,
  type Stored,
} from './core/objects.ts';
import { endPods, POLL_MS } from './end-pods.ts';
import type { DataRestore } from './restore-data.ts';
import type { Revived, Site } from './site.ts';
import { StoreCopy, valuesOf } from './store-copy.ts';
import { operationOf, type StoreGateway } from './store-gateway.ts';

export interface ResetOptions {
  readonly site: Site;
  readonly store: StoreGateway;
  readonly saved: Objects;
  /** If absent, volume data is not restored. */
  readonly files?: DataRestore;
  /**
   * The members that were started, resumed or reconnected for this reset. `sinceMs` is the time at which the
   * reset began to bring them back.
   */
  readonly revived: readonly Revived[];
  readonly sinceMs: number;
  readonly restartsPods: boolean;
  /**
   * The nodes whose CNI plugin differs from the save, and the function that restores it and restarts them.
   */
  readonly cni?: { readonly nodes: readonly string[]; restore(): Promise<void> };
  /** How long to wait for nodes to become Ready. The wait for pods has its own timeout of the same length. */
  readonly waitMs: number;
}

export interface ResetOutcome {
  readonly objectCount: number;
  readonly startedPodCount: number;
  readonly volumeCount: number;
  /**
   * The folders, as `node:path`, with files that the save has no record of. Those files were left as they
   * are.
   */
  readonly left: readonly string[];
  /** The keys that could not be restored, because a client overwrote them after every attempt. */
  readonly contested: readonly string[];
}

const ROUNDS_MAX = 5;
const EVENT_SECONDS = 3600;
/**
 * The maximum number of Events to write in one transaction. There may be thousands of them, and batching is
 * safe because no cache depends on Events.
 */
const EVENTS_AT_ONCE = 100;
const POLL_MS_MAX = 250;
const ENDPOINTS_MS = 30_000;

/**
 * Restores the objects and the volume data. etcd must be working. A reset depends only on the differences
 * between the current and the saved state, so if it is killed at any point, the next reset finishes the work.
 */
export class Reset {
  readonly #options: ResetOptions;
  readonly #live: StoreCopy;
  readonly #restart = new Set<string>();
  readonly #created = new Set<string>();
  readonly #changed = new Set<string>();
  /** The terminated pods whose Leases have not been released yet. */
  readonly #ended = new Set<string>();
  #nodes: ReadonlySet<string> = new Set();
  /** The revision of etcd before the first write of this reset. */
  #firstRevision: number | undefined;
  /** Restarts the controllers that the reset has stopped. Undefined while they are not stopped. */
  #release: (() => Promise<void>) | undefined;

  constructor(options: ResetOptions) {
    this.#options = options;
    this.#live = new StoreCopy(
      options.store,
      (key) => options.saved.has(key) || [PODS, NODE_LEASES, SLICES].some((prefix) => key.startsWith(prefix)),
    );
  }

  async run(): Promise<ResetOutcome> {
    const { site, saved, revived, sinceMs, restartsPods, cni } = this.#options;
    await logFault(dirname(site.saves.path), 'reset', []);
    this.#nodes = new Set(Object.keys(await site.nodes()));
    // Restart the pods on nodes that were down. Their containers no longer exist, even if the pod status says
    // that they are running.
    const wereDown = new Set(revived.flatMap(({ name, wasDown }) => (wasDown ? [name] : [])));
    for (const name of cni?.nodes ?? []) wereDown.add(name);
    for (const key of podsWhere(
      saved,
      ({ spec: { nodeName } }) => nodeName !== undefined && (restartsPods || wereDown.has(nodeName)),
    ))
      this.#restart.add(key);
    try {
      const clear = () => this.#clear(() => this.#awaitNodes(revived, sinceMs));
      await (cni === undefined || cni.nodes.length === 0 ? clear() : this.#restoreCni(cni, clear));
      const data = await this.#putFilesBack();
      const contested = await this.#converge();
      await this.#putEventsBack();
      const revisions = [this.#firstRevision ?? 0, this.#live.revision] as const;
      await logResetWrites(dirname(site.saves.path), { atMs: this.#options.sinceMs, revisions });
      return { objectCount: this.#changed.size, startedPodCount: this.#created.size, ...data, contested };
    } finally {
      await this.#release?.();
    }
  }

  /**
   * Waits until the recreated pods that were Ready in the save are Ready again, and are endpoints of their
   * Services.
   */
  async settled(): Promise<void> {
    const { saved } = this.#options;
    const { objects } = this.#live;
    const awaited = [...this.#created].filter((key) => {
      const pod = podOf(saved.get(key));
      return isPodReady(pod) && this.#nodes.has(pod?.spec.nodeName ?? '');
    });
    if (awaited.length === 0) return;
    const isLate = (pod: Pod | undefined) => pod !== undefined && !isPodReady(pod) && !isPodTerminal(pod);
    await this.#until('the objects were restored, but these pods are not Ready', async () => {
      await this.#live.read(PODS);
      return awaited.flatMap((key) => {
        const pod = podOf(objects.get(key));
        return isLate(pod) ? withReason(key.slice(PODS.length), waitingReason(pod)) : [];
      });
    });
    const wanted = readyEndpoints(saved).filter(
      ({ pod }) => this.#created.has(pod) && isPodReady(podOf(objects.get(pod))),
    );
    const hasIp = (pod: string, ip: string) =>
      podOf(objects.get(pod))?.status?.podIPs?.some((each) => each.ip === ip);
    // Wait for the saved endpoints to be ready again. A timeout is not an error, because a client may have
    // changed a Service in the meantime.
    for (
      const untilMs = performance.now() + ENDPOINTS_MS;
      wanted.length > 0 && performance.now() < untilMs;
      await delay(POLL_MS)
    ) {
      const present = readyEndpoints(await this.#live.read(SLICES)).filter(({ pod, ip }) => hasIp(pod, ip));
      const pairs = new Set(present.map(({ pair }) => pair));
      if (wanted.every(({ pair }) => pairs.has(pair))) return;
    }
  }

  /**
   * Restores the saved objects, but does not create pods yet. Terminates the pods that differ from the save.
   * Returns the differences.
   */
  async #clear(beforePods?: () => Promise<void>): Promise<Differences> {
    const { store } = this.#options;
    let found = await this.#compare();
    this.#firstRevision ??= this.#live.revision;
    if (this.#release === undefined && keysOf(found).length > 0) {
      await this.#holdControllers();
      found = await this.#compare();
    }
    for (const key of keysOf(found)) this.#changed.add(key);
    for (const step of found.writes) {
      await this.#markDeleted(step);
      await store.write(step);
    }
    await beforePods?.();
    await endPods(store, this.#live, found.ending, this.#nodes);
    for (const key of found.ending) this.#ended.add(key);
    return found;
  }

  /** Runs `clear`, and then restarts the nodes with the saved CNI plugin, or without one. */
  async #restoreCni(cni: NonNullable<ResetOptions['cni']>, clear: () => Promise<unknown>): Promise<void> {
    const { store, saved } = this.#options;
    const { objects } = this.#live;
    await this.#holdControllers();
    // A runtime can only remove a sandbox with the help of the plugin, so terminate these pods while the
    // plugin's objects still exist.
    const attached = (await this.#compare()).ending.filter((key) => {
      const { nodeName = '', hostNetwork } = podOf(objects.get(key))?.spec ?? {};
      return hostNetwork !== true && cni.nodes.includes(nodeName);
    });
    this.#firstRevision = this.#live.revision;
    await endPods(store, this.#live, attached, this.#nodes);
    for (const key of attached) for (const keys of [this.#ended, this.#changed]) keys.add(key);
    await clear();
    await this.#live.read(NODES);
    await store.write(cni.nodes.flatMap((name) => withoutNetworkCondition(NODES + name, objects)));
    await cni.restore();
    const sinceMs = Date.now();
    await this.#live.read(NODE_LEASES);
    await this.#awaitNodes(
      cni.nodes.map((name) => ({ name, wasDown: true })),
      sinceMs,
    );
    const lacksPlugin = (stored: Stored | undefined) => lacksCniPlugin(nodeOf(stored)?.status?.conditions);
    await this.#until('these nodes still report a CNI plugin', async () => {
      await this.#live.read(NODES);
      return cni.nodes.filter(
        (name) => lacksPlugin(saved.get(NODES + name)) && !lacksPlugin(objects.get(NODES + name)),
      );
    });
  }

  /** Sets a deletion timestamp on the objects that these changes delete. */
  async #markDeleted(changes: readonly Change[]): Promise<void> {
    const { store } = this.#options;
    const keys = changes.flatMap(({ key, value }) => (value === undefined ? [key] : []));
    const marks: Change[] = [];
    for await (const [key, stored] of valuesOf(store, keys))
      marks.push(...deletionMark(key, stored, rfc3339(Date.now())));
    await store.write(marks);
  }

  async #compare(): Promise<Differences> {
    const sets = { nodes: this.#nodes, restart: this.#restart, created: this.#created };
    return differences({ saved: this.#options.saved, live: await this.#live.read(), ...sets });
  }

  /**
   * Stops the controllers during the reset. Otherwise they would act on a half-restored cluster, and would
   * still remember the UIDs of restored objects as deleted. Also stops the scheduler if the save contains an
   * unscheduled pod.
   */
  async #holdControllers(): Promise<void> {
    const { site, store, saved } = this.#options;
    const hasUnbound = podsWhere(saved, ({ spec }) => spec.nodeName === undefined).length > 0;
    const elected: MemberKind[] = hasUnbound ? ['controller-manager', 'scheduler'] : ['controller-manager'];
    this.#release = await site.hold([...elected, 'addons']);
    // Delete the Leases, so that the next leaders do not have to wait for them to expire.
    await store.write(elected.map((kind) => ({ key: `${LEASES}kube-system/kube-${kind}` })));
  }

  /**
   * Waits until the restarted nodes are back. If the controllers started before that, they would evict the
   * pods of these nodes.
   */
  async #awaitNodes(revived: readonly Revived[], sinceMs: number): Promise<void> {
    const { saved } = this.#options;
    const nodes = revived.filter(({ name }) => saved.has(NODES + name));
    const { revision, objects } = this.#live;
    // A Lease counts as renewed if it has a newer etcd revision or a newer `renewTime`. `renewTime` alone is
    // not enough, because the clock in the container engine's VM may lag behind the host's.
    const hasRenewed = (lease: Stored | undefined) =>
      (lease?.revision ?? 0) > revision ||
      Date.parse(objectOf<Lease>(lease)?.spec?.renewTime ?? '') > sinceMs;
    const isUp = (node: Node | undefined) => isNodeReady(node) || lacksCniPlugin(node?.status?.conditions);
    const isBack = ({ name, wasDown }: Revived) =>
      isUp(nodeOf(objects.get(NODES + name))) && (!wasDown || hasRenewed(objects.get(NODE_LEASES + name)));
    await this.#until('these nodes are not Ready', async () => {
      if (nodes.length > 0) for (const prefix of [NODES, NODE_LEASES]) await this.#live.read(prefix);
      return nodes
        .filter((node) => !isBack(node))
        .map(({ name }) => {
          const ready = getCondition(nodeOf(objects.get(NODES + name))?.status?.conditions, 'Ready');
          return withReason(name, ready?.status === 'True' ? undefined : ready?.message);
        });
    });
  }

  /**
   * Restores the volume data. A running pod would keep the old folder mounted, so pods that use these volumes
   * are stopped first and recreated afterwards.
   */
  async #putFilesBack(): Promise<Pick<ResetOutcome, 'volumeCount' | 'left'>> {
    const { site, saved, files } = this.#options;
    if (files === undefined) return { volumeCount: 0, left: [] };
    const places = await site.places();
    for (;;) {
      const changed = await files.stage(places);
      const handles = new Set(changed.volumes.flatMap((each) => each.handles));
      const ofFolders = podsWhere(saved, ({ metadata }) => changed.users.has(metadata.uid));
      const users = [...podsUsing(saved, handles), ...ofFolders].filter((key) => !this.#restart.has(key));
      if (users.length === 0) {
        await files.swap(changed);
        return { volumeCount: handles.size + changed.folders.length, left: changed.left };
      }
      // Terminate these pods and then compare the volumes again, because the pods may change other volumes
      // before they exit.
      for (const key of users) this.#restart.add(key);
      await this.#clear();
    }
  }

  /**
   * Creates the pods, then compares the cluster with the save again until nothing differs. Several rounds may
   * be needed, because API servers, kubelets and operators keep writing in the meantime.
   */
  async #converge(): Promise<string[]> {
    for (let round = 1; ; round++) {
      const found = await this.#clear();
      await this.#releaseLeases(new Set(found.starting.map(({ key }) => key)));
      if (found.starting.length > 0)
        await this.#options.store.write(withoutStaleEndpoints(await this.#live.read(SLICES)));
      await this.#options.store.write(found.starting);
      for (const { key } of found.starting) this.#created.add(key);
      if (keysOf(found).length === 0 || round === ROUNDS_MAX) return keysOf(found);
    }
  }

  async #releaseLeases(starting: ReadonlySet<string>): Promise<void> {
    if (this.#ended.size + starting.size === 0) return;
    await this.#options.store.write(releasedLeases(await this.#live.read(LEASES), this.#ended, starting));
    this.#ended.clear();
  }

  async #putEventsBack(): Promise<void> {
    const { store, saved } = this.#options;
    const changes = eventChanges(saved, await this.#live.read(EVENTS));
    const lease = changes.some(({ value }) => value !== undefined)
      ? await store.ask<{ readonly ID: string }>('lease/grant', { TTL: EVENT_SECONDS })
      : undefined;
    while (changes.length > 0) {
      // Batch up to 100 Events of normal size into one request, and send each large Event separately.
      const large = changes.slice(0, EVENTS_AT_ONCE).findIndex(({ value = '' }) => value.length > 8192);
      const some = changes.splice(0, large < 0 ? EVENTS_AT_ONCE : Math.max(1, large));
      await store.ask('kv/txn', { success: some.map((change) => operationOf(change, lease?.ID)) });
    }
  }

  /** Polls until `missing` returns an empty list. */
  async #until(problem: string, missing: () => Promise<readonly string[]>): Promise<void> {
    const { waitMs } = this.#options;
    const startMs = performance.now();
    for (let names = await missing(); names.length > 0; names = await missing()) {
      const waitedMs = performance.now() - startMs;
      if (waitedMs > waitMs)
        throw new Error(`${problem} after ${waitMs / 1000} s: ${names.slice(0, 10).join(', ')}`);
      await delay(Math.min(POLL_MS_MAX, POLL_MS + waitedMs / 20));
    }
  }
}

function withReason(name: string, reason: string | undefined): string {
  return reason ? `${name} (${reason})` : name;
}

function waitingReason(pod: Pod | undefined): string | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = pod?.status ?? {};
  return [...initContainerStatuses, ...containerStatuses].find(({ state }) => state?.waiting)?.state?.waiting
    ?.reason;
}
