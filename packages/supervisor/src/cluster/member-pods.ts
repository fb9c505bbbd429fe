import type { ClientRequest } from 'node:http';
import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import { ApiClient, type PodStatus } from '@kubelab/lab/api';
import type { KeptProcess } from '@kubelab/lab/processes';
import {
  hasStateChanged,
  isSamePod,
  type MemberPod,
  memberPodStatus,
  MEMBERS_SCHEDULER,
  type WantedPod,
} from '../core/member-pods.ts';

const PODS = '/api/v1/namespaces/kube-system/pods';
const OURS = `fieldSelector=${encodeURIComponent(`spec.schedulerName=${MEMBERS_SCHEDULER}`)}`;
/** The interval at which the members' processes are checked. The check needs no API request. */
const LOOK_MS = 1000;
/** The delay before a failed write is retried. A write can fail because the API server itself is down. */
const RETRY_MS = 2000;

export interface ShownLab {
  /** The API's URL, `https://host:port`. */
  readonly server: string;
  readonly wanted: readonly WantedPod[];
  readonly processes: readonly KeptProcess[];
}

export interface MemberPodsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** The folder with `ca.crt`, `members.crt` and `members.key`. */
  readonly pki: string;
  /**
   * Returns the members to show as pods, or undefined if there is nothing to show. It is called once a
   * second, so it must be cheap.
   */
  read(): Promise<ShownLab | undefined>;
}

interface PodList {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly MemberPod[];
}

/**
 * Maintains the pods that represent the lab's members. It writes a pod when the member changes, or when a
 * watch shows that another client has changed the pod. When idle, it keeps one connection open.
 */
export class MemberPods {
  readonly #options: MemberPodsOptions;
  /** The last status of each pod, so that a deleted pod is recreated with the same restart count. */
  readonly #statuses = new Map<string, PodStatus>();
  readonly #api: ApiClient;
  #server = '';
  #watch: ClientRequest | undefined;
  #seen = '';
  #timer: Timer | undefined;
  #isStopped = false;
  #isStale = true;
  #isTold = false;

  constructor(options: MemberPodsOptions) {
    this.#options = options;
    this.#api = new ApiClient(options.pki, 'members');
  }

  start(): void {
    this.#lookAfter(LOOK_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#watch?.destroy();
    this.#api.close();
  }

  #lookAfter(delayMs: number): void {
    if (!this.#isStopped) this.#timer = this.#options.clock.setTimer(delayMs, () => void this.#look());
  }

  async #look(): Promise<void> {
    try {
      const lab = await this.#options.read();
      const seen = JSON.stringify(lab);
      if (lab !== undefined && (this.#isStale || seen !== this.#seen)) {
        this.#isStale = false;
        await this.#reconcile(lab);
        this.#seen = seen;
      }
      this.#isTold = false;
      this.#lookAfter(LOOK_MS);
    } catch (error) {
      this.#isStale = true;
      if (!this.#isTold && !this.#isStopped)
        this.#options.log.info('could not update the mirror pods of components; retrying', {
          err: errorMessage(error),
        });
      this.#isTold = true;
      this.#lookAfter(RETRY_MS);
    }
  }

  async #reconcile({ server, wanted: all, processes }: ShownLab): Promise<void> {
    const { clock } = this.#options;
    this.#server = server;
    const { metadata, items } = (await this.#ask('GET', `${PODS}?${OURS}`)) as PodList;
    const found = new Map(items.map((pod) => [pod.metadata.name, pod]));
    for (const wanted of all) {
      const { name } = wanted.pod.metadata;
      let pod = found.get(name);
      found.delete(name);
      const before = pod?.status?.containerStatuses === undefined ? this.#statuses.get(name) : pod.status;
      if (pod !== undefined && !isSamePod(pod, wanted.pod)) {
        await this.#delete(name);
        // Wait until the next pass to recreate a pod that a user deleted. `kubectl delete` hangs if the pod
        // reappears before kubectl has started watching it.
        if (pod.metadata.deletionTimestamp !== undefined) {
          this.#isStale = true;
          continue;
        }
        pod = undefined;
      }
      if (pod === undefined) await this.#ask('POST', PODS, wanted.pod);
      const process = processes.find((each) => each.name === wanted.member.name);
      const status = memberPodStatus(wanted, process, before, clock.now());
      if (hasStateChanged(pod?.status, status))
        await this.#ask('PATCH', `${PODS}/${name}/status`, { status });
      this.#statuses.set(name, status);
    }
    for (const name of found.keys()) await this.#delete(name);
    this.#follow(metadata.resourceVersion);
  }

  #delete(name: string): Promise<unknown> {
    return this.#ask('DELETE', `${PODS}/${name}?gracePeriodSeconds=0`);
  }

  /**
   * Watches the pods. When an event arrives or the watch ends, the pods are marked as stale so that they are
   * reconciled again.
   */
  #follow(resourceVersion: string): void {
    if (this.#watch !== undefined || this.#isStopped) return;
    const path = `${PODS}?${OURS}&watch=true&resourceVersion=${resourceVersion}`;
    this.#watch = this.#api.watch(`${this.#server}${path}`, {
      event: () => (this.#isStale = true),
      close: () => {
        this.#watch = undefined;
        this.#isStale = true;
      },
    });
  }

  #ask(method: string, path: string, body?: unknown): Promise<unknown> {
    return this.#api.ask(method, `${this.#server}${path}`, body);
  }
}
