/** `up --init systemd`: nodes whose first process is systemd. */
import { UsageError } from '@kubelab/component-base';
import { describeDriver, type LabPlan, type LabRequest, type NodeInit } from '@kubelab/lab/plan';
import { oneOf } from '../core/flag-values.ts';
import { WrongDriverError } from '../core/up-errors.ts';

type Needs = Partial<Pick<LabRequest, 'runtime'>> & { readonly driver?: LabRequest['driver'] | undefined };

/**
 * Chooses the init process for a new or existing lab. Also returns the driver and container runtime that this init process requires. Throws
 * a usage error for invalid or conflicting settings.
 */
export function initChoice(
  text: string | undefined,
  { driver, runtime }: Needs,
  current: LabPlan | undefined,
): Needs & { readonly init: NodeInit } {
  const wanted = oneOf('init', text, ['kubelab', 'systemd'], 'use kubelab or systemd');
  const init = current === undefined ? (wanted ?? 'kubelab') : (current.init ?? 'kubelab');
  if (wanted !== undefined && wanted !== init)
    throw new UsageError(`lab "${current?.name}" was created with "--init ${init}"`, 'choose another --name');
  if (init !== 'systemd') return { init };
  if (driver !== undefined && !describeDriver(driver).needsEngine)
    throw new WrongDriverError(
      `"--init systemd" is not supported by the ${driver} driver, because each node has to be a container`,
      'use "--driver docker"',
      ['docker'],
    );
  if (runtime !== undefined && runtime !== 'containerd')
    throw new UsageError('"--init systemd" requires containerd', 'use "--runtime containerd"');
  return { init, driver: 'docker', runtime: 'containerd' };
}
