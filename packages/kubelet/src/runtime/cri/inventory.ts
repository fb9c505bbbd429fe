import { harmless } from '@kubelab/component-base/errors';
import { containerLogPath, LABEL, podOf } from '../../core/names.ts';
import {
  type AppliedResources,
  type ContainerRecord,
  ignoreNotFound,
  type Runtime,
  RuntimeError,
  type RuntimeEvent,
  type StateEntry,
} from '../../core/runtime.ts';
import type { CriClient } from './client.ts';
import { CONTAINER_STATE, type ListedContainer, SANDBOX_READY } from './messages.ts';
import { containerRecord, sandboxRecord } from './records.ts';

/**
 * Lists this node's sandboxes and containers, and caches what CRI does not report about them or only reports
 * slowly.
 */
export class Inventory {
  readonly podUids = new Map<string, string>();
  /**
   * The sandbox of each container that this kubelet created. A container's status does not name its sandbox.
   */
  readonly sandboxOf = new Map<string, string>();
  /** The host names of sandboxes, from which containers get the variable HOSTNAME. */
  readonly hostnames = new Map<string, string>();
  /**
   * The current resources of resized containers. They are tracked here because the runtime reports only a
   * container's initial resources. After a kubelet restart, the resize is applied again.
   */
  readonly updatedResources = new Map<string, AppliedResources>();
  /** The pids of containers and sandboxes, for reading their cgroup statistics. */
  readonly pids = new Map<string, number>();
  /** The containers to which the kubelet itself has sent the stop signal. */
  readonly signaled = new Set<string>();
  /** Records which ids are sandboxes, because CRI has separate calls for sandboxes and containers. */
  readonly #sandboxIds = new Set<string>();
  readonly #client: CriClient;
  readonly #nodeName: string;
  readonly #logRoot: string;

  constructor(client: CriClient, nodeName: string, logRoot: string) {
    this.#client = client;
    this.#nodeName = nodeName;
    this.#logRoot = logRoot;
  }

  forget(id: string): void {
    const { podUids, sandboxOf, hostnames, updatedResources, pids, signaled } = this;
    for (const cache of [podUids, sandboxOf, hostnames, updatedResources, pids, signaled, this.#sandboxIds])
      cache.delete(id);
  }

  async listPods(podUid?: string): ReturnType<Runtime['listPods']> {
    const { sandboxes, containers } = await this.#list(podUid);
    const newestFirst = (a: { attempt: number }, b: { attempt: number }) => b.attempt - a.attempt;
    const found = await Promise.all([
      Promise.all(
        sandboxes.map(({ id }) => this.#client.sandboxStatus(id).then(sandboxRecord, ignoreNotFound)),
      ),
      Promise.all(
        containers.map(({ id, podSandboxId }) => this.#recordOf(id, podSandboxId).catch(ignoreNotFound)),
      ),
    ]);
    return {
      sandboxes: found[0].flatMap((record) => record ?? []).toSorted(newestFirst),
      containers: found[1].flatMap((record) => record ?? []).toSorted(newestFirst),
    };
  }

  async listStates(): Promise<StateEntry[]> {
    const { sandboxes, containers } = await this.#list();
    return [
      ...sandboxes.map(({ id, labels, state }) => entryOf(id, labels, state === SANDBOX_READY)),
      ...containers.map(({ id, labels, state }) => entryOf(id, labels, state === CONTAINER_STATE.running)),
    ];
  }

  async containerStatus(id: string): Promise<ContainerRecord> {
    const podSandboxId =
      this.sandboxOf.get(id) ??
      (await this.#list()).containers.find((found) => found.id === id)?.podSandboxId;
    if (podSandboxId === undefined) throw new RuntimeError('not-found', `no such container: ${id}`);
    return this.#recordOf(id, podSandboxId);
  }

  async podUidOf(id: string, eventType: RuntimeEvent['type']): Promise<string | undefined> {
    // If a `started` event has an unknown ID, do not search for it. It belongs to a sandbox that is still
    // being created, or to a container that this kubelet does not manage.
    if (this.podUids.has(id) || eventType === 'started') return this.podUids.get(id);
    return (await this.listStates()).find((entry) => entry.id === id)?.podUid;
  }

  /** Reports whether the container or sandbox with this ID is running. */
  async isRunning(id: string): Promise<boolean> {
    const ifUnknown = harmless("the exit event is then passed on at once, and the pod's sync asks again");
    const status = await this.#client.containerStatus(id).catch(ifUnknown);
    if (status !== undefined) return status.state === CONTAINER_STATE.running;
    return (await this.#client.sandboxStatus(id).catch(ifUnknown))?.state === SANDBOX_READY;
  }

  async hostnameOf(sandboxId: string): Promise<string> {
    const known = this.hostnames.get(sandboxId);
    if (known !== undefined) return known;
    // The sandbox was created before the kubelet restarted, so read its host name from the runtime.
    const { info } = await this.#client.inspect<unknown, { config?: { hostname?: string } }>(
      'sandbox',
      sandboxId,
    );
    return info.config?.hostname ?? '';
  }

  async logPathOf(id: string): Promise<string> {
    const status = await this.#client.containerStatus(id);
    if (status.logPath !== '') return status.logPath;
    const { name = '', attempt = 0 } = status.metadata ?? {};
    return containerLogPath(this.#logRoot, { pod: podOf(status.labels), name, attempt });
  }

  /** Returns the PID of a container or sandbox, or 0 if it is not running. */
  async pidOf(id: string): Promise<number> {
    const what = this.#sandboxIds.has(id) ? 'sandbox' : 'container';
    const { status, info } = await this.#client.inspect<{ state: number }, { pid?: number }>(what, id);
    const running = what === 'sandbox' ? SANDBOX_READY : CONTAINER_STATE.running;
    return status.state === running ? (info.pid ?? 0) : 0;
  }

  async #list(podUid?: string) {
    const ours = { [LABEL.node]: this.#nodeName };
    const filter = { labelSelector: podUid === undefined ? ours : { ...ours, [LABEL.podUid]: podUid } };
    const [items, containers] = await Promise.all([
      this.#client.list<Pick<ListedContainer, 'id' | 'state' | 'labels'>>('sandboxes', { filter }),
      this.#client.list<ListedContainer>('containers', { filter }),
    ]);
    for (const { id } of items) this.#sandboxIds.add(id);
    return { sandboxes: items, containers };
  }

  async #recordOf(id: string, sandboxId: string): Promise<ContainerRecord> {
    const status = await this.#client.containerStatus(id);
    this.podUids.set(id, podOf(status.labels).uid);
    const record = containerRecord(status, sandboxId);
    const resources = this.updatedResources.get(id) ?? record.resources;
    return resources === undefined ? record : { ...record, resources };
  }
}

function entryOf(id: string, labels: Readonly<Record<string, string>>, isRunning: boolean): StateEntry {
  return { id, podUid: podOf(labels).uid, isRunning };
}
