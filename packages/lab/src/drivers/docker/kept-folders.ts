/**
 * The folders of a node's container that are volumes, so that they outlast a container that Compose or
 * `docker system prune` removes. None of them may contain the image's programs, because a volume would keep
 * the old ones after an update. That rules out `/opt`.
 */
import { hostedBy } from '../../core/control-plane-pods.ts';
import { describeLab } from '../../core/description.ts';
import { isWithin } from '../../core/mounts.ts';
import type { LabPlan, MemberPlan } from '../../core/plan.ts';

export const NODE_MANIFESTS = '/etc/kubernetes';

export const KEPT_FOLDERS: readonly string[] = [
  '/data',
  NODE_MANIFESTS,
  '/home',
  '/mnt',
  '/opt/local-path-provisioner',
  '/root',
  '/srv',
  '/tmp',
  '/var',
];

/** Returns the folders for which this node has a volume. The others are mounted from elsewhere. */
export function keptFolders(plan: LabPlan, node: MemberPlan): string[] {
  const mounted = (node.node?.mounts ?? []).map(({ containerPath }) => containerPath);
  if (describeLab(plan).hasSystemd || hostedBy(plan, node.name).length > 0) mounted.push(NODE_MANIFESTS);
  return KEPT_FOLDERS.filter((folder) => !mounted.some((path) => isWithin(folder, path)));
}

/** Returns the name of a folder's volume, given that of the node's data volume. */
export function keptVolumeName(dataVolume: string, folder: string): string {
  return dataVolume + folder.replaceAll('/', '_');
}
