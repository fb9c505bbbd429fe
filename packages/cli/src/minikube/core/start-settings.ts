/** Turns the flags of `minikube start` into the settings of a lab. Pure. */
import { KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import { DRIVER_NAMES, type LabConfig, type NodeMount, type NodePort } from '@kubelab/lab/plan';
import { readPort } from '../../core/node-settings.ts';
import { extraNames } from '../../kind/core/kubeadm/cluster.ts';
import { BUILT_IN, missingAddon, SWITCHES } from './addons.ts';
import type { FlagsOf } from './commands.ts';
import { extraConfig } from './extra-config.ts';

const OTHER_DRIVERS =
  /^(virtualbox|kvm2?|qemu2?|hyperkit|hyperv|vfkit|krunkit|vmware(fusion)?|parallels|xhyve|podman|none)$/;

/** Returns the flags of `up` and the configuration without its nodes. `config.notices` has the warnings. */
export function startSettings(flags: FlagsOf<'start'>) {
  const notices: string[] = [];
  const version = flags['kubernetes-version'];
  if (version && !/^(stable|latest)$/.test(version) && minorOf(version) !== minorOf(KUBERNETES_VERSION))
    notices.push(
      `--kubernetes-version ${version} is ignored: the cluster runs Kubernetes ${KUBERNETES_VERSION}`,
    );
  for (const name of flags.addons ?? []) {
    const { message, hint } = missingAddon(name);
    if (!BUILT_IN.has(name)) notices.push(`${message}: ${hint}`);
  }
  if (flags.mount === true && !flags['mount-string'])
    notices.push('--mount is ignored without a folder: add --mount-string HOST_PATH:NODE_PATH');
  if (!/^(127\.0\.0\.1)?$/.test(flags['listen-address'] ?? ''))
    notices.push('--listen-address applies only to --ports: the API server stays on 127.0.0.1');

  const { args, podSubnet } = extraConfig(flags['extra-config'] ?? [], (notice) => notices.push(notice));
  const runtime = flags['container-runtime'];
  const settings = {
    ...args,
    driver: driverOf(flags['vm-driver'] || flags.driver, notices),
    runtime: runtime === 'cri-o' ? 'crio' : runtime === 'auto' ? undefined : runtime || undefined,
    cni: cniOf(flags.cni, notices),
    addons: (flags.addons ?? []).flatMap((name) => SWITCHES.get(name) ?? []),
    nodes: flags.nodes,
    ...(flags.ha === true && { etcd: 3, apiservers: 3, nodes: Math.max(3, flags.nodes ?? 0) }),
    'node-cpu': isUnlimited(flags.cpus) ? undefined : flags.cpus,
    'node-memory': isUnlimited(flags.memory) ? undefined : memoryOf(flags.memory ?? ''),
    'feature-gates': flags['feature-gates'] ?? [],
    wait: flags['wait-timeout'],
  };

  const certSans = (['apiserver-ips', 'apiserver-names', 'apiserver-name'] as const).flatMap((flag) =>
    extraNames([flags[flag] ?? []].flat(), (why) => {
      throw new UsageError(`--${flag}: ${why}`);
    }),
  );
  const [serviceSubnet, dnsDomain] = [flags['service-cluster-ip-range'], flags['dns-domain']];
  if (dnsDomain && !/^[a-z\d]+([.-]+[a-z\d]+)*$/.test(dnsDomain))
    throw new UsageError(`invalid --dns-domain "${dnsDomain}"`, 'use a name such as cluster.local');
  const network = {
    ...(podSubnet && { podSubnet }),
    ...(serviceSubnet && { serviceSubnet }),
    ...(dnsDomain && { dnsDomain }),
  };
  const [insecure, mirrors] = [flags['insecure-registry'], flags['registry-mirror']];
  const config: LabConfig = {
    ...(certSans.length > 0 && { certSans }),
    ...((insecure ?? mirrors) && { registries: { insecure, mirrors } }),
    ...(Object.keys(network).length > 0 && { network }),
    notices,
  };
  return { settings, config };
}

const minorOf = (version: string) => /\d+\.\d+/.exec(version)?.[0];
const isUnlimited = (size: string | undefined) => !size || size === 'max' || size === 'no-limit';

/** minikube's units are binary, and a plain number is in MiB. */
function memoryOf(size: string): string {
  const [, number, unit] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])i?b?)?$/i.exec(size) ?? [];
  if (number === undefined)
    throw new UsageError(`invalid memory size "${size}"`, 'use a size such as 4096 or 4g');
  return `${number}${unit?.toUpperCase() ?? 'M'}i`;
}

function driverOf(name: string | undefined, notices: string[]): string | undefined {
  if (!name || DRIVER_NAMES.some((each) => each === name)) return name || undefined;
  if (name === 'ssh')
    throw new UsageError(
      'the driver ssh is not supported',
      'install kubelab on that machine, and run it there',
    );
  if (!OTHER_DRIVERS.test(name))
    throw new UsageError(`unknown driver "${name}"`, 'use docker, netns or hollow');
  notices.push(`the driver ${name} is ignored: the cluster runs in containers or Linux namespaces`);
  return undefined;
}

function cniOf(name: string | undefined, notices: string[]): string | undefined {
  if (name === 'false') return 'none';
  if (!name || /^(auto|true|bridge|kindnet)$/.test(name)) return undefined;

  const instead = 'use --cni=false, and apply its manifests with kubectl';
  if (!/^(calico|cilium|flannel)$/.test(name))
    throw new UsageError(`cannot install the CNI plugin "${name}"`, instead);
  notices.push(
    `${name} is not installed, but kubelab's network enforces NetworkPolicies. To run ${name} itself, ${instead}`,
  );
  return undefined;
}

/** Reads `HOST_PATH:NODE_PATH`. The host's path may be relative. */
export function mountOf(text: string): NodeMount {
  const [, hostPath, containerPath] = /^(.+):(\/[^:]*)$/.exec(text) ?? [];
  if (hostPath === undefined || containerPath === undefined)
    throw new UsageError(`invalid mount "${text}"`, 'use HOST_PATH:NODE_PATH, with an absolute NODE_PATH');
  return { hostPath, containerPath, readOnly: false };
}

/** Reads a port in Docker's format. Unlike Docker's, the default address is loopback. */
export function portOf(text: string, address?: string): NodePort {
  const [, listenAddress = address || undefined, hostPort = '0', containerPort, protocol = 'tcp'] =
    /^(?:(?:([\d.]+):)?(\d+):)?(\d+)(?:\/(tcp|udp))?$/.exec(text) ?? [];
  if (containerPort === undefined)
    throw new UsageError(`invalid port "${text}"`, 'use [ADDRESS:]HOST_PORT:NODE_PORT, once for each port');
  const port = { hostPort: Number(hostPort), containerPort: Number(containerPort) };
  return readPort({ ...port, listenAddress, protocol: protocol.toUpperCase() }, `--ports ${text}`);
}
