/** Runs shell scripts on the files of a node. They need neither the API nor free disk space. */
import { describeLab } from '../core/description.ts';
import { membersOf } from '../core/plan.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { run } from '../run.ts';

export interface NodeFiles {
  readonly name: string;
  readonly isRunning: boolean;
  /** Runs a script that can use `$data`, the node's data folder, and the function `folders_of`. */
  run(script: string, ...args: readonly string[]): Promise<string>;
}

export interface PodOnNode {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Parses the name of a pod's folder in `/var/log/pods`. */
export function podOfLogs(folder: string): PodOnNode | undefined {
  const [namespace = '', name = '', uid] = folder.split('_');
  return uid === undefined ? undefined : { namespace, name, uid };
}

/** Measuring a disk with millions of files takes a while. */
const TIMEOUT_MS = 120_000;

/**
 * `folders_of UID` prints the kind and path of each folder that is deleted with the pod. It skips an
 * `emptyDir` that is in memory or has a mount in it. The writable layers of containers are only found on a
 * running node.
 */
const PRELUDE = `data=$0 runtime=$1 && shift
folders_of() {
  for each in "$data/kubelet/pods/$1"/volumes/kubernetes.io~empty-dir/*; do
    [ ! -d "$each" ] || grep -qF -e "\${each#"$data"} " -e "\${each#"$data"}/" /proc/self/mountinfo || echo "emptyDir $each"
  done
  for each in "$data"/log/pods/*_"$1"; do [ ! -d "$each" ] || echo "logs $each"; done
  case $runtime in
    containerd)
      for id in $(ctr -n k8s.io containers list -q "labels.\\"io.kubernetes.pod.uid\\"==$1"); do
        ctr -n k8s.io snapshots mounts / "$id" | sed -n 's|.*upperdir=\\(.*/fs\\),lowerdir=.*|layer \\1|p'
      done ;;
    docker)
      docker -H unix:///run/docker.sock ps -aq --filter "label=io.kubernetes.pod.uid=$1" |
        xargs -r docker -H unix:///run/docker.sock inspect -f 'layer {{.GraphDriver.Data.UpperDir}}
logs /var/lib/docker/containers/{{.Id}}' | grep ' /' ;;
  esac 2>/dev/null
}
`;

/**
 * Returns the nodes whose files can be reached: those that run, and those whose data is in the lab's folder.
 */
export async function nodeFilesOf(lab: OpenLab): Promise<NodeFiles[]> {
  const { plan, driver } = lab;
  const { hasContainers, keepsDataInVolumes, runtime } = describeLab(plan);
  if (!hasContainers) return [];
  const states = await driver.status(lab);

  const nodes = membersOf(plan, 'node').map(async (node): Promise<NodeFiles[]> => {
    const isRunning = states.get(node.name)?.state === 'running';
    if (!isRunning && keepsDataInVolumes) return [];

    // Without a runtime's name, the script cannot reach the host's own containerd or Docker by mistake.
    const via = isRunning ? await driver.shellCommand(lab, node, []) : [];
    const known = [driver.pathsOf(lab, node).data, isRunning ? runtime : 'none'];
    const runScript: NodeFiles['run'] = (script, ...args) =>
      run([...via, 'sh', '-c', PRELUDE + script, ...known, ...args], '', TIMEOUT_MS);
    return [{ name: node.name, isRunning, run: runScript }];
  });
  return (await Promise.all(nodes)).flat();
}
