import { createHash } from 'node:crypto';
import { UsageError } from '@kubelab/component-base';

/**
 * A member as specified by the flags. Its id is derived from its peer URLs and the cluster token, so all
 * members compute the same id.
 */
export interface InitialMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly id: number;
  /** The id as Raft and the logs use it: hexadecimal, as etcdctl prints it. */
  readonly raftId: string;
}

export interface InitialCluster {
  readonly id: number;
  readonly members: readonly InitialMember[];
  readonly self: InitialMember;
}

/**
 * Parses `--initial-cluster`: `etcd-1=https://10.0.0.1:2380,etcd-2=…`. A name with several URLs occurs
 * several times.
 */
export function parseInitialCluster(
  initialCluster: readonly string[],
  name: string,
  token: string,
): InitialCluster {
  const urls = new Map<string, string[]>();
  for (const part of initialCluster) {
    const equals = part.indexOf('=');
    if (equals <= 0) throw new UsageError(`invalid --initial-cluster: "${part}" is not of the form name=url`);
    const member = part.slice(0, equals);
    urls.set(member, [...(urls.get(member) ?? []), part.slice(equals + 1)]);
  }
  const members = [...urls].map(([member, peerUrls]): InitialMember => {
    const id = hash53(`${peerUrls.toSorted().join(',')} ${token}`);
    return { name: member, peerUrls, id, raftId: id.toString(16) };
  });
  const self = members.find((member) => member.name === name);
  if (self === undefined) throw new UsageError(`--initial-cluster has no member named "${name}"`);
  const ids = members.map(({ raftId }) => raftId).toSorted();
  if (new Set(ids).size !== ids.length)
    throw new UsageError('two members of --initial-cluster have the same URLs');
  return { id: hash53(ids.join(' ')), members, self };
}

/**
 * Derives the id of a restored cluster from the snapshot digest, so that only members restored from the same
 * snapshot can join.
 */
export function restoredClusterId(id: number, snapshotDigest: string): number {
  return hash53(`${id} ${snapshotDigest}`);
}

/**
 * Generates the id of a member that is added to an existing cluster. As in etcd, the id depends on the time,
 * so that ids are never reused.
 */
export function newMemberId(peerUrls: readonly string[], nowMs: number): string {
  return hash53(`${peerUrls.toSorted().join(',')} ${Math.floor(nowMs)}`).toString(16);
}

/** Returns a nonzero 53-bit hash, so that ids can be represented exactly as JavaScript numbers. */
function hash53(text: string): number {
  const digest = createHash('sha256').update(text).digest();
  return Number(digest.readBigUInt64BE() >> 11n) || 1;
}
