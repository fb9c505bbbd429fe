/**
 * Supplies the programs for the pods of `coredns` and `kube-proxy`: a launcher script for each, and the
 * node's files that it needs.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { splitList } from '@kubelab/component-base/ip';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { ADDON_PROGRAMS } from '@kubelab/lab/plan';
import { kubelabCommand, nodeVariables, ROOT } from '@kubelab/lab/self';
import { imageMountsFile, type NodeAddresses } from './children.ts';
import { writeFiles } from './files.ts';
import type { NodeFlags } from './flags.ts';

/**
 * The node's programs and libraries. `/usr` is not mounted as a whole, because kube-proxy's launcher is in
 * `/usr/local/bin`.
 */
const SYSTEM_PATHS = [
  ...['bin', 'sbin', 'lib', 'lib64'].flatMap((name) => [`/${name}`, `/usr/${name}`]),
  // In the base image that is built without a network, `/bin/sh` links to this file.
  '/usr/local/bin/sh',
  '/usr/local/lib',
  '/usr/share',
  '/nix/store',
  '/etc/alternatives',
  '/etc/ld.so.cache',
  '/etc/protocols',
  '/run/kubelab/legacy-iptables',
];

export async function writeAddonPrograms(flags: NodeFlags, { nodeIp }: NodeAddresses): Promise<void> {
  // These settings have no field in kubeadm's ConfigMap. The node enforces NetworkPolicies, so that they
  // outlast a broken kube-proxy.
  const variables = {
    PATH: process.env['PATH'],
    ...nodeVariables(),
    KUBELAB_KUBE_PROXY_NODE_IP: nodeIp,
    KUBELAB_KUBE_PROXY_BIND_ADDRESS: splitList(nodeIp)[0],
    KUBELAB_KUBE_PROXY_SERVICE_CLUSTER_IP_RANGE: flags['service-cluster-ip-range'],
    KUBELAB_KUBE_PROXY_NETWORK_POLICIES: 'false',
  };
  const exports = Object.entries(variables).flatMap(([name, value]) =>
    value === undefined ? [] : `export ${name}=${shellQuote(value)}\n`,
  );
  const mounts: Record<string, Record<string, string>> = {};
  for (const [name, { image, path }] of Object.entries(ADDON_PROGRAMS)) {
    if (!flags['addon-pods'].includes(name)) continue;
    const { command, args } = kubelabCommand([name]);
    const launcher = join(dirname(imageMountsFile(flags)), name);
    await writeFiles('/', {
      [launcher]: `#!/bin/sh\n${exports.join('')}KUBELAB_PROCESS_NAME=${name} exec ${[command, ...args].map(shellQuote).join(' ')} "$@"\n`,
    });
    const shared = [...SYSTEM_PATHS.filter(existsSync), ROOT, command];
    mounts[image] = { ...Object.fromEntries(shared.map((each) => [each, each])), [path]: launcher };
  }
  // A node with systemd is a container, so its programs come from kubelab's image. Other nodes may be using
  // the host's.
  const namespace = flags.init === 'systemd' ? undefined : 'kube-system';
  await writeFiles('/', { [imageMountsFile(flags)]: JSON.stringify({ namespace, mounts }) });
}
