/**
 * Pure functions that generate the kubeadm configuration that kind would create for a node. The result has
 * only the parts that patches can refer to, and all of its scalars are strings.
 */

export type Tree = Readonly<Record<string, unknown>>;

export const KUBEADM_GROUP = 'kubeadm.k8s.io';
export type KubeadmVersion = 'v1beta2' | 'v1beta3' | 'v1beta4';

export const DOCUMENT_KINDS = [
  'ClusterConfiguration',
  'InitConfiguration',
  'JoinConfiguration',
  'KubeletConfiguration',
  'KubeProxyConfiguration',
] as const;
export type DocumentKind = (typeof DOCUMENT_KINDS)[number];
export type Documents = Readonly<Record<DocumentKind, Tree>>;

/** The settings from kind's configuration file that go into the kubeadm configuration documents. */
export interface DocumentInput {
  readonly version: KubeadmVersion;
  readonly featureGates: readonly string[];
  readonly runtimeConfig: readonly string[];
  readonly podSubnet: string;
  readonly serviceSubnet: string;
  readonly proxyMode: string;
}

export function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns the Kubernetes minor version from a node image's tag. */
export function minorOf(image: string | undefined): number | undefined {
  const minor = /:v1\.(\d+)\b/.exec(image ?? '')?.[1];
  return minor === undefined ? undefined : Number(minor);
}

export function versionFor(minor: number): KubeadmVersion {
  if (minor < 23) return 'v1beta2';
  return minor < 36 ? 'v1beta3' : 'v1beta4';
}

/**
 * Generates the kubeadm documents. Node-specific values, such as the address, are included as empty
 * placeholders. Leaving them out would shift list items, which JSON patches refer to by index.
 */
export function generateDocuments(input: DocumentInput): Documents {
  const { version, podSubnet, serviceSubnet } = input;
  const apiVersion = `${KUBEADM_GROUP}/${version}`;
  const args = (flags: Readonly<Record<string, string>>) => (version === 'v1beta4' ? argsList(flags) : flags);
  const hasGates = input.featureGates.length > 0;
  const gatesFlag = hasGates ? { 'feature-gates': input.featureGates.join(',') } : {};
  const gatesField = hasGates
    ? { featureGates: Object.fromEntries(input.featureGates.map((gate) => gate.split('=', 2))) as Tree }
    : {};
  const localAPIEndpoint = { advertiseAddress: '', bindPort: '6443' };
  const registration = {
    apiVersion,
    nodeRegistration: {
      criSocket: 'unix:///run/containerd/containerd.sock',
      kubeletExtraArgs: args({ 'node-ip': '', 'provider-id': '', 'node-labels': '' }),
    },
    skipPhases: ['preflight'],
  };
  return {
    ClusterConfiguration: {
      apiVersion,
      kubernetesVersion: '',
      clusterName: '',
      controlPlaneEndpoint: '',
      apiServer: {
        certSANs: ['localhost', '127.0.0.1'],
        extraArgs: args({ 'runtime-config': input.runtimeConfig.join(','), ...gatesFlag }),
      },
      controllerManager: { extraArgs: args({ ...gatesFlag, 'enable-hostpath-provisioner': 'true' }) },
      scheduler: { extraArgs: args(gatesFlag) },
      networking: { podSubnet, serviceSubnet },
    },
    InitConfiguration: { ...registration, bootstrapTokens: [{ token: '' }], localAPIEndpoint },
    JoinConfiguration: {
      ...registration,
      controlPlane: { localAPIEndpoint },
      discovery: { bootstrapToken: { apiServerEndpoint: '', token: '', unsafeSkipCAVerification: 'true' } },
    },
    KubeletConfiguration: {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      cgroupDriver: 'systemd',
      cgroupRoot: '/kubelet',
      failSwapOn: 'false',
      imageGCHighThresholdPercent: '100',
      evictionHard: { 'nodefs.available': '0%', 'nodefs.inodesFree': '0%', 'imagefs.available': '0%' },
      ...gatesField,
    },
    KubeProxyConfiguration: {
      apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
      mode: input.proxyMode,
      iptables: { minSyncPeriod: '1s' },
      conntrack: { maxPerCore: '0' },
      ...gatesField,
    },
  };
}

/**
 * Reports whether the key is `extraArgs` or `kubeletExtraArgs`. These fields are maps up to v1beta3, and
 * lists of names and values in v1beta4.
 */
export function isArgsKey(key: string): boolean {
  return key === 'extraArgs' || key === 'kubeletExtraArgs';
}

/**
 * Converts flags to a map, from either the v1beta3 map form or the v1beta4 list form. A repeated flag has a
 * list of values.
 */
export function argsMap(value: unknown): Tree {
  if (!Array.isArray(value)) return isTree(value) ? value : {};
  const groups = Map.groupBy(value.filter(isTree), (arg) => String(arg['name']));
  return Object.fromEntries(
    [...groups].map(([name, args]) => {
      const values = args.map((arg) => arg['value'] ?? null);
      return [name, values.length === 1 ? values[0] : values];
    }),
  );
}

/** The inverse of `argsMap`. */
export function argsList(flags: Tree): Tree[] {
  return Object.entries(flags).flatMap(([name, values]) => [values].flat().map((value) => ({ name, value })));
}
