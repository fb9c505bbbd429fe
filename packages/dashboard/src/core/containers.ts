import { fieldOf } from '@kubelab/inspect/recording';

/** A container of a pod, with what logs and terminals need to know about it. */
export interface PodContainer {
  readonly name: string;
  readonly role: 'init' | 'sidecar' | 'ephemeral' | undefined;
  readonly isRunning: boolean;
  /** True if the container will not run again. */
  readonly isFinished: boolean;
  readonly waitingReason: string | undefined;
}

interface Pod {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
  readonly spec?: unknown;
  readonly status?: unknown;
}

interface Entry {
  readonly name: string;
  readonly restartPolicy?: string;
  readonly state?: {
    readonly running?: object;
    readonly waiting?: { readonly reason?: string };
    readonly terminated?: { readonly exitCode: number };
  };
}

const LISTS = [
  ['initContainers', 'initContainerStatuses', 'init'],
  ['containers', 'containerStatuses', undefined],
  ['ephemeralContainers', 'ephemeralContainerStatuses', 'ephemeral'],
] as const;

/** Returns all containers of a pod, in the order in which they start. */
export function containersOf({ spec, status }: Pod): PodContainer[] {
  const entries = (from: unknown, list: string) => (fieldOf(from, list) ?? []) as readonly Entry[];
  const isOver = ['Succeeded', 'Failed'].includes(String(fieldOf(status, 'phase')));

  return LISTS.flatMap(([list, statuses, given]) =>
    entries(spec, list).map(({ name, restartPolicy }) => {
      const { running, waiting, terminated } =
        entries(status, statuses).find((each) => each.name === name)?.state ?? {};
      const role = given === 'init' && restartPolicy === 'Always' ? 'sidecar' : given;
      const isFinished =
        isOver ||
        (role === 'init' && terminated?.exitCode === 0) ||
        (role === 'ephemeral' && terminated !== undefined);
      return { name, role, isRunning: running !== undefined, isFinished, waitingReason: waiting?.reason };
    }),
  );
}

/** Returns the container that kubectl uses if none is named. */
export function defaultContainerOf(pod: Pod): PodContainer | undefined {
  const containers = containersOf(pod);
  const wanted = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  return containers.find(({ name }) => name === wanted) ?? containers.find(({ role }) => role === undefined);
}
