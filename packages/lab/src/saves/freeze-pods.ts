/**
 * Freezes the pods that use volumes while a save copies their files. A database can recover from files that
 * were all read at one point in time, as after a power failure, but not from a mix of older and newer files.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Pod } from '@kubelab/api';
import type { Place } from '../drivers/volume-archive.ts';

/** A default liveness probe restarts a container that has not responded for more than 20 seconds. */
const FROZEN_SECONDS_MAX = 20;
/** The exit code of `timeout` when the time is up. */
const TIMED_OUT = 124;

interface FreezeOptions {
  /** Called on disposal if pods could not be frozen, or were thawed earlier because the time was up. */
  readonly warn?: ((line: string) => void) | undefined;
  readonly cgroups?: string;
  readonly seconds?: number;
}

/**
 * A script that freezes the cgroups of the pods with the given UIDs, prints a line, and thaws them when its input
 * is closed. That also happens if the save is killed. Pods on a stopped or hollow node have no cgroups.
 */
const FREEZE = `trap '' INT TERM HUP PIPE
seconds=$1 && shift
if [ -d "$0/freezer" ]; then root=$0/freezer file=freezer.state frozen=FROZEN thawed=THAWED
else root=$0 file=cgroup.freeze frozen=1 thawed=0; fi
groups=$(find "$root" -type d -path '*/kubepods*/pod*' -prune | grep -F "$(printf '/pod%s\\n' "$@")") || exit 0
write() { printf '%s\\n' "$groups" | while read -r group; do echo "$1" > "$group/$file"; done; }
write $frozen
echo
timeout "$seconds" cat
status=$?
write $thawed
exit $status`;

/** Freezes the pods until the result is disposed. Pods keep running on a node that does not permit freezing. */
export async function freezePods(
  places: readonly Place[],
  pods: readonly Pod[],
  { warn, cgroups = '/sys/fs/cgroup', seconds = FROZEN_SECONDS_MAX }: FreezeOptions = {},
): Promise<AsyncDisposable> {
  const scripts = places.flatMap(({ name, via }) => {
    const uids = pods.flatMap(({ metadata, spec }) => (spec.nodeName === name ? (metadata.uid ?? []) : []));
    if (uids.length === 0) return [];
    const [command = '', ...args] = [...via, 'sh', '-c', FREEZE, cgroups, String(seconds), ...uids];
    const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'ignore'], detached: true });
    return [{ name, child, closed: once(child, 'close') }];
  });
  await Promise.all(scripts.map(({ child, closed }) => Promise.race([once(child.stdout, 'data'), closed])));
  return {
    async [Symbol.asyncDispose]() {
      for (const { child } of scripts) child.stdin.destroy();
      await Promise.all(scripts.map(({ closed }) => closed));
      for (const { name, child } of scripts)
        if (child.exitCode !== 0 && child.exitCode !== TIMED_OUT)
          warn?.(
            `warning: could not freeze the pods on ${name}, so a database in this save may be inconsistent.`,
          );
      const nodes = scripts.flatMap(({ name, child }) => (child.exitCode === TIMED_OUT ? name : []));
      if (nodes.length > 0)
        warn?.(
          `warning: the pods on ${nodes.join(', ')} resumed after ${seconds} s, before all volumes were copied, ` +
            'so a database in this save may be inconsistent. To avoid this, scale it to 0 before saving.',
        );
    },
  };
}
