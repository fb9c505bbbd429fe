/** Lets containerd start containers on a node that lacks cgroups or the cpu controller. Pure. */

export interface NodeCgroups {
  /** False if the node cannot create cgroups. */
  readonly isWritable: boolean;
  readonly missing: readonly string[];
}

/**
 * Returns the script that containerd runs instead of runc, or undefined if none is needed. containerd gives every container a cgroup path
 * and CPU settings, and only its 1.x versions have an option to disable that, so the script removes them from the container's
 * `config.json`.
 */
export function runcWrapper({ isWritable, missing }: NodeCgroups): string | undefined {
  if (!missing.includes('cpu')) return undefined;
  // In rootless mode, runc runs a container that has no cgroup path even if it cannot create a cgroup.
  const edits = [
    's/"cpu":{[^}]*}/"cpu":{}/',
    ...(isWritable ? [] : ['s/"cgroupsPath":"[^"]*"/"cgroupsPath":""/']),
  ];
  return `#!/bin/sh
for word; do
  [ "$last" != --bundle ] || sed -i '${edits.join('; ')}' "$word/config.json"
  ${missing.includes('memory') ? '[ "$word" != update ] || exit 0' : ''}
  last=$word
done
exec runc ${isWritable ? '' : '--rootless=true '}"$@"
`;
}
