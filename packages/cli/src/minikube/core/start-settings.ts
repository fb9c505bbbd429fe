/** Turns the flags of `minikube start` into the settings of a lab. Pure. */
import { UsageError } from '@kubelab/component-base';
import {
  DRIVER_NAMES,
  type LabConfig,
  type NodeMount,
  type NodePort,
  type NodeSettings,
} from '@kubelab/lab/plan';
import { readKubeletArgs } from '../../core/kubelet-args.ts';
import { readPort } from '../../core/node-settings.ts';
import { collectNotices, requireSupported, type Tell } from '../../core/notices.ts';
import { extraNames } from '../../kind/core/kubeadm/cluster.ts';
import { BUILT_IN, missingAddon, SWITCHES } from './addons.ts';
import type { FlagsOf } from './commands.ts';
import { extraConfig } from './extra-config.ts';

const OTHER_DRIVERS =
  /^(virtualbox|kvm2?|qemu2?|hyperkit|hyperv|vfkit|krunkit|vmware(fusion)?|parallels|xhyve|podman|none)$/;

/** Returns the flags of `up` and the configuration without its nodes. Throws for unsupported flags. */
export function startSettings(flags: FlagsOf<'start'>) {
  const { tell, found } = collectNotices();
  const version = flags['kubernetes-version'];
  if (version) tell.version(`--kubernetes-version ${version}`, version);
  for (const name of flags.addons ?? [])
    if (!BUILT_IN.has(name)) tell.reject(`the add-on "${name}"`, missingAddon(name).hint ?? '');
  if (flags.mount === true && !flags['mount-string'])
    tell.reject('--mount without a folder', 'add --mount-string HOST_PATH:NODE_PATH');
  if (!/^(127\.0\.0\.1)?$/.test(flags['listen-address'] ?? '')) {
    const why = 'the API server stays on 127.0.0.1';
    if (flags.ports?.length) tell(`--listen-address applies only to --ports: ${why}`);
    else tell.reject('--listen-address without --ports', why);
  }

  const { args, podSubnet } = extraConfig(flags['extra-config'] ?? [], tell);
  const runtime = flags['container-runtime'];
  const settings = {
    ...args,
    driver: driverOf(flags['vm-driver'] || flags.driver, tell),
    runtime: runtime === 'cri-o' ? 'crio' : runtime === 'auto' ? undefined : runtime || undefined,
    cni: cniOf(flags.cni, tell),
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
    ...found(),
  };
  requireSupported(config);
  return { settings, config };
}

/** Returns the settings of an added node. As in minikube, `--extra-config` also applies to later nodes. */
export function addedNode(
  first: NodeSettings | undefined,
  kubeletArgs: readonly string[] = [],
): NodeSettings {
  if (first?.kubeletExtraArgs === undefined) return {};
  return { kubeletExtraArgs: { ...first.kubeletExtraArgs, ...readKubeletArgs(kubeletArgs) } };
}

const isUnlimited = (size: string | undefined) => !size || size === 'max' || size === 'no-limit';

/** minikube's units are binary, and a plain number is in MiB. */
function memoryOf(size: string): string {
  const [, number, unit] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])i?b?)?$/i.exec(size) ?? [];
  if (number === undefined)
    throw new UsageError(`invalid memory size "${size}"`, 'use a size such as 4096 or 4g');
  return `${number}${unit?.toUpperCase() ?? 'M'}i`;
}

function driverOf(name: string | undefined, tell: Tell): string | undefined {
  if (!name || DRIVER_NAMES.some((each) => each === name)) return name || undefined;
  if (name === 'ssh')
    throw new UsageError(
      'the driver ssh is not supported',
      'install kubelab on that machine, and run it there',
    );
  if (!OTHER_DRIVERS.test(name))
    throw new UsageError(`unknown driver "${name}"`, 'use docker, netns or hollow');
  tell(`the driver ${name} is ignored: the cluster runs in containers or Linux namespaces`);
  return undefined;
}

function cniOf(name: string | undefined, tell: Tell): string | undefined {
  if (name === 'false') return 'none';
  if (!name || /^(auto|true|bridge|kindnet)$/.test(name)) return undefined;

  return tell.reject(
    `the CNI plugin "${name}"`,
    "kubelab's own network enforces NetworkPolicies. To run another plugin, use --cni=false, and apply its manifests",
  );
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
