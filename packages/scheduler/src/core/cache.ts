/**
 * The scheduler's view of the nodes and their pods. It combines what the watch has reported with the pods
 * that the scheduler has placed but not yet seen bound (assumed pods). Without those, the next pod could be
 * given the same room. `assume` adds such a pod, `setPod` confirms it, and `forget` removes it if its binding
 * fails.
 *
 * In Kubernetes: `cacheImpl`, with `AssumePod` and `ForgetPod`, in pkg/scheduler/backend/cache/cache.go. It
 * takes a snapshot for each scheduling cycle. kubelab needs none, because its cycle is synchronous.
 *
 * Invariants
 *   SCHED-2  a pod is on one node at most, and the node's resource totals include it exactly once
 *   SCHED-3  an assumed pod reserves its resources until the watch shows it bound or deleted, or the binding
 *            is known to have failed
 */
import { assertShared } from '@kubelab/component-base';
import { type AnyNode, NodeInfo } from './node-info.ts';
import { type AnyPod, hasPodAffinity, type PodInfo, podInfoOf } from './pod-info.ts';

export interface Placed {
  readonly info: PodInfo;
  readonly nodeName: string;
  readonly isAssumed: boolean;
}

export class SchedulerCache {
  readonly #nodes = new Map<string, NodeInfo>();
  readonly #placed = new Map<string, Placed>();
  readonly #withAffinity = new Set<string>();
  #known: readonly NodeInfo[] | undefined;

  /** Returns the nodes whose Node object is in the cache. */
  nodes(): readonly NodeInfo[] {
    if (this.#known === undefined) {
      this.#known = [...this.#nodes.values()].filter(({ isKnown }) => isKnown);
      for (const [position, node] of this.#known.entries()) node.position = position;
    }
    return this.#known;
  }
  node(name: string): NodeInfo | undefined {
    const info = this.#nodes.get(name);
    return info?.isKnown === true ? info : undefined;
  }
  hasPod(key: string): boolean {
    return this.#placed.has(key);
  }
  placed(key: string): Placed | undefined {
    return this.#placed.get(key);
  }
  isAssumed(key: string): boolean {
    return this.#placed.get(key)?.isAssumed === true;
  }
  get podCount(): number {
    return this.#placed.size;
  }
  hasPodsWithAffinity(): boolean {
    return this.#withAffinity.size > 0;
  }

  setNode(node: AnyNode): void {
    const info = this.#nodeInfo(node.metadata.name);
    if (!info.isKnown) this.#known = undefined;
    info.setNode(node);
  }
  removeNode(name: string): void {
    this.#nodes.get(name)?.setNode(undefined);
    this.#dropIfEmpty(name);
    this.#known = undefined;
  }

  /** Records a pod that the watch reports as bound to a node, replacing the assumed pod if there is one. */
  setPod(pod: AnyPod): PodInfo {
    const info = podInfoOf(pod);
    this.#place(info, pod.spec.nodeName ?? '', false);
    return info;
  }
  removePod(key: string): void {
    const placed = this.#placed.get(key);
    if (placed === undefined) return;
    this.#placed.delete(key);
    this.#withAffinity.delete(key);
    this.#nodes.get(placed.nodeName)?.removePod(key);
    this.#dropIfEmpty(placed.nodeName);
  }

  assume(info: PodInfo, nodeName: string): void {
    assertShared(!this.#placed.has(info.key), 'SCHED-2', `${info.key} is already assigned to a node`);
    this.#place(info, nodeName, true);
  }
  /**
   * Removes an assumed pod after its binding failed. Does nothing if the watch has reported a different state
   * in the meantime (SCHED-3).
   */
  forget(key: string, uid: string): void {
    const placed = this.#placed.get(key);
    if (placed?.isAssumed === true && placed.info.pod.metadata.uid === uid) this.removePod(key);
  }

  #place(info: PodInfo, nodeName: string, isAssumed: boolean): void {
    this.removePod(info.key);
    this.#placed.set(info.key, { info, nodeName, isAssumed });
    if (hasPodAffinity(info)) this.#withAffinity.add(info.key);
    this.#nodeInfo(nodeName).addPod(info);
  }

  #nodeInfo(name: string): NodeInfo {
    return this.#nodes.getOrInsertComputed(name, () => new NodeInfo(name));
  }
  #dropIfEmpty(name: string): void {
    const info = this.#nodes.get(name);
    if (info !== undefined && !info.isKnown && info.podCount === 0) this.#nodes.delete(name);
  }
}
