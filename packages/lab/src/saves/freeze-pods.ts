/**
 * Freezes pods while their files are read or replaced. A database can recover from files that were all read
 * at one point in time, as after a power failure, but not from a mix of older and newer files.
 *
 * FREEZE-1: no pod stays frozen. A freeze lasts only while this process renews it, by touching the cgroup's
 * freezer file. Otherwise the kubelet thaws the pod: see its `frozen-pods.ts`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { harmless } from '@kubelab/component-base/errors';
import type { Place } from '../drivers/volume-archive.ts';

const RENEW_MS = 1000;

interface FreezeOptions {
  /** If true, the pods' processes are killed instead of resumed, and the kubelet restarts them. */
  readonly kills?: boolean;
  readonly cgroups?: string;
}

/**
 * A script that freezes the cgroups of the pods with the given UIDs, and prints a line. Each line of input
 * renews the freeze, and the end of the input thaws the pods, also if the caller is killed. It fails if a pod
 * was thawed earlier. Pods on a stopped or hollow node have no cgroups.
 *
 * With cgroup v1, a process that is in `vfork` keeps its cgroup in FREEZING until the request is repeated.
 */
const FREEZE = `trap '' INT TERM HUP PIPE
set -f; IFS='
'
node=$1 ending=$2 && shift 2
if [ -d "$0/freezer" ]; then root=$0/freezer name=freezer.state frozen=FROZEN thawed=THAWED
else root=$0 name=cgroup.freeze frozen=1 thawed=0; fi
groups=$(find "$root" -type d -path "*$node/*kubepods*/pod*" -prune | grep -F "$(printf '/pod%s\\n' "$@")")

files=
trap 'for file in $files; do echo $thawed >"$file"; done' EXIT
for group in $groups; do echo $frozen >"$group/$name" && files=$files$group/$name$IFS; done
[ -n "$files" ] || exit 0
for _ in $(seq 250); do
  touch -c $files
  settled=true
  for file in $files; do
    grep -qsx -e FREEZING -e 'frozen 0' "$file" "\${file%/*}/cgroup.events" || continue
    settled=false
    echo $frozen >"$file"
  done
  $settled && break
  sleep 0.02
done

echo
while read -r _; do touch -c $files; done
grep -qsx $thawed $files && code=1 || code=0
[ "$ending" != kill ] || for pid in $(find $groups -name cgroup.procs -exec cat {} +); do
  [ "$pid" = 0 ] || kill -9 "$pid"
done
exit $code`;

/**
 * Freezes a node's pods until the result is disposed, which throws if they have not been frozen all the time.
 * Pods keep running if the node does not permit freezing.
 */
export async function freezePods(
  { name, via, node }: Place,
  uids: readonly string[],
  { kills = false, cgroups = '/sys/fs/cgroup' }: FreezeOptions = {},
): Promise<AsyncDisposable> {
  const freeze = new AsyncDisposableStack();
  if (uids.length === 0 || node?.hasContainers !== true) return freeze;

  const words = [cgroups, node.cgroup === undefined ? '' : `/${node.cgroup}`, kills ? 'kill' : 'resume'];
  const [command = '', ...args] = [...via, 'sh', '-c', FREEZE, ...words, ...uids];
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'ignore'], detached: true });
  child.stdin.on('error', harmless('the exit code reports a script that has ended early'));
  const closed = once(child, 'close');
  const isFrozen = await Promise.race([
    once(child.stdout, 'data').then(() => true),
    closed.then(() => false),
  ]);
  if (!isFrozen) return freeze;

  const renewal = setInterval(() => child.stdin.write('\n'), RENEW_MS);
  freeze.defer(async () => {
    clearInterval(renewal);
    child.stdin.destroy();
    const [code] = (await closed) as [number | null];
    if (code !== 0)
      throw new Error(
        `the pods on ${name} did not stay frozen while their data was copied, ` +
          'because this command was suspended or the node went down. Run the command again',
      );
  });
  return freeze;
}
