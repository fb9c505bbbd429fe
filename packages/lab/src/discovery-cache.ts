/**
 * Deletes kubectl's discovery cache for a lab. kubectl caches a server's API versions for six hours, and
 * would keep requesting a version that a reset or an update has removed.
 */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { apiAddress, type LabPlan } from './core/plan.ts';

export async function forgetDiscovery(plan: LabPlan, tell: (warning: string) => void): Promise<void> {
  const cache = process.env.KUBECACHEDIR || join(homedir(), '.kube/cache');
  const folder = join(cache, 'discovery', apiAddress(plan).replaceAll(/[^\w.]/g, '_'));
  await removeTree(folder).catch((error: unknown) =>
    tell(`could not clear kubectl's discovery cache: ${errorMessage(error)}`),
  );
}
