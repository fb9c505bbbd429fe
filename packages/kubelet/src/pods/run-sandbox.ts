import { podDns, podDomain, podHostname } from '@kubelab/api/pod-dns';
import { portMappingsOf } from '../core/node-network.ts';
import { namespaceOptions } from '../core/resources.ts';
import type { ContainerRecord, NamespaceOptions, PodSandboxConfig } from '../core/runtime.ts';
import { userNamespaceProblem } from '../core/runtime-features.ts';
import { podSysctls } from '../core/sysctls.ts';
import { newestByName, type PodObject, type PodSnapshot, podIdentity } from '../core/types.ts';
import { type PodDeps, runtimeFeatures } from './deps.ts';

/**
 * Creates a new sandbox, and stops the containers in any earlier sandbox. The last instance of each container
 * is kept, so that its log is still available after a node restart.
 */
export async function runSandbox(
  deps: PodDeps,
  pod: PodObject,
  before: PodSnapshot,
  { attempt, runtimeHandler }: { readonly attempt: number; readonly runtimeHandler: string | undefined },
): Promise<PodSnapshot> {
  const { runtime } = deps;
  return deps.starts.run(async () => {
    if (before.sandboxes.length > 0) {
      deps.event(pod, 'Normal', 'SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.');
    }
    const newest = newestByName(before.containers);
    const isKept = (record: ContainerRecord) =>
      newest.get(record.name) === record && record.state !== 'created';
    await Promise.all(
      before.containers.map((record) =>
        isKept(record) ? endLeftOver(deps, record) : runtime.removeContainer(record.id),
      ),
    );
    const containers = before.containers.filter(isKept);
    const sandboxes = before.sandboxes.filter(({ id }) =>
      containers.some(({ sandboxId }) => sandboxId === id),
    );
    // Stop a kept sandbox even if it is dead, because only then does the CNI plugin release its address and
    // host ports.
    await Promise.all(
      before.sandboxes.map((old) =>
        sandboxes.includes(old) ? runtime.stopPodSandbox(old.id) : runtime.removePodSandbox(old.id),
      ),
    );
    const config = sandboxConfig(deps, pod, attempt, runtimeHandler);
    const namespaces = await podNamespaces(deps, pod, runtimeHandler);
    const cgroupParent = await deps.cgroups?.prepare(pod);
    const sandbox = await runtime.runPodSandbox({ ...config, namespaces, cgroupParent });
    return { sandboxes: [sandbox, ...sandboxes], containers };
  });
}

/**
 * Returns the namespaces of the pod's sandbox and containers. Throws if the pod cannot get the user namespace
 * that it requires.
 */
export async function podNamespaces(
  deps: PodDeps,
  pod: PodObject,
  runtimeHandler: string | undefined,
): Promise<NamespaceOptions> {
  if (pod.spec.hostUsers !== false) return namespaceOptions(pod);
  const problem = userNamespaceProblem(runtimeFeatures(deps), runtimeHandler);
  if (problem !== undefined) throw new Error(problem);
  if (deps.runtime.isHollow) return namespaceOptions(pod);
  return { ...namespaceOptions(pod), userIds: await deps.userNamespaces.idsOf(pod.metadata.uid) };
}

async function endLeftOver({ runtime }: PodDeps, { id, state }: ContainerRecord): Promise<void> {
  if (state === 'running') await runtime.stopContainer(id, LEFT_OVER_GRACE_SECONDS);
}

/**
 * The grace period for containers in an old sandbox. It is short, because they have already lost their
 * network.
 */
const LEFT_OVER_GRACE_SECONDS = 2;

/** The kernel's limit. */
const HOSTNAME_LENGTH_MAX = 64;

function sandboxConfig(
  { facts, flags, usesCniPlugin }: PodDeps,
  pod: PodObject,
  attempt: number,
  runtimeHandler: string | undefined,
): Omit<PodSandboxConfig, 'namespaces'> {
  const { 'cluster-dns': clusterDns, 'cluster-domain': clusterDomain } = flags;
  const { hostnameOverride } = pod.spec;
  // `hostnameOverride` replaces both the host name and the subdomain, but only inside the pod: DNS records do
  // not change.
  const named = hostnameOverride
    ? { ...pod, spec: { ...pod.spec, hostname: hostnameOverride, subdomain: '' } }
    : pod;
  const hostname = podHostname(named);
  const domainname = podDomain(named, clusterDomain);
  const hasFullHostname = pod.spec.setHostnameAsFQDN === true;
  const fqdn = `${hostname}.${domainname}`;
  if (
    hasFullHostname &&
    domainname !== undefined &&
    !pod.spec.hostNetwork &&
    fqdn.length > HOSTNAME_LENGTH_MAX
  )
    throw new Error(
      `failed to construct FQDN from pod hostname and cluster domain, FQDN ${fqdn} is too long ` +
        `(${HOSTNAME_LENGTH_MAX} characters is the max, ${fqdn.length} characters requested)`,
    );
  return {
    pod: podIdentity(pod),
    labels: pod.metadata.labels,
    annotations: pod.metadata.annotations,
    attempt,
    runtimeHandler,
    hostname,
    domainname,
    hasFullHostname,
    dns: podDns({ pod, clusterDns, clusterDomain, nodeDns: facts.nodeDns }),
    hostAliases: (pod.spec.hostAliases ?? []).map(({ ip, hostnames = [] }) => ({ ip, hostnames })),
    ...(usesCniPlugin ? { portMappings: portMappingsOf(pod) } : {}),
    hasPrivileged: hasPrivileged(pod),
    sysctls: podSysctls(pod, facts.defaultSysctls),
  };
}

function hasPrivileged({ spec }: PodObject): boolean {
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  return containers.some(({ securityContext }) => securityContext?.privileged === true);
}
