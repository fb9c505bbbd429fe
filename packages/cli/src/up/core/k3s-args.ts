/** Translates the k3s arguments in a k3d configuration, with the same rules as for kind's. Pure. */
import { UsageError } from '@kubelab/component-base';
import { parseNetwork, splitList } from '@kubelab/component-base/ip';
import {
  type AddonName,
  isWithin,
  KUBEADM_PKI,
  type NodeMount,
  type NodeSettings,
  type Part,
  PARTS,
} from '@kubelab/lab/plan';
import { mergeKubeletArgs, splitKubeletArg, usableKubeletArgs } from '../../core/kubelet-args.ts';
import { TAINT } from '../../core/node-settings.ts';
import type { Tell } from '../../core/notices.ts';
import { extraNames } from '../../kind/core/kubeadm/cluster.ts';
import { componentFlag } from '../../kind/core/kubeadm/component-flags.ts';
import { proxySettingsBy } from '../../kind/core/kubeadm/kube-proxy.ts';
import { NO_EQUIVALENT, Setting } from '../../kind/core/kubeadm/settings.ts';
import { type ComponentFlag, mountComponentFiles } from '../../kind/core/kubeadm/volumes.ts';

/** The arguments that pass a flag on to a component. */
const PART_ARGS: Readonly<Record<Part, readonly string[]>> = {
  etcd: ['etcd-arg'],
  apiserver: ['kube-apiserver-arg'],
  scheduler: ['kube-scheduler-arg'],
  'controller-manager': ['kube-controller-manager-arg', 'kube-controller-arg'],
};
/** The field of KubeProxyConfiguration for each flag. */
const PROXY_FIELDS = new Map([
  ['proxy-mode', 'mode'],
  ['ipvs-scheduler', 'ipvs.scheduler'],
  ['metrics-bind-address', 'metricsBindAddress'],
  ['healthz-bind-address', 'healthzBindAddress'],
  ['conntrack-tcp-timeout-established', 'conntrack.tcpEstablishedTimeout'],
  ['conntrack-tcp-timeout-close-wait', 'conntrack.tcpCloseWaitTimeout'],
]);
const TRANSLATED = new Set([
  ...Object.values(PART_ARGS).flat(),
  'kubelet-arg',
  'kube-proxy-arg',
  'node-label',
  'node-taint',
  'service-node-port-range',
  'tls-san',
  'cluster-cidr',
  'service-cidr',
  'cluster-domain',
  'disable',
]);
/** Matches the arguments that concern only how k3s itself runs. */
const IRRELEVANT =
  /^(debug|v|snapshotter|write-kubeconfig-mode|cluster-init|disable-(helm|cloud)-controller)$/;
/** The lab's add-on for each component that k3s can disable. */
const ADDONS = new Map<string, AddonName>([
  ['traefik', 'ingress'],
  ['servicelb', 'load-balancer'],
  ['metrics-server', 'metrics'],
  ['local-storage', 'storage'],
]);
/** The components of k3s run directly on the node, so they see all of its files. */
const WHOLE_NODE: NodeMount = { hostPath: '/', containerPath: '/', readOnly: false };

/** The certificates, keys and kubeconfigs that k3s creates itself. */
const OWN_PATHS = [
  '/var/lib/rancher/k3s/server/tls',
  '/var/lib/rancher/k3s/server/cred',
  '/var/lib/rancher/k3s/agent',
  '/etc/rancher/k3s/k3s.yaml',
];

/** A component's flag, which messages name by its k3s argument. */
class PassedFlag extends Setting {
  readonly #name: string;

  constructor(arg: string, text: string, tell: Tell) {
    const [flag, value] = splitKubeletArg(text);
    super('ClusterConfiguration', [flag], value, tell);
    this.#name = `--${arg}=${flag}`;
  }

  override get name(): string {
    return this.#name;
  }

  override reject(why: string): undefined {
    const isOfK3s = OWN_PATHS.some((own) => isWithin(this.text, own));
    return isOfK3s ? this.ignore(why) : super.reject(why);
  }

  override fail(why: string, hint?: string): never {
    return super.fail(why, hint?.includes('extraMounts') ? 'add it to the volumes of server:0' : hint);
  }
}

/** Splits `--name=value` or `--name value`. */
const split = (arg: string) => splitKubeletArg(arg.trim().replace(/^([^=\s]+)\s+/, '$1='));
const valuesOf = (args: readonly string[], name: string) =>
  args.map(split).flatMap(([given, value]) => (given === name ? [value] : []));
const passed = (args: readonly string[], name: string, tell: Tell) =>
  valuesOf(args, name).map((text) => new PassedFlag(name, text, tell));

function proxyOf(args: readonly string[], tell: Tell) {
  return proxySettingsBy((rules) => {
    for (const flag of passed(args, 'kube-proxy-arg', tell))
      (rules[PROXY_FIELDS.get(flag.key) ?? ''] ?? NO_EQUIVALENT)(flag);
  });
}

/** Translates the arguments that concern one node. */
export function k3sNodeSettings(args: readonly string[], tell: Tell): NodeSettings {
  const kubeletExtraArgs = usableKubeletArgs(
    mergeKubeletArgs(valuesOf(args, 'kubelet-arg').map(splitKubeletArg)),
    tell,
  );
  const kubeProxyArgs = proxyOf(args, tell).args;
  const taints = valuesOf(args, 'node-taint').flatMap(splitList);
  const wrong = taints.find((taint) => !TAINT.test(taint));
  if (wrong !== undefined) throw new UsageError(`--node-taint=${wrong}: expected key=value:Effect`);
  const labels = valuesOf(args, 'node-label')
    .flatMap(splitList)
    .map((label) => label.split('=', 2));
  return {
    labels: Object.fromEntries(labels.map(([key = '', value = '']) => [key, value])),
    ...(taints.length > 0 && { taints }),
    ...(Object.keys(kubeletExtraArgs).length > 0 && { kubeletExtraArgs }),
    ...(Object.keys(kubeProxyArgs).length > 0 && { kubeProxyArgs }),
  };
}

/** Ignores the flags that name a file of k3s, unless the user has mounted one in its place. */
function withoutOwnFiles(flags: readonly ComponentFlag[], mounts: readonly NodeMount[]): ComponentFlag[] {
  const isOwn = (path: string) =>
    OWN_PATHS.some(
      (own) =>
        isWithin(path, own) &&
        !mounts.some(({ containerPath }) => isWithin(containerPath, own) && isWithin(path, containerPath)),
    );
  // The user's keys replace the default, so the lab's key must be listed in place of the one of k3s.
  const isKey = ({ setting }: ComponentFlag) => setting.key === 'service-account-key-file';
  const hasOtherKeys = flags.some((flag) => isKey(flag) && !flag.value.split(',').every(isOwn));

  return flags.flatMap((flag) => {
    const paths = flag.value.split(',');
    if (isKey(flag) && hasOtherKeys)
      return { ...flag, value: paths.map((path) => (isOwn(path) ? `${KUBEADM_PKI}/sa.pub` : path)).join() };
    const own = paths.find(isOwn);
    if (own === undefined) return flag;
    flag.setting.ignore(`${own} is created by k3s, and does not exist in a lab`);
    return [];
  });
}

/** Translates the arguments that concern the cluster. `mounts` are those of the first server. */
export function k3sClusterSettings(args: readonly string[], mounts: readonly NodeMount[], tell: Tell) {
  const isWithoutCni = (arg: string) => split(arg).join('=') === 'flannel-backend=none';
  const hasNoCni = args.some(isWithoutCni);
  for (const arg of args) {
    const [name] = split(arg);
    if (TRANSLATED.has(name) || isWithoutCni(arg) || (hasNoCni && name === 'disable-network-policy'))
      continue;
    if (IRRELEVANT.test(name)) tell(`${arg} is ignored: kubelab does not use k3s`);
    else tell.reject(arg, 'kubelab does not use k3s');
  }

  const addons = valuesOf(args, 'disable')
    .flatMap(splitList)
    .flatMap((name) => {
      const addon = ADDONS.get(name) ?? tell.reject(`--disable=${name}`, 'it cannot be turned off');
      return addon === undefined ? [] : [[addon, false] as const];
    });
  const range = valuesOf(args, 'service-node-port-range').slice(-1);
  const all = [...range.map((ports) => `--kube-apiserver-arg=service-node-port-range=${ports}`), ...args];
  const parts = PARTS.map((part) => ({
    part,
    volumes: [WHOLE_NODE],
    flags: withoutOwnFiles(
      PART_ARGS[part]
        .flatMap((name) => passed(all, name, tell))
        .flatMap((setting) => {
          const value = componentFlag(part, setting);
          return value === undefined ? [] : [{ setting, value }];
        }),
      mounts,
    ),
  }));
  const subnet = (name: string) => {
    const text = valuesOf(args, name).join(',');
    if (splitList(text).some((cidr) => parseNetwork(cidr) === undefined))
      throw new UsageError(`--${name}=${text}: expected a CIDR such as 10.42.0.0/16`);
    return text || undefined;
  };
  const network = {
    podSubnet: subnet('cluster-cidr'),
    serviceSubnet: subnet('service-cidr'),
    dnsDomain: valuesOf(args, 'cluster-domain').at(-1),
  };
  const certSans = extraNames(valuesOf(args, 'tls-san').flatMap(splitList), (why) => {
    throw new UsageError(`--tls-san: ${why}`);
  });
  const { mode, ipvsScheduler } = proxyOf(args, tell);
  return {
    ...mountComponentFiles(parts, mounts),
    ...(Object.values(network).some(Boolean) && { network }),
    ...(certSans.length > 0 && { certSans }),
    ...(addons.length > 0 && { addons: Object.fromEntries(addons) }),
    ...(hasNoCni && { cni: 'none' as const }),
    ...(mode !== undefined && { proxyMode: mode }),
    ...(mode === 'ipvs' && { ipvsScheduler }),
  };
}
