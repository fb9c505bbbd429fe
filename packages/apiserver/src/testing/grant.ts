import type { Harness } from './harness.ts';

const RBAC = 'rbac.authorization.k8s.io';

/** Gives the user these rules in all namespaces, and waits until the authorizer knows them. */
export async function grant(api: Harness, user: string, ...rules: object[]): Promise<void> {
  const metadata = { generateName: 'granted-' };
  const role = await api.make(`/apis/${RBAC}/v1/clusterroles`, { metadata, rules });
  await api.make(`/apis/${RBAC}/v1/clusterrolebindings`, {
    metadata,
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role.metadata.name },
    subjects: [{ apiGroup: RBAC, kind: 'User', name: user }],
  });
  await api.server.objects.upToDate();
}
