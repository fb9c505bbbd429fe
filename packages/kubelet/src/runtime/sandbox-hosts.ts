import { hostNetworkHostsFile, hostsFile } from '../core/hosts-file.ts';
import type { PodSandboxConfig } from '../core/runtime.ts';
import { textOrEmpty } from '../files.ts';

/** Returns the content of a pod's /etc/hosts. */
export async function sandboxHosts(config: PodSandboxConfig, ips: readonly string[]): Promise<string> {
  return config.namespaces.hostNetwork
    ? hostNetworkHostsFile(await textOrEmpty('/etc/hosts'), config.hostAliases)
    : hostsFile({ ...config, ips });
}
