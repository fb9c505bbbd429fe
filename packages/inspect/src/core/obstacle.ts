export interface LabMember {
  readonly name: string;
  readonly kind: string;
  readonly state: string;
  readonly isCut?: boolean | undefined;
}

const TITLES: Readonly<Record<string, string>> = {
  scheduler: 'scheduler',
  'controller-manager': 'controller manager',
};

/** Explains why the cluster cannot recover from a fault on its own, and what to do about it. Returns undefined if it can recover. */
export function obstacle(members: readonly LabMember[], harmed: string): string | undefined {
  const able = (kind: string) =>
    members.filter((member) => member.kind === kind && member.state === 'running' && member.isCut !== true)
      .length;
  const has = (kind: string) => members.some((member) => member.kind === kind);
  const stores = members.filter(({ kind }) => kind === 'etcd').length;
  const kind = members.find(({ name }) => name === harmed)?.kind ?? '';
  if (has('etcd') && able('etcd') * 2 <= stores)
    return `No quorum: ${able('etcd')} of ${stores} etcd members are reachable. Writes are blocked until a majority is available.`;
  if (has('apiserver') && able('apiserver') === 0)
    return 'No API server is reachable, so the cluster cannot react until one is back.';
  const needed = kind === 'node' ? ['controller-manager', 'scheduler'] : [kind];
  const missing = needed.find((each) => TITLES[each] !== undefined && has(each) && able(each) === 0);
  return missing === undefined
    ? undefined
    : `There is no other ${TITLES[missing]} to take over, so this is blocked until one is back.`;
}
