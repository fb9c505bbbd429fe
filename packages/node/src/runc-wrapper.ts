/** Lets containerd start containers on a node that lacks cgroups or the cpu controller. Pure. */

export interface NodeCgroups {
  /** False if the node cannot create cgroups. */
  readonly isWritable: boolean;
  readonly missing: readonly string[];
}

/**
 * Returns a wrapper script that containerd runs instead of runc, or undefined if none is needed.
 *
 * The script removes the CPU settings from a container's `config.json`. If cgroups are read-only, it also
 * removes the cgroup path. A wrapper is needed because containerd always writes these fields, and only
 * containerd 1.x has an option to prevent that.
 */
export function runcWrapper({ isWritable, missing }: NodeCgroups): string | undefined {
  if (!missing.includes('cpu')) return undefined;
  // If cgroups are read-only, clear the cgroup path and use rootless mode. runc then starts the container
  // even though it cannot create a cgroup.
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
