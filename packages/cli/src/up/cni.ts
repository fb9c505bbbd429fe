/** `up --cni none`: a lab whose pod network comes from a CNI plugin that the user installs. */
import { UsageError } from '@kubelab/component-base';
import { describeDriver, type LabRequest } from '@kubelab/lab/plan';
import { WrongDriverError } from '../core/up-errors.ts';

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
