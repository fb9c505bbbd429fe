/** Translates `minikube start --extra-config` with the rules for kind's `extraArgs`. Pure. */
import { UsageError } from '@kubelab/component-base';
import { type Part, PARTS } from '@kubelab/lab/plan';
import type { Tell } from '../../core/notices.ts';
import { componentFlag } from '../../kind/core/kubeadm/component-flags.ts';
import { addKubeletArg } from '../../kind/core/kubeadm/kubelet.ts';
import { NO_EQUIVALENT, Setting } from '../../kind/core/kubeadm/settings.ts';

const COMPONENTS = [...PARTS, 'kubelet', 'kubeadm', 'kube-proxy'];

class ExtraSetting extends Setting {
  override get name(): string {
    return `--extra-config ${this.keys.join('.')}`;
  }

  override get occurrences(): Setting[] {
    return [this];
  }

  override refuse(why: string, hint = 'omit it to create the cluster without this restriction'): never {
    return this.fail(why, hint);
  }
}

/** Returns the flags of `up`, and the pod network if an entry sets it. */
export function extraConfig(entries: readonly string[], tell: Tell) {
  const args: { 'kubelet-arg'?: string[]; [flag: string]: string[] } = {};
  const add = (component: string, key: string, value: string | undefined) => {
    if (value !== undefined) (args[`${component}-arg`] ??= []).push(`${key}=${value}`);
  };
  let podSubnet: string | undefined;
  let proxyMode: string | undefined;

  for (const entry of entries) {
    const [, component = '', key = '', value = ''] = /^([^.=]+)\.([^=]+)=(.*)$/s.exec(entry) ?? [];
    if (!COMPONENTS.includes(component))
      throw new UsageError(
        `invalid --extra-config "${entry}"`,
        `use COMPONENT.FLAG=VALUE with one of ${COMPONENTS.join(', ')}`,
      );

    const setting = new ExtraSetting('ClusterConfiguration', [component, key], value, tell);
    const part = PARTS.find((each) => each === component);
    if (part !== undefined) add(part, key, controlPlaneFlag(part, setting));
    else if (component === 'kubelet') add(component, key, kubeletFlag(setting));
    else if (entry.startsWith('kubeadm.pod-network-cidr=')) podSubnet = value;
    else if (entry.startsWith('kube-proxy.mode=')) proxyMode = value;
    else if (!entry.startsWith('kubeadm.ignore-preflight-errors=')) NO_EQUIVALENT(setting);
  }
  return { args: { ...args, ...(proxyMode && { 'proxy-mode': proxyMode }) }, podSubnet };
}

function controlPlaneFlag(part: Part, setting: Setting): string | undefined {
  const value = componentFlag(part, setting);
  if (value?.startsWith('/') !== true) return value;
  return setting.fail(
    'the control plane cannot read the files of a node',
    'create a lab with "kubelab up --like kubeadm", and edit the manifests in /etc/kubernetes/manifests',
  );
}

function kubeletFlag(setting: Setting): string | undefined {
  const args: Record<string, string> = {};
  addKubeletArg(args, setting);
  return Object.values(args)[0];
}
