import { type DeepReadonly, type Node, resourceAmounts, type ResourceAmounts } from '@kubelab/api';
import { assertShared, must } from '@kubelab/component-base';
import { hasPodAffinity, type PodInfo } from './pod-info.ts';

export type AnyNode = DeepReadonly<Node>;

/** Shared empty values. Plugins read these for every node, which is faster if they are the same object. */
const NO_IMAGES: ReadonlyMap<string, number> = new Map();
const NO_PODS: readonly PodInfo[] = [];

/** One node with the pods on it (bound, or assumed to be) and the sum of their requests (SCHED-2). */
export class NodeInfo {
  readonly name: string;
  /** The node's index in the cache's node list. */
  position = 0;
  #state: object = {};
  #node: AnyNode | undefined;
  #allocatable: ResourceAmounts = {};
  #imageBytes: ReadonlyMap<string, number> = NO_IMAGES;
  readonly #pods = new Map<string, PodInfo>();
  #withAffinity: readonly PodInfo[] = NO_PODS;
  readonly #requested: ResourceAmounts = {};
  readonly #nonZero = { cpu: 0, memory: 0 };

  constructor(name: string) {
    this.name = name;
  }

  /** Reports whether the Node object is known. False if only the node's pods have been seen so far. */
  get isKnown(): boolean {
    return this.#node !== undefined;
  }
  get node(): AnyNode {
    return must(this.#node, 'the Node object');
  }
  get labels(): Readonly<Record<string, string>> {
    return this.#node?.metadata.labels ?? {};
  }
  get allocatable(): Readonly<ResourceAmounts> {
    return this.#allocatable;
  }
  get requested(): Readonly<ResourceAmounts> {
    return this.#requested;
  }
  get nonZeroRequested(): { readonly cpu: number; readonly memory: number } {
    return this.#nonZero;
  }
  /** Size in bytes by image name; an image may have several names. */
  get imageBytes(): ReadonlyMap<string, number> {
    return this.#imageBytes;
  }
  get podCount(): number {
    return this.#pods.size;
  }
  pods(): MapIterator<PodInfo> {
    return this.#pods.values();
  }
  /**
   * The pods with affinity or anti-affinity terms. Most pods have none, so this saves plugins from scanning
   * all pods.
   */
  get podsWithAffinity(): readonly PodInfo[] {
    return this.#withAffinity;
  }
  /**
   * A token that is replaced on every change to the node or its pods. Caches compare it to detect stale
   * results.
   */
  get state(): object {
    return this.#state;
  }

  setNode(node: AnyNode | undefined): void {
    this.#state = {};
    this.#node = node;
    this.#allocatable = resourceAmounts(node?.status?.allocatable ?? node?.status?.capacity);
    const images = node?.status?.images ?? [];
    const sizes = images.flatMap(({ names, sizeBytes }) =>
      (names ?? []).map((name) => [name, sizeBytes ?? 0] as const),
    );
    this.#imageBytes = sizes.length === 0 ? NO_IMAGES : new Map(sizes);
  }

  addPod(info: PodInfo): void {
    assertShared(!this.#pods.has(info.key), 'SCHED-2', `${info.key} is already on ${this.name}`);
    this.#pods.set(info.key, info);
    if (hasPodAffinity(info)) this.#withAffinity = [...this.#withAffinity, info];
    this.#count(info, 1);
  }
  removePod(key: string): void {
    const info = this.#pods.get(key);
    if (info === undefined) return;
    this.#pods.delete(key);
    if (hasPodAffinity(info)) this.#withAffinity = this.#withAffinity.filter((other) => other !== info);
    this.#count(info, -1);
  }

  /** Returns a copy that can be modified for simulations. */
  clone(): NodeInfo {
    const copy = new NodeInfo(this.name);
    copy.#node = this.#node;
    copy.#allocatable = this.#allocatable;
    copy.#imageBytes = this.#imageBytes;
    copy.#withAffinity = this.#withAffinity;
    for (const [key, info] of this.#pods) copy.#pods.set(key, info);
    Object.assign(copy.#requested, this.#requested);
    Object.assign(copy.#nonZero, this.#nonZero);
    return copy;
  }

  #count(info: PodInfo, sign: 1 | -1): void {
    this.#state = {};
    for (const name of Object.keys(info.requests))
      this.#requested[name] = (this.#requested[name] ?? 0) + sign * (info.requests[name] ?? 0);
    this.#nonZero.cpu += sign * info.nonZero.cpu;
    this.#nonZero.memory += sign * info.nonZero.memory;
  }
}
