/** `up --cni none`: a lab whose pod network comes from a CNI plugin that the user installs. */
import { UsageError } from '@kubelab/component-base';
import { describeDriver, type LabCni, type LabPlan, type LabRequest } from '@kubelab/lab/plan';
import { oneOf } from '../core/flag-values.ts';
import { unchangeable, WrongDriverError } from '../core/up-errors.ts';

/**
 * Returns the CNI plugin for a new or existing lab. Throws a usage error if the value is invalid or would change an existing lab's plugin.
 */
export function cniChoice(text: string | undefined, current: LabPlan | undefined): LabCni {
  const hint = 'use kubelab, or none to install a plugin such as Flannel or Calico yourself';
  const wanted = oneOf('cni', text, ['kubelab', 'none'], hint);
  if (current === undefined) return wanted ?? 'kubelab';
  const { name, cni = 'kubelab' } = current;
  if (wanted !== undefined && wanted !== cni)
    throw unchangeable(`lab "${name}" was created with "--cni ${cni}"`);
  return cni;
}

/** Throws a usage error if the user wants to install their own CNI plugin but the nodes cannot run one. */
export function requireCniSupport({
  cni,
  driver,
  runtime,
  kindCluster,
}: Pick<LabRequest, 'cni' | 'driver' | 'runtime' | 'kindCluster'>): void {
  if (cni !== 'none') return;
  const setting = kindCluster === undefined ? '"--cni none" (disableDefaultCNI)' : 'disableDefaultCNI';
  if (!describeDriver(driver).hasContainers)
    throw new WrongDriverError(
      `${setting} requires real nodes, because hollow nodes cannot run a CNI plugin`,
      'use "--driver docker" or "--driver netns"',
      ['docker', 'netns'],
    );
  if (runtime !== 'containerd' && runtime !== 'crio')
    throw new UsageError(
      `${setting} requires containerd, because the Docker runtime does not use CNI plugins`,
      'use "--runtime containerd"',
    );
}
