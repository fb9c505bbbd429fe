import type { Clock } from '@kubelab/component-base';
import { cpuSeconds, descendants, type ProcessEntry, residentBytes } from '@kubelab/component-base/processes';
import type { ShownMember, Usage } from '@kubelab/lab';
import { podsOfMember } from '../core/member-pods.ts';

/** A member's resource usage, under the name of the pod that represents it. */
export interface MemberUsage {
  readonly pod: string;
  readonly container: string;
  readonly cpuNanoCores: number;
  readonly memoryBytes: number;
}

/** A member and the pid of its main process. */
export type MeasuredMember = ShownMember & { readonly pid: number };

/**
 * The minimum window for measuring CPU usage. A shorter one would be misleading for a process that works in
 * bursts.
 */
const WINDOW_MS = 5000;
const FIRST_MS = 1000;

interface Sample {
  readonly atMs: number;
  readonly cpuSeconds: number;
}

/**
 * Measures the resource usage of members that run as local processes, by comparing samples from successive
 * requests.
 */
export class MemberMeter {
  readonly #clock: Clock;
  /** The two most recent samples of each process, the older one first. */
  readonly #samples = new Map<number, readonly [Sample, Sample]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async measure(members: readonly MeasuredMember[]): Promise<Usage[]> {
    const found = await Promise.all(
      members.map(async (member) => {
        const pid =
          member.kind === 'node' ? (await descendants([member.pid])).find(isHelpers)?.pid : member.pid;
        const usage = pid === undefined ? undefined : await this.#usageOf(pid);
        return usage === undefined ? [] : [{ ...usage, members: [member] }];
      }),
    );
    return found.flat();
  }

  /**
   * Returns the process's CPU and memory usage. CPU is averaged since an earlier sample, preferably one at
   * least `WINDOW_MS` old. The first call has no earlier sample, so it takes two samples a short time apart.
   */
  async #usageOf(pid: number): Promise<Omit<Usage, 'members'> | undefined> {
    const known = this.#samples.get(pid);
    const first = known?.[0] ?? (await this.#sample(pid));
    if (known === undefined) await this.#clock.sleep(FIRST_MS);
    const now = await this.#sample(pid);
    const memoryBytes = await residentBytes(pid);
    if (first === undefined || now === undefined || memoryBytes === undefined) {
      this.#samples.delete(pid);
      return undefined;
    }
    const last = known?.[1] ?? first;
    const isOld = now.atMs - last.atMs >= WINDOW_MS;
    const from = isOld ? last : first;
    if (isOld || known === undefined) this.#samples.set(pid, [from, now]);
    const cores = (now.cpuSeconds - from.cpuSeconds) / ((now.atMs - from.atMs) / 1000);
    return { cpuNanoCores: Math.round(cores * 1e9), memoryBytes };
  }

  async #sample(pid: number): Promise<Sample | undefined> {
    const seconds = await cpuSeconds(pid);
    return seconds === undefined ? undefined : { atMs: this.#clock.monotonic(), cpuSeconds: seconds };
  }
}

/**
 * Recognizes the process that runs a node's kube-proxy and DNS by its flags, because the path of its main
 * file varies.
 */
function isHelpers({ words }: ProcessEntry): boolean {
  return words.some((word) => word.startsWith('--kube-proxy-arg='));
}

/**
 * Converts the CPU and memory usage of the lab's components to usage per pod. If several pods share a process
 * or container, its usage is split equally among them, so that the total is correct.
 */
export function usageOfPods(found: readonly Usage[]): MemberUsage[] {
  return found.flatMap(({ members, cpuNanoCores, memoryBytes }) => {
    const pods = members.flatMap((member) => podsOfMember(member, () => []));
    return pods.map(({ pod: { metadata, spec } }) => ({
      pod: metadata.name,
      container: spec.containers[0]?.name ?? '',
      cpuNanoCores: Math.round(cpuNanoCores / pods.length),
      memoryBytes: Math.round(memoryBytes / pods.length),
    }));
  });
}

/** Builds the response of a kubelet's `/stats/summary`, without the node's own figures. */
export function usageSummary(found: readonly MemberUsage[], time: string): object {
  return {
    node: {},
    pods: found.map(({ pod, container, cpuNanoCores, memoryBytes }) => ({
      podRef: { name: pod, namespace: 'kube-system', uid: '' },
      containers: [
        {
          name: container,
          cpu: { time, usageNanoCores: cpuNanoCores },
          memory: { time, workingSetBytes: memoryBytes },
        },
      ],
    })),
  };
}
