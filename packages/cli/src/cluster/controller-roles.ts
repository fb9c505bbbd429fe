import { join } from 'node:path';
import type { ClusterRole } from '@kubelab/api';
import { type AddedBinding, uncovered } from '@kubelab/apiserver/lab-roles';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { CHECKOUT } from '@kubelab/lab/processes';

const ROLES_FILE = 'packages/apiserver/src/authz/policy/controllers.ts';
const AUTOUPDATE = 'rbac.authorization.kubernetes.io/autoupdate';

export class ApiUnavailableError extends Error {}

/**
 * Grants the controllers the permissions that were added to the checkout. An API server only does that when
 * it starts. The file is loaded by its path, because this command may run from a bundle that predates the
 * edit.
 */
export async function addControllerRoles(lab: OpenLab): Promise<void> {
  if (CHECKOUT === undefined) return;
  const { controllerRoles } = (await import(join(CHECKOUT, ROLES_FILE))) as {
    controllerRoles: AddedBinding[];
  };
  const text = await readApiText(lab, '/apis/rbac.authorization.k8s.io/v1/clusterroles').catch(
    (cause: unknown) => {
      throw new ApiUnavailableError('the Kubernetes API is unavailable', { cause });
    },
  );
  const { items } = JSON.parse(text) as { items: ClusterRole[] };

  const incomplete = controllerRoles.filter(({ name, rules = [] }) => {
    const stored = items.find(({ metadata }) => metadata.name === name);
    return (
      stored?.metadata.annotations?.[AUTOUPDATE] !== 'false' &&
      uncovered(stored?.rules ?? [], rules).length > 0
    );
  });
  if (incomplete.length > 0) await (await import('./upstream-roles.ts')).addRoles(lab, incomplete);
}
