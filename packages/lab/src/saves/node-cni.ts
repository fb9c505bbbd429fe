/** Saves and restores the CNI plugin that the user has installed on the nodes of a lab with `--cni none`. */
import { lacksCniPlugin } from '@kubelab/api';
import { type MemberPlan, membersOf } from '../core/plan.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { run } from '../run.ts';
import { nodeOf, NODES, type Objects } from './core/objects.ts';

export interface NodeCni {
  /**
   * Identifies the network configurations and the names of all files. It ignores other contents, because
   * plugins rotate their tokens.
   */
  readonly digest: string;
  /** The file names in /opt/cni/bin, separated by spaces. The programs themselves are too large to save. */
  readonly programs: string;
  /** /etc/cni/net.d as a base64 archive. */
  readonly archive: string;
}

/** The state of each node that was running, by node name. */
export type NodeCnis = Readonly<Record<string, NodeCni>>;

const NO_PLUGIN: NodeCni = { digest: '', programs: '', archive: '' };
/** The folders in which plugins keep state that they recreate when they start. */
const STATE_FOLDERS = ['/var/lib/calico', '/var/lib/cilium', '/var/lib/weave'];
/**
 * Exists from a restore until the node restarts. It changes the digest, so that the next reset finishes an
 * interrupted one.
 */
const NEEDS_RESTART = '/run/kubelab/cni-restored';

// Both scripts work in the node's data folder, from which the node mounts the CNI folders. They never reach a
// folder that the user mounted.
const READ = `set -e
export LC_ALL=C
mkdir -p "$1/cni/bin" "$1/cni/net.d" && cd "$1/cni"
{ ls bin net.d; cat net.d/*.conf net.d/*.conflist net.d/*.json ${NEEDS_RESTART} || true; } 2>/dev/null | sha256sum | cut -c 1-64
echo $(ls bin)
tar -C net.d -czf - . | base64 -w0`;

/**
 * Programs that the save does not list are moved to the folder `removed`, from which an undo takes them back.
 */
const RESTORE = `set -e
mkdir -p "$1/cni/removed" "$1/cni/state" "$(dirname ${NEEDS_RESTART})" && cd "$1/cni"
saved=" $2 "
shift 2
echo yes >${NEEDS_RESTART}
for name in $(ls bin); do case $saved in *" $name "*) ;; *) rm -rf --one-file-system "removed/$name" && mv "bin/$name" removed ;; esac; done
for name in $(ls removed); do case $saved in *" $name "*) [ -e "bin/$name" ] || mv "removed/$name" bin ;; esac; done
find net.d state -xdev -mindepth 1 -delete
rm -rf --one-file-system "$@"
archive=$(cat)
[ -z "$archive" ] || echo "$archive" | base64 -d | tar -C net.d -xzpf -`;

/** Reads the state of each running node. */
export async function cnisOf(lab: OpenLab): Promise<NodeCnis | undefined> {
  const { plan, driver } = lab;
  if (plan.cni !== 'none') return undefined;
  const states = await driver.status(lab);
  const running = membersOf(plan, 'node').filter(({ name }) => states.get(name)?.state === 'running');
  const cnis = running.map(async (node) => {
    const words = await driver.shellCommand(lab, node, [
      'sh',
      '-c',
      READ,
      'sh',
      driver.pathsOf(lab, node).data,
    ]);
    const [digest = '', programs = '', archive = ''] = (await run(words, '')).split('\n');
    return [node.name, { digest, programs, archive }] as const;
  });
  return running.length === 0 ? undefined : Object.fromEntries(await Promise.all(cnis));
}

/**
 * Returns the nodes whose plugin differs from the save, each with its saved state. If the save has no state
 * for a node, the saved Node object may still show that it had no plugin.
 */
export async function changedCnis(
  lab: OpenLab,
  saved: NodeCnis | undefined,
  objects: Objects,
): Promise<Map<MemberPlan, NodeCni>> {
  const live = (await cnisOf(lab)) ?? {};
  return new Map(
    membersOf(lab.plan, 'node').flatMap((node) => {
      const hadNone = lacksCniPlugin(nodeOf(objects.get(NODES + node.name))?.status?.conditions);
      const wanted = saved?.[node.name] ?? (hadNone ? NO_PLUGIN : undefined);
      const digest = live[node.name]?.digest;
      return wanted === undefined || digest === undefined || digest === wanted.digest
        ? []
        : [[node, wanted] as const];
    }),
  );
}

/**
 * Restores the plugin's files, and restarts the nodes with a new network stack, which has none of the
 * plugin's links, routes and rules.
 */
export async function restoreCnis(lab: OpenLab, changed: ReadonlyMap<MemberPlan, NodeCni>): Promise<void> {
  const { driver } = lab;
  for (const [node, { programs, archive }] of changed) {
    const mounts = (node.node?.mounts ?? []).map(({ containerPath }) => containerPath.replace(/\/*$/, '/'));
    const folders = STATE_FOLDERS.filter(
      (folder) => !mounts.some((mount) => mount.startsWith(`${folder}/`) || folder.startsWith(mount)),
    );
    const words = ['sh', '-c', RESTORE, 'sh', driver.pathsOf(lab, node).data, programs, ...folders];
    await run(await driver.shellCommand(lab, node, words), archive);
    await driver.kill(lab, node);
    await driver.renewNetwork?.(lab, node);
  }
  await driver.start(lab, [...changed.keys()]);
}
