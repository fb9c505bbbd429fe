/**
 * Frees the disk space of pods that are about to be deleted. Their deletion itself needs space, in etcd and
 * in the runtime.
 */
import { harmless } from '@kubelab/component-base/errors';
import { type NodeFiles, podOfLogs, type PodOnNode } from './node-script.ts';

const PIDS = `pids_of() { for uid; do grep -lsF "/pod$uid/" /proc/[0-9]*/cgroup; done | cut -d/ -f3; }
`;

/** Also empties the deleted files that the processes hold open. A process may exit at any moment. */
const STOP = `${PIDS}for pid in $(pids_of "$@"); do
  kill -STOP $pid
  find -L /proc/$pid/fd -maxdepth 1 -type f -links 0 -exec truncate -c -s 0 {} +
done 2>/dev/null || true`;
const CONTINUE = `${PIDS}kill -CONT $(pids_of "$@") 2>/dev/null || true`;

/** Files are emptied first, because one that is open keeps its space when it is deleted. */
const FREE = `for uid; do
  folders_of "$uid" | while read -r kind path; do
    case $kind in
      logs) find "$path" -xdev -type f -name '*.log*' -exec truncate -c -s 0 {} + ;;
      *) find "$path" -xdev -type f -size +64k -exec truncate -c -s 0 {} + && find "$path" -xdev -mindepth 1 -delete ;;
    esac || exit
  done || exit
done`;

/**
 * Empties the pods' `emptyDir` volumes, writable layers and logs. Their processes are stopped until the
 * result is disposed, so that they cannot fill the disk again. If they were killed, the kubelet would restart
 * them.
 */
export async function freePods(node: NodeFiles, uids: readonly string[]): Promise<AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  if (node.isRunning) {
    cleanup.defer(async () => {
      await node.run(CONTINUE, ...uids).catch(harmless('a node that has restarted has no stopped processes'));
    });
    await node.run(STOP, ...uids);
  }

  await node.run(FREE, ...uids);
  return cleanup.move();
}

/** Lists the pods that have run on the node. Static pods are left out, because they cannot be deleted. */
export async function podsOn(node: NodeFiles): Promise<PodOnNode[]> {
  // With the Docker runtime, most pods have no log folder, so their containers' labels give the same names.
  const format = ['namespace', 'name', 'uid'].map((key) => `{{.Label "io.kubernetes.pod.${key}"}}`).join('_');
  const script = `[ ! -d "$data/log/pods" ] || ls "$data/log/pods" || exit
[ "$runtime" != docker ] || docker -H unix:///run/docker.sock ps --all --format "$1"`;
  const names = new Set((await node.run(script, format)).split('\n'));
  return [...names].flatMap((name) => podOfLogs(name) ?? []).filter(isDeletable);
}

/** The UID of a static pod is a hash, and that of a node's own process is the node's name. */
export const isDeletable = ({ uid }: PodOnNode) => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(uid);
