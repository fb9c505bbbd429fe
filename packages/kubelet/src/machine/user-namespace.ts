/** Restrictions on a node that runs in a user namespace, as it does with rootless Docker. */
import type { PodObject } from '../core/types.ts';
import { textOrEmpty } from '../files.ts';

const CAP_SYS_RESOURCE = 24n;
/** The number of IDs in the host's user namespace. */
const ALL_IDS = 2 ** 32 - 1;

type Reader = (path: string) => Promise<string>;

/**
 * Returns the UID or GID ranges that are mapped in this process's user namespace, or undefined if all IDs are
 * mapped.
 */
export async function mappedIds(kind: 'uid' | 'gid', read: Reader) {
  const ranges = [...(await read(`/proc/self/${kind}_map`)).matchAll(/(\d+) +\d+ +(\d+)/g)].map(
    ([, first, count]) => ({ first: Number(first), end: Number(first) + Number(count) }),
  );
  return ranges.length === 0 || ranges[0]?.end === ALL_IDS ? undefined : ranges;
}

export async function isInUserNamespace(read: Reader = textOrEmpty): Promise<boolean> {
  return (await mappedIds('uid', read)) !== undefined;
}

/**
 * Returns the lowest OOM score that this node can assign. Going below the parent's score requires
 * CAP_SYS_RESOURCE in the host's user namespace.
 */
export async function lowestOomScore(read: Reader = textOrEmpty): Promise<number> {
  const [, mask = '0'] = /^CapEff:\s*([0-9a-f]+)$/m.exec(await read('/proc/self/status')) ?? [];
  const hasCapability = ((BigInt(`0x${mask}`) >> CAP_SYS_RESOURCE) & 1n) === 1n;
  if (hasCapability && !(await isInUserNamespace(read))) return -1000;
  return Math.max(0, Number(await read('/proc/self/oom_score_adj')));
}

/**
 * Returns an error message if the pod uses a UID or GID that is not mapped on this node. The kernel would
 * only report "invalid argument".
 */
export async function unmappedIdProblem(
  { spec }: Pick<PodObject, 'spec'>,
  read: Reader = textOrEmpty,
): Promise<string | undefined> {
  const { fsGroup, supplementalGroups = [] } = spec.securityContext ?? {};
  const contexts = [spec, ...spec.containers, ...(spec.initContainers ?? [])].map(
    ({ securityContext }) => securityContext,
  );
  const fields = [
    ['runAsUser', 'uid', contexts.map((context) => context?.runAsUser)],
    ['runAsGroup', 'gid', contexts.map((context) => context?.runAsGroup)],
    ["a volume's user", 'uid', volumeUsers(spec)],
    ['fsGroup', 'gid', [fsGroup]],
    ['supplementalGroups', 'gid', supplementalGroups],
  ] as const;
  for (const [field, kind, ids] of fields) {
    const ranges = await mappedIds(kind, read);
    if (ranges === undefined) continue;
    const id = ids.find(
      (id) => id !== undefined && !ranges.some(({ first, end }) => id >= first && id < end),
    );
    const last = Math.max(...ranges.map(({ end }) => end - 1));
    if (id !== undefined)
      return `${field} ${id} is out of range: this node's rootless engine has ids up to ${last} (see /etc/sub${kind} on the host)`;
  }
  return undefined;
}

function volumeUsers({ volumes = [] }: PodObject['spec']): (number | undefined)[] {
  type Source = { defaultUser?: number; user?: number; items?: readonly Source[] } | undefined;
  const sources = volumes.flatMap(({ configMap, secret, downwardAPI, projected }) => [
    configMap ?? secret ?? downwardAPI ?? projected,
    ...(projected?.sources ?? []).flatMap(Object.values),
  ]) as Source[];
  return sources.flatMap((one) => [one, ...(one?.items ?? [])]).map((one) => one?.user ?? one?.defaultUser);
}
