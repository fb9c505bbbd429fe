import type { PodInfo } from './pod-info.ts';
import type { Nominations } from './select-node.ts';

/**
 * Tracks pods that have preempted others and are waiting for the victims to terminate (upstream's nominator).
 */
export class Nominator {
  readonly #nodeOf = new Map<string, string>();
  readonly #byNode = new Map<string, PodInfo[]>();

  all(): Nominations {
    return this.#byNode;
  }
  nominate(info: PodInfo, nodeName: string): void {
    this.drop(info.key);
    this.#nodeOf.set(info.key, nodeName);
    this.#byNode.set(nodeName, [...(this.#byNode.get(nodeName) ?? []), info]);
  }
  /** Returns false if the pod was not nominated. */
  drop(key: string): boolean {
    const nodeName = this.#nodeOf.get(key);
    if (nodeName === undefined) return false;
    this.#nodeOf.delete(key);
    const rest = (this.#byNode.get(nodeName) ?? []).filter((info) => info.key !== key);
    if (rest.length === 0) this.#byNode.delete(nodeName);
    else this.#byNode.set(nodeName, rest);
    return true;
  }
}
