/**
 * Decides how to handle machines that lack kernel features. Used by `kubelab up` and `kubelab doctor`. Pure.
 */
import { UsageError } from '@kubelab/component-base';
import type { Engine, Feature, Gap, LabRequest, Obstacle } from '@kubelab/lab/plan';

/**
 * Reports whether the container engine runs as root on this machine's kernel. If so, its containers have the
 * same kernel and privileges as the nodes that the netns driver creates.
 */
export function sharesKernel(engine: Engine): boolean {
  return engine.state === 'running' && engine.isHere && engine.mode === 'rootful';
}

/**
 * Returns a reason, if any, to prefer the netns driver even though Docker is running. netns nodes do not
 * depend on Docker's cgroups and firewall rules.
 */
export function reasonAgainstDocker(gaps: readonly Gap[]): string | undefined {
  // These missing features do not affect the Docker driver. kubelab's image includes nft, and Docker stores
  // its volumes outside the labs' folder.
  const harmless = ({ feature, why }: Gap) =>
    ['br_netfilter', 'overlay', 'iptables', 'forwarding'].includes(feature) || why === 'nft is not installed';
  return gaps.find((gap) => !harmless(gap))?.why;
}

/** Returns advice for the user when neither the Docker driver nor the netns driver works. */
export function realNodesAdvice(
  docker: Pick<Obstacle, 'mend'>,
  netns: { readonly isRestricted?: boolean | undefined },
): string {
  return netns.isRestricted === true
    ? `make Docker available (${docker.mend}), or run kubelab in a privileged container or a virtual machine`
    : docker.mend;
}

/** Throws a usage error if a setting needs a feature that the machine lacks. */
export function requireFeatures(
  gaps: readonly Gap[],
  { runtime, proxyMode }: Pick<LabRequest, 'runtime' | 'proxyMode'>,
): void {
  const need = (feature: Feature, what: string, hint: string) => {
    const gap = gaps.find((each) => each.feature === feature);
    if (gap !== undefined) throw new UsageError(`${what} does not work on this machine: ${gap.why}`, hint);
  };
  if (runtime === 'docker') need('cgroups', 'the docker runtime', 'use the containerd runtime');
  if (runtime === 'crio') need('cgroups', 'CRI-O', 'use the containerd runtime');
  const mode = [
    `kube-proxy's ${proxyMode} mode`,
    'leave the mode unset, so that kube-proxy chooses one that works',
  ] as const;
  if (proxyMode === 'nftables' || proxyMode === 'ipvs') need('nftables', ...mode);
  if (proxyMode === 'iptables') need('iptables', ...mode);
  if (proxyMode === 'ipvs') need('root', ...mode);
}
