/**
 * The kubelet's unit and configuration, in the places where kubeadm and Kubernetes' packages put them. Pure.
 */
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { type FlagValues, KUBELET_KUBECONFIG, settingsFor } from '@kubelab/lab/plan';
import type { ProcessWords } from '@kubelab/lab/self';
import type { Files } from '../files.ts';

/** The environment file for kubelet settings that exist only in kubelab or that change with every boot. */
export const KUBELET_ENVIRONMENT = '/run/kubelab/kubelet.env';
export const CA_FILE = '/etc/kubernetes/pki/ca.crt';
export const CERT_DIR = '/var/lib/kubelet/pki';

const UNIT = `[Unit]
Description=kubelet: The Kubernetes Node Agent
Documentation=https://kubernetes.io/docs/
After=containerd.service

[Service]
ExecStart=/usr/bin/kubelet
Restart=always
StartLimitInterval=0
RestartSec=10

[Install]
WantedBy=multi-user.target
`;

const DROP_IN = `[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=${KUBELET_KUBECONFIG}"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"
# Sets KUBELET_KUBEADM_ARGS, the flags that were chosen when the node was created.
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
# Sets KUBELET_EXTRA_ARGS, your own flags.
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
`;

/**
 * Returns the kubelet's systemd unit and configuration files. `settings` are the flags that the kubelet would
 * get on a node without systemd. `extraArgs` are the user's flags, as `name=value`.
 */
export function kubeletFiles(
  settings: FlagValues,
  extraArgs: readonly string[],
  program: ProcessWords,
): Files {
  const name = String(settings['hostname-override']);
  // Quote each flag, because systemd splits `KUBELET_KUBEADM_ARGS` into arguments and removes one level of
  // quotes from each.
  const args = [`hostname-override=${name}`, ...extraArgs].map((text) => shellQuote(`--${text}`)).join(' ');
  return {
    '/usr/bin/kubelet': `#!/bin/bash
. ${KUBELET_ENVIRONMENT}
exec -a "$0" ${[program.command, ...program.args].map(shellQuote).join(' ')} "$@"
`,
    '/usr/lib/systemd/system/kubelet.service': UNIT,
    '/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf': DROP_IN,
    '/etc/default/kubelet': 'KUBELET_EXTRA_ARGS=\n',
    '/var/lib/kubelet/kubeadm-flags.env': `KUBELET_KUBEADM_ARGS="${args.replaceAll(/["\\]/g, '\\$&')}"\n`,
    '/var/lib/kubelet/config.yaml': configuration(settings),
  };
}

/**
 * The flags that have no field in `config.yaml`, and are therefore passed as environment variables. Do not
 * pass other flags that way, because the environment overrides `config.yaml` and would hide the user's edits.
 */
const OWN_FLAGS = new Set([
  'node-ip',
  'node-capacity',
  'root-dir',
  'private-runtime',
  'temporary-root',
  'shared-volumes-dir',
  'pod-cidr-file',
  'cluster-cidr',
  'manage-network',
  'image-mounts-file',
  'dns-forwarder',
  ...settingsFor('kubelet').map(({ flag }) => flag),
  'missing-cgroup-controllers',
]);

/**
 * Returns a shell script that exports the kubelet's kubelab-specific settings, and the variables in `others`.
 */
export function kubeletEnvironment(
  settings: FlagValues,
  others: Readonly<Record<string, string | undefined>>,
): string {
  const own = Object.entries(settings).filter(([flag]) => OWN_FLAGS.has(flag) || flag.startsWith('images-'));
  const variables = [...own, ['cert-dir', CERT_DIR], ['require-runtime', true]].map(
    ([flag, value]) => [`KUBELAB_KUBELET_${String(flag).replaceAll('-', '_').toUpperCase()}`, value] as const,
  );
  return [...variables, ...Object.entries(others)]
    .flatMap(([name, value]) => (value === undefined ? [] : `export ${name}=${shellQuote(String(value))}\n`))
    .join('');
}

function configuration(settings: FlagValues): string {
  const [signal, threshold] = String(settings['eviction-hard']).split('<');
  const gates = String(settings['feature-gates'] ?? '').replaceAll(/([^,=]+)=([^,]+),?/g, '\n  $1: $2');
  const podCidr = settings['pod-cidr'];
  const lines = [
    'apiVersion: kubelet.config.k8s.io/v1beta1',
    'kind: KubeletConfiguration',
    // The kubelet listens on all addresses, because the node's address may change when it restarts.
    `address: ${String(settings.address).includes(':') ? '"::"' : '0.0.0.0'}`,
    // These are the defaults, but kube-bench's checks fail unless the file sets them explicitly.
    'authentication:\n  anonymous:\n    enabled: false\n  webhook:\n    enabled: true',
    `  x509:\n    clientCAFile: ${CA_FILE}`,
    'authorization:\n  mode: Webhook',
    "# kubelab's kubelet supports only this cgroup driver.\ncgroupDriver: cgroupfs",
    `cgroupRoot: ${settings['cgroup-root']}`,
    `clusterDNS:\n- ${settings['cluster-dns']}`,
    `clusterDomain: ${settings['cluster-domain']}`,
    `containerRuntimeEndpoint: ${settings['container-runtime-endpoint']}`,
    `evictionHard:\n  ${signal}: "${threshold}"`,
    `evictionPressureTransitionPeriod: ${settings['eviction-pressure-transition-period']}`,
    gates === '' ? [] : `featureGates:${gates}`,
    'healthzBindAddress: 127.0.0.1',
    'healthzPort: 10248',
    `imageGCHighThresholdPercent: ${settings['image-gc-high-threshold']}`,
    `nodeLeaseDurationSeconds: ${settings['node-lease-duration-seconds']}`,
    `nodeStatusUpdateFrequency: ${Number.parseInt(String(settings['node-status-update-frequency']), 10) / 1000}s`,
    podCidr === undefined ? [] : `podCIDR: ${podCidr}`,
    `port: ${settings.port}`,
    'rotateCertificates: true',
    `staticPodPath: ${settings['pod-manifest-path']}`,
    `tlsCertFile: ${CERT_DIR}/kubelet.crt`,
    `tlsPrivateKeyFile: ${CERT_DIR}/kubelet.key`,
  ];
  return `${lines.flat().join('\n')}\n`;
}
