import { ClusterRole, ClusterRoleBinding, ignoring, Role, RoleBinding } from '@kubelab/api';
import { type AddedBinding, additionsToUpstream, uncovered } from '@kubelab/apiserver/lab-roles';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { adminClient } from './clients.ts';

const apiGroup = 'rbac.authorization.k8s.io';

/**
 * Returns a check that describes what the upstream kube-apiserver is still waiting for. The check also
 * creates the RBAC roles and bindings that the lab's other components need.
 */
export function upstreamCheck(lab: OpenLab): () => Promise<string | undefined> {
  let hasRoles = false;
  return async () => {
    const waiting = await failingChecks(lab);

    // The server already handles requests during its post-start hooks, which begin by waiting for a second.
    if (!hasRoles && waiting.every((check) => check.startsWith('poststarthook/'))) {
      await addRoles(lab, additionsToUpstream());
      hasRoles = true;
    }
    return waiting.length === 0 ? undefined : `kube-apiserver is waiting for ${waiting.join(', ')}`;
  };
}

/** Returns the names of the readiness checks that fail. */
function failingChecks(lab: OpenLab): Promise<string[]> {
  return readApiText(lab, '/readyz').then(
    () => [],
    (error: Error) => error.message.match(/(?<=\[-\])\S+/g) ?? Promise.reject(error),
  );
}

/** Creates roles and their bindings, and adds missing rules to the roles that exist. */
export async function addRoles(lab: OpenLab, additions: readonly AddedBinding[]): Promise<void> {
  using client = await adminClient(lab);
  const unlessThere = (created: Promise<unknown>) => created.catch(ignoring('AlreadyExists'));
  const add = async ({ name, namespace, role = name, rules, subjects }: AddedBinding) => {
    const metadata = namespace === undefined ? { name } : { name, namespace };
    const [roles, bindings] =
      namespace === undefined ? [ClusterRole, ClusterRoleBinding] : [Role, RoleBinding];
    if (rules !== undefined) {
      await unlessThere(client.create<Role>(roles, { metadata, rules: [...rules] }));
      const stored = await client.get<Role>(roles, metadata);
      const missing = uncovered(stored.rules ?? [], rules);
      if (missing.length > 0)
        await client.update(roles, { ...stored, rules: [...(stored.rules ?? []), ...missing] });
    }
    const roleRef = { apiGroup, kind: roles.kind, name: role };
    await unlessThere(client.create<RoleBinding>(bindings, { metadata, roleRef, subjects: [...subjects] }));
  };
  await Promise.all(additions.map(add));
}
