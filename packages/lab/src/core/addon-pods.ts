/**
 * Defines the add-ons that run in ordinary pods, as on a kubeadm cluster, instead of as processes of every
 * node. Pure.
 */
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import type { KindAddons } from './kind-addons.ts';
import type { RequestSettings } from './settings.ts';

/**
 * Each add-on's image, and the path of its program. The image is empty, and the node supplies the program.
 */
export const ADDON_PROGRAMS = {
  coredns: { image: 'localhost/coredns', tag: 'v1.14.2', path: '/coredns' },
  'kube-proxy': {
    image: 'localhost/kube-proxy',
    tag: KUBERNETES_VERSION.replace(/\+.*/, ''),
    path: '/usr/local/bin/kube-proxy',
  },
} as const;

export type PodAddon = keyof typeof ADDON_PROGRAMS;

export interface AddonPods {
  /** The add-ons that run in pods. Absent if there are none. */
  readonly addonPods?: readonly PodAddon[] | undefined;
}

/**
 * Chooses the add-ons that run in pods in a new lab. With the user's CNI plugin, DNS needs pod addresses,
 * because the plugin's policies select it by its pods' labels.
 */
export function chooseAddonPods({ init, cni, kindAddons }: RequestSettings & KindAddons): AddonPods {
  const wanted: readonly PodAddon[] =
    init === 'systemd' ? ['coredns', 'kube-proxy'] : cni === 'none' ? ['coredns'] : [];
  const addonPods = wanted.filter((name) => kindAddons?.includes(name) ?? true);
  return addonPods.length === 0 ? {} : { addonPods };
}

export function runsInPods({ addonPods }: AddonPods, name: PodAddon): boolean {
  return addonPods?.includes(name) === true;
}

/**
 * Whether kubelab installs kubeadm's objects in the lab: its ConfigMaps, and the workloads and the Service of
 * the add-ons.
 */
export function hasKubeadmObjects({ addonPods, kindAddons }: AddonPods & KindAddons): boolean {
  return addonPods !== undefined || kindAddons !== undefined;
}

/**
 * Returns a command for a node that prints the logs of its add-on pods, or undefined if the lab has no such
 * pods.
 */
export function addonLogCommand({ addonPods }: AddonPods): string[] | undefined {
  const files = addonPods?.map((name) => `/var/log/pods/kube-system_${name}-*/*/*.log`).join(' ');
  return files ? ['sh', '-c', `for file in ${files}; do [ ! -e "$file" ] || cat "$file"; done`] : undefined;
}

export function addonImage(name: PodAddon): string {
  return `${ADDON_PROGRAMS[name].image}:${ADDON_PROGRAMS[name].tag}`;
}
