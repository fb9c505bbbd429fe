/** The control plane as static pods in containers: the manifests, with the paths and images that a member's pod needs. */
import { memberManifest } from '../../core/control-plane-pods.ts';
import { memberCommand } from '../../core/member-command.ts';
import type { MemberPlan } from '../../core/plan.ts';
import type { DriverLab } from '../driver.ts';
import { manifestToPlace, SYSTEM_FOLDERS, writeManifest } from '../manifest-files.ts';
import { newestLog } from '../newest-log.ts';
import { HOSTED_PATHS } from './containers.ts';
import { IMAGE_PROGRAM } from './image.ts';

export async function placeManifest(lab: DriverLab, member: MemberPlan): Promise<void> {
  const config = HOSTED_PATHS.config(member.name);
  const words = memberCommand(lab.plan, member, { config, data: HOSTED_PATHS.data });
  // The node has more than one address, and only it knows which of them the others know.
  if (member.kind === 'apiserver') words.push('--advertise-address=$(HOST_IP)');
  const manifest = memberManifest(lab.plan, member, {
    command: ['/bin/sh', IMAGE_PROGRAM.start, ...words],
    env: [
      { name: 'HOST_IP', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
      { name: 'PATH', value: '/usr/local/bin:/usr/bin:/bin' },
      { name: 'NODE_COMPILE_CACHE', value: `${IMAGE_PROGRAM.folder}/.cache` },
      { name: 'MALLOC_ARENA_MAX', value: '1' },
    ],
    folders: [...SYSTEM_FOLDERS, IMAGE_PROGRAM.folder, config],
    writable: member.kind === 'etcd' ? [HOSTED_PATHS.data] : [],
  });
  await writeManifest(lab, member, await manifestToPlace(lab, member, manifest));
}

/** The words that show the log of a member's newest container, which its node's engine keeps. */
export function hostedLog(node: string, pod: string, isContainerd: boolean, follow: boolean): string[] {
  const onNode = ['docker', 'exec', node];
  if (isContainerd) {
    const files = `/var/log/pods/kube-system_${pod}_*/*/*.log`;
    return [...onNode, 'sh', '-c', newestLog(files, follow)];
  }
  const engine = 'docker -H unix:///run/docker.sock';
  // The pod's first container only holds its namespaces and writes no log.
  const newest = `$(${engine} ps --all --format '{{.Names}}' --filter name=_${pod}_kube-system_ | grep -v ^k8s_POD | head -n 1)`;
  return [...onNode, 'sh', '-c', `${engine} logs ${follow ? '--follow --tail 100 ' : ''}${newest} 2>&1`];
}
