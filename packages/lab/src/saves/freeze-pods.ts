/**
 * Freezes pods while their files are read or replaced. A database can recover from files that were all read at
 * one point in time, as after a power failure, but not from a mix of older and newer files.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { harmless } from '@kubelab/component-base/errors';
import type { Place } from '../drivers/volume-archive.ts';

interface FreezeOptions {
  /** If true, the pods' processes are killed instead of resumed, and the kubelet restarts them. */
  readonly kills?: boolean;
  readonly cgroups?: string;
}

/**
 * A script that freezes the cgroups of the pods with the given UIDs, prints a line, and thaws them when its input
 * is closed. That also happens if the caller is killed. Pods on a stopped or hollow node have no cgroups.
 */
const FREEZE = `trap '' INT TERM HUP PIPE
node=$1 ending=$2 && shift 2
if [ -d "$0/freezer" ]; then root=$0/freezer file=freezer.state frozen=FROZEN thawed=THAWED
else root=$0 file=cgroup.freeze frozen=1 thawed=0; fi
groups=$(find "$root" -type d -path "*$node/*kubepods*/pod*" -prune | grep -F "$(printf '/pod%s\\n' "$@")") || exit 0
each() { printf '%s\\n' "$groups" | while read -r group; do "$@"; done; }
write() { echo "$1" >"$group/$file"; }
settle() {
  for _ in $(seq 250); do grep -qsx -e FREEZING -e 'frozen 0' "$group/$file" "$group/cgroup.events" || break; sleep 0.02; done
}
end() { for pid in $(find "$group" -name cgroup.procs -exec cat {} +); do [ "$pid" = 0 ] || kill -9 "$pid"; done; }
! each write $frozen || each settle
echo
cat
[ "$ending" != kill ] || each end
each write $thawed`;

/** Freezes a node's pods until the result is disposed. Pods keep running if the node does not permit freezing. */
export async function freezePods(
  { via, node }: Place,
  uids: readonly string[],
  { kills = false, cgroups = '/sys/fs/cgroup' }: FreezeOptions = {},
): Promise<AsyncDisposable> {
  if (uids.length === 0 || node?.hasContainers !== true) return new AsyncDisposableStack();

  const words = [
    cgroups,
    node?.cgroup === undefined ? '' : `/${node.cgroup}`,
    kills ? 'kill' : 'resume',
    ...uids,
  ];
  const [command = '', ...args] = [...via, 'sh', '-c', FREEZE, ...words];
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'ignore'], detached: true });
  child.stdin.on('error', harmless('the script has found no pods'));
  const closed = once(child, 'close');
  await Promise.race([once(child.stdout, 'data'), closed]);

  return {
    async [Symbol.asyncDispose]() {
      child.stdin.destroy();
      await closed;
    },
  };
}
