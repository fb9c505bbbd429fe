import { ClusterRole, ClusterRoleBinding, ignoring, Role, RoleBinding } from '@kubelab/api';
import { type AddedBinding, additionsToUpstream, uncovered } from '@kubelab/apiserver/lab-roles';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { adminClient } from './clients.ts';

const apiGroup = 'rbac.authorization.k8s.io';

/**
 * Creates the RBAC roles and bindings that the lab's other components need when the lab uses the upstream kube-apiserver. If a role already
 * exists, rules are added to it but never removed.
 */
export async function addLabRoles(lab: OpenLab): Promise<void> {
  // Check /readyz first, which only succeeds once the server has created its default roles and namespaces.
  await readApiText(lab, '/readyz').catch((error: Error) => {
    const waiting = error.message.match(/(?<=\[-\])\S+/g);
    throw waiting === null ? error : new Error(`kube-apiserver is waiting for ${waiting.join(', ')}`);
  });
  await addRoles(lab, additionsToUpstream());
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
