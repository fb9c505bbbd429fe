/** The released path `drivers/docker/hosted`. In `released-paths.ts`, these names are those of netns. */
import { newestLog } from '../released.ts';

export { prepareHosts } from '../static-pods.ts';
export { placeManifest } from './static-pods.ts';

/** Returns the command that prints the log of a static pod's newest container. */
export function hostedLog(node: string, pod: string, isContainerd: boolean, follow: boolean): string[] {
  const shell = ['docker', 'exec', node, 'sh', '-c'];
  if (isContainerd) return [...shell, newestLog(`/var/log/pods/kube-system_${pod}_*/*/*.log`, follow)];
  const engine = 'docker -H unix:///run/docker.sock';
  const names = `${engine} ps --all --format '{{.Names}}' --filter name=_${pod}_kube-system_`;
  const newest = `$(${names} | grep -v ^k8s_POD | head -n 1)`;
  return [...shell, `${engine} logs ${follow ? '--follow --tail 100 ' : ''}${newest} 2>&1`];
}
