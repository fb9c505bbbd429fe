/** Translates the InitConfiguration or JoinConfiguration of a node. Pure. */
import { splitList } from '@kubelab/component-base/ip';
import { isGeneratedNodeName, type KubeletArgs } from '@kubelab/lab/plan';
import { Fields } from '../../../core/fields.ts';
import { TAINT } from '../../../core/node-settings.ts';
import { addKubeletArg } from './kubelet.ts';
import { always, type Comparison, NO_EFFECT, rejected, type Setting, translate } from './settings.ts';

/** Phases of `kubeadm init` that install add-ons, which a cluster can do without. */
const ADDON_PHASE = /^addon(\/(coredns|kube-proxy))?$/;
/** kubeadm phases that make no changes to the cluster. */
const CHECKING_PHASE = /^(preflight|show-join-command|wait-control-plane)$/;

export interface Registration {
  name?: string;
  /** The node's taints. Undefined unless the patches replace kubeadm's default taints. */
  taints?: readonly string[];
  /**
   * The node's labels. The lab sets them through the API, because there are labels that a kubelet is not
   * allowed to set on its own Node.
   */
  labels?: Readonly<Record<string, string>>;
  readonly args: Record<string, string>;
  readonly skippedPhases: string[];
}

/**
 * Translates a node's InitConfiguration or JoinConfiguration. `configArgs` are the flags from the
 * KubeletConfiguration; the node's `kubeletExtraArgs` override them.
 */
export function registrationOf(
  kind: 'InitConfiguration' | 'JoinConfiguration',
  comparison: Comparison,
  configArgs: KubeletArgs,
): Registration {
  const result: Registration = { args: { ...configArgs }, skippedPhases: [] };
  translate(kind, comparison, {
    'nodeRegistration.name'(setting) {
      if (isGeneratedNodeName(setting.text)) result.name = setting.text;
      else setting.reject('a node name must have the form node-N, NAME-workerN or NAME-control-planeN');
    },
    'nodeRegistration.taints'(setting) {
      result.taints = setting.list.map((taint) => taintText(taint, setting));
    },
    'nodeRegistration.kubeletExtraArgs.node-labels'({ occurrences }) {
      const pairs = occurrences
        .flatMap(({ text }) => splitList(text))
        .map((pair) => pair.split('=').map((part) => part.trim()));
      result.labels = Object.fromEntries(pairs.map(([key = '', value = '']) => [key, value]));
    },
    'nodeRegistration.kubeletExtraArgs.*': (setting) => addKubeletArg(result.args, setting),
    'nodeRegistration.criSocket': always(
      ['/run/containerd/containerd.sock', 'unix:///var/run/containerd/containerd.sock'],
      rejected("kubelab chooses the node's container runtime"),
    ),
    'nodeRegistration.ignorePreflightErrors': NO_EFFECT,
    'nodeRegistration.imagePullPolicy': NO_EFFECT,
    timeouts: NO_EFFECT,
    // `translate.ts` has already applied these patches.
    'patches.directory': NO_EFFECT,
    skipPhases(setting) {
      for (const phase of setting.list.map(String)) {
        if (ADDON_PHASE.test(phase)) result.skippedPhases.push(phase);
        else if (!CHECKING_PHASE.test(phase)) setting.reject(`the phase ${phase} cannot be skipped`);
      }
    },
  });
  return result;
}

function taintText(taint: unknown, setting: Setting): string {
  const fields = new Fields(taint, setting.name);
  const value = fields.text('value');
  const text = `${fields.text('key') ?? ''}${value ? `=${value}` : ''}:${fields.text('effect') ?? ''}`;
  return TAINT.test(text) ? text : setting.fail(`invalid taint "${text}": expected a key and an effect`);
}
