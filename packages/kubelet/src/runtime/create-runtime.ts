/**
 * Selects the implementation of core/runtime.ts: a CRI runtime such as containerd, Docker, or the hollow
 * runtime, which only simulates containers.
 *
 * In Kubernetes: `PreInitRuntimeService` in pkg/kubelet/kubelet.go. It only supports CRI, so Docker needs the
 * adapter cri-dockerd there.
 */
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import type { KubeletContext } from '../context.ts';
import type { Runtime } from '../core/runtime.ts';
import { logLimits } from './log-limits.ts';

export interface RuntimeChoice extends Pick<KubeletContext, 'flags' | 'nodeName' | 'clock'> {
  readonly podCidr: () => string | undefined;
}

/** Creates the selected runtime, and imports only that runtime's code. */
export async function createRuntime({ flags, nodeName, clock, podCidr }: RuntimeChoice): Promise<Runtime> {
  const endpoint = flags['container-runtime-endpoint'];
  if (endpoint === 'hollow') {
    const { HollowRuntime } = await import('./hollow/hollow-runtime.ts');
    return new HollowRuntime({ clock, podCidr });
  }
  if (!endpoint.startsWith('unix://')) {
    throw new Error(`--container-runtime-endpoint: "${endpoint}" is neither "hollow" nor unix://<socket>`);
  }
  if (isCriEndpoint(endpoint)) {
    const { criRuntime } = await import('./cri/cri-runtime.ts');
    // If `--cgroup-root` is `/`, let the runtime choose the parent cgroup, because containers cannot be
    // placed directly in the root cgroup.
    const cgroupParent = flags['cgroup-root'] === '/' ? undefined : flags['cgroup-root'];
    const folders = { logRoot: flags['pod-logs-dir'], stateDir: flags['root-dir'] };
    const streamsLists = new FeatureGates(flags['feature-gates']).enabled('CRIListStreaming');
    return criRuntime({ ...folders, endpoint, nodeName, clock, cgroupParent, streamsLists });
  }
  const { dockerRuntime } = await import('./docker/docker-runtime.ts');
  const families = () => splitList(podCidr() ?? '0.0.0.0/0').map(ipFamilyOf);
  const managesNetwork = flags['manage-network'];
  return dockerRuntime({ endpoint, nodeName, clock, families, managesNetwork, logLimits: logLimits(flags) });
}

/** Recognizes CRI runtimes by the usual names of their sockets, because the socket may not exist yet. */
export function isCriEndpoint(endpoint: string): boolean {
  return /containerd|crio|cri-/.test(endpoint.slice(endpoint.lastIndexOf('/') + 1));
}
