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

const countOf = (members: readonly LabMember[], kind: string) =>
  members.filter((each) => each.kind === kind).length;
const ableOf = (members: readonly LabMember[], kind: string) =>
  countOf(
    members.filter(({ state, isCut }) => state === 'running' && isCut !== true),
    kind,
  );

/** Explains why the API does not work, if that follows from the states of the members. */
export function outage(members: readonly LabMember[]) {
  const [able, stores] = [ableOf(members, 'etcd'), countOf(members, 'etcd')];
  if (stores > 0 && able * 2 <= stores) {
    const text = `${able} of ${stores} etcd members are reachable. Writes are blocked until a majority is available.`;
    return { kind: 'etcd', headline: 'etcd has lost its quorum.', text };
  }
  if (countOf(members, 'apiserver') > 0 && ableOf(members, 'apiserver') === 0)
    return {
      kind: 'apiserver',
      headline: 'No API server is reachable.',
      text: 'The cluster cannot react until one is back.',
    };
  return undefined;
}

/**
 * Explains why the cluster cannot recover from a fault on its own, and what to do about it. Returns undefined
 * if it can recover.
 */
export function obstacle(members: readonly LabMember[], harmed: string): string | undefined {
  const down = outage(members);
  if (down !== undefined) return `${down.kind === 'etcd' ? 'No quorum:' : down.headline} ${down.text}`;

  const kind = members.find(({ name }) => name === harmed)?.kind ?? '';
  const needed = kind === 'node' ? ['controller-manager', 'scheduler'] : [kind];
  const missing = needed.find(
    (each) => TITLES[each] !== undefined && countOf(members, each) > 0 && ableOf(members, each) === 0,
  );
  return missing === undefined
    ? undefined
    : `There is no other ${TITLES[missing]} to take over, so this is blocked until one is back.`;
}
