/** Translates a KubeletConfiguration and `kubeletExtraArgs` into the flags of kubelab's kubelet. Pure. */
import { MANIFESTS } from '@kubelab/api/node-data';
import { errorMessage, type FlagSpecs } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import { readKubeletConfig } from '@kubelab/kubelet/config-file';
import { kubeletFlags } from '@kubelab/kubelet/flags';
import type { KubeletArgs } from '@kubelab/lab/plan';
import { flagProblem, kubeletArgProblem, mergeKubeletArgs } from '../../../core/kubelet-args.ts';
import { usableGates } from '../switches.ts';
import {
  always,
  type Comparison,
  ignored,
  isLoggingFlag,
  NO_EFFECT,
  NO_EQUIVALENT,
  rejected,
  type Rule,
  type Setting,
  translate,
} from './settings.ts';

const AUTHORIZED = rejected('the kubelet always authenticates and authorizes requests');
const MANAGED = rejected('kubelab manages this setting');
const refused = (why: string) => (setting: Setting) => setting.refuse(why);

/**
 * Upstream kubelet settings that cannot be configured in kubelab's kubelet. Each entry gives the
 * configuration field, the upstream flag and the rule for handling it.
 */
const FIXED: readonly (readonly [field: string, flag: string, rule: Rule])[] = [
  ['authentication.anonymous.enabled', 'anonymous-auth', always(['false'], AUTHORIZED)],
  ['authorization.mode', 'authorization-mode', always(['Webhook'], AUTHORIZED)],
  ['readOnlyPort', 'read-only-port', always(['0'], AUTHORIZED)],
  [
    'authentication.webhook.enabled',
    'authentication-token-webhook',
    always(['true'], refused('the kubelet always accepts tokens')),
  ],
  [
    'authentication.x509.clientCAFile',
    'client-ca-file',
    always(['/etc/kubernetes/pki/ca.crt'], refused("the kubelet always trusts the cluster's CA")),
  ],
  ['enableServer', 'enable-server', always(['true'], refused("the kubelet's server cannot be turned off"))],
  [
    'enableDebuggingHandlers',
    'enable-debugging-handlers',
    always(['true'], refused('the kubelet always serves logs and exec')),
  ],
  [
    'serverTLSBootstrap',
    'rotate-server-certificates',
    always(['false'], ignored("kubelets already have serving certificates signed by the cluster's CA")),
  ],
  ['failSwapOn', 'fail-swap-on', always(['false'], NO_EQUIVALENT)],
  ['cpuCFSQuota', 'cpu-cfs-quota', always(['true'], NO_EQUIVALENT)],
  ['protectKernelDefaults', 'protect-kernel-defaults', always(['false'], NO_EQUIVALENT)],
  ['cgroupDriver', 'cgroup-driver', always(['systemd', 'cgroupfs'], NO_EQUIVALENT)],
  ['staticPodPath', 'pod-manifest-path', always([MANIFESTS], MANAGED)],
  ['address', 'address', always(['0.0.0.0', '::'], MANAGED)],
  ['port', 'port', always(['10250'], MANAGED)],
];

/** Translates a KubeletConfiguration into the flags that apply to all kubelets. */
export function kubeletConfigArgs(comparison: Comparison): KubeletArgs {
  const args: Record<string, string> = {};
  const asFlags: Rule = (setting) => {
    const flags = Object.entries(flagsOfField(setting));
    if (flags.length === 0 && !['', '0s'].includes(String(setting.value))) NO_EQUIVALENT(setting);
    for (const [name, value] of flags) addFlag(args, setting, name, [value].flat().join(','));
  };
  translate(
    'KubeletConfiguration',
    comparison,
    {
      ...Object.fromEntries(FIXED.map(([field, , rule]) => [field, rule])),
      ...Object.fromEntries(WHOLE_FIELDS.map((field) => [field, asFlags])),
      logging: NO_EFFECT,
    },
    asFlags,
  );
  return args;
}

/** KubeletConfiguration fields whose whole map is converted to a single flag. */
const WHOLE_FIELDS = [
  'featureGates',
  'kubeReserved',
  'systemReserved',
  'evictionHard',
  'evictionSoft',
  'evictionSoftGracePeriod',
  'cpuManagerPolicyOptions',
  'staticPodURLHeader',
];

function flagsOfField(setting: Setting): Readonly<Record<string, unknown>> {
  const field = setting.keys.reduceRight((value, key) => ({ [key]: value }), setting.value) as object;
  try {
    return readKubeletConfig(JSON.stringify({ ...field, kind: setting.kind })).values;
  } catch (error) {
    return setting.fail(`invalid value: ${errorMessage(error)}`);
  }
}

/** Adds a flag from a node's `kubeletExtraArgs` to `args`, or reports that it is unsupported. */
export function addKubeletArg(args: Record<string, string>, setting: Setting): void {
  const fixed = FIXED.find(([, flag]) => flag === setting.key);
  const { key, occurrences } = setting;
  if (fixed !== undefined) for (const each of occurrences) fixed[2](each);
  else if (!isLoggingFlag(key))
    addFlag(args, setting, key, mergeKubeletArgs(occurrences.map(({ text }) => [key, text]))[key] ?? '');
}

function addFlag(args: Record<string, string>, setting: Setting, name: string, value: string): void {
  if (name === 'feature-gates') {
    // The kubelet merges the feature gates from its flag into those from its configuration file.
    const gates = usableGates(splitList(value), setting.tell, true);
    args[name] = [args[name] ?? [], gates].flat().join(',');
    return;
  }
  if (!Object.hasOwn(kubeletFlags, name)) return setting.reject("kubelab's kubelet does not have this flag");
  const text = value.replace(/^(True|False)$/, (word) => word.toLowerCase());
  const problem = flagProblem(kubeletFlags, [`--${name}=${text}`]);
  if (problem !== undefined) setting.fail(problem.message, problem.hint);
  const refusal = (kubeletFlags as FlagSpecs)[name]?.check?.([text]);
  if (refusal !== undefined) setting.fail(refusal);
  if (kubeletArgProblem(name, text) === undefined) args[name] = text;
  else MANAGED(setting);
}
