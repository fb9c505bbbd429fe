/** Translates a ClusterConfiguration. Pure. */
import { KUBEADM_PKI, mountAt, type NodeMount, PARTS, type Part } from '@kubelab/lab/plan';
import type { Tell } from '../../../core/notices.ts';
import { componentFlag } from './component-flags.ts';
import {
  always,
  type Comparison,
  ignored,
  NO_EQUIVALENT,
  rejected,
  type Rule,
  Setting,
  translate,
} from './settings.ts';
import { type ComponentFlag, mountComponentFiles, readVolumes } from './volumes.ts';

/** The path of each component's section in a ClusterConfiguration. */
export const SECTIONS: Readonly<Record<Part, string>> = {
  etcd: 'etcd.local',
  apiserver: 'apiServer',
  scheduler: 'scheduler',
  'controller-manager': 'controllerManager',
};

const HOST_NAME = /^[\w*]([\w.-]*\w)?$|^[\da-f:]*:[\da-f:.]+$/i;

/** Returns the names to add to the API server's certificate. */
export function extraNames(given: readonly string[], fail: (why: string) => never): string[] {
  const names = given.filter((name) => !['', 'localhost', '127.0.0.1'].includes(name));
  const wrong = names.find((name) => !HOST_NAME.test(name));
  return wrong === undefined ? names : fail(`"${wrong}" is not a DNS name or an IP address`);
}

/**
 * Translates a ClusterConfiguration into lab settings. `extraMounts` are the mounts of the first control
 * plane node.
 */
export function clusterSettings(
  comparison: Comparison,
  extraMounts: readonly NodeMount[],
  hasAccountKey = false,
) {
  const network: Record<string, string> = {};
  const skippedPhases: string[] = [];
  const certSans: string[] = [];
  const parts = PARTS.map((part) => ({ part, flags: [] as ComponentFlag[], volumes: [] as NodeMount[] }));
  const ofNetwork: Rule = ({ key, text }) => {
    if (text !== '') network[key] = text;
  };
  const skips = (phase: string) => always(['false'], () => skippedPhases.push(phase));
  const rules: Record<string, Rule> = {
    'networking.podSubnet': ofNetwork,
    'networking.serviceSubnet': ofNetwork,
    'networking.dnsDomain': ofNetwork,
    'apiServer.certSANs'(setting) {
      certSans.push(...extraNames(setting.list.map(String), (why) => setting.fail(why)));
    },
    'dns.disabled': skips('addon/coredns'),
    'proxy.disabled': skips('addon/kube-proxy'),
    certificatesDir: always(['/etc/kubernetes/pki'], NO_EQUIVALENT),
    controlPlaneEndpoint: ignored("clients reach the API through the lab's load balancer"),
    'etcd.local.dataDir': always(['/var/lib/etcd'], ignored("kubelab manages etcd's data directory")),
    'etcd.external': rejected('the cluster has its own etcd'),
    kubernetesVersion: ({ text, tell }) => tell.version(`kubernetesVersion ${text}`, text),
  };
  for (const { part, flags, volumes } of parts) {
    rules[`${SECTIONS[part]}.extraVolumes`] = (setting) => volumes.push(...readVolumes(setting));
    rules[`${SECTIONS[part]}.extraArgs.*`] = ({ occurrences }) => {
      for (const setting of occurrences) {
        const value = componentFlag(part, setting);
        if (value !== undefined) flags.push({ setting, value });
      }
    };
  }
  translate('ClusterConfiguration', comparison, rules);
  const paths = parts.flatMap(({ flags }) => flags.flatMap(({ value }) => value.split(',')));
  const isNamed = paths.includes(ACCOUNT_KEY) || paths.includes(`${KUBEADM_PKI}/sa.pub`);
  if ((isNamed && mountAt(extraMounts, ACCOUNT_KEY)) || hasAccountKey)
    shareAccountKey(parts, comparison.tell);

  return {
    network,
    skippedPhases,
    ...(certSans.length > 0 && { certSans }),
    ...mountComponentFiles(parts, extraMounts),
  };
}

export const ACCOUNT_KEY = `${KUBEADM_PKI}/sa.key`;
const ACCOUNT_KEY_FLAGS = [
  ['apiserver', 'service-account-key-file'],
  ['apiserver', 'service-account-signing-key-file'],
  ['controller-manager', 'service-account-private-key-file'],
] as const;

/**
 * kubeadm keeps a mounted service account key, and gives it to every component. Adds the flags that are
 * missing.
 */
function shareAccountKey(
  parts: readonly { readonly part: Part; readonly flags: ComponentFlag[] }[],
  tell: Tell,
): void {
  for (const [part, key] of ACCOUNT_KEY_FLAGS) {
    const { flags = [] } = parts.find((each) => each.part === part) ?? {};
    const setting = new Setting(
      'ClusterConfiguration',
      [SECTIONS[part], 'extraArgs', key],
      ACCOUNT_KEY,
      tell,
    );
    if (!flags.some((flag) => flag.setting.key === key)) flags.push({ setting, value: ACCOUNT_KEY });
  }
}
