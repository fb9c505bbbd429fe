import {
  ClusterRole,
  ClusterRoleBinding,
  ConfigMap,
  ignoring,
  type KubeObject,
  type NewObject,
  type ResourceType,
  Role,
  RoleBinding,
  ServiceAccount,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { DriverLab } from '@kubelab/lab';
import {
  apiAddress,
  inside,
  JOIN_CONFIG,
  JOIN_GROUP,
  JOIN_LINKS,
  type JoinInfo,
  type LabPlan,
  membersOf,
  NODE_ACCOUNTS,
  nodeEnvironmentOf,
  registryForward,
} from '@kubelab/lab/plan';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { LABELS, writeClusterInfo } from './cluster-info.ts';

const RBAC = 'rbac.authorization.k8s.io';
const group = (name: string) => ({ apiGroup: RBAC, kind: 'Group', name });
const user = (name: string) => ({ apiGroup: RBAC, kind: 'User', name });

type Metadata = { readonly name: string; readonly namespace: string; readonly labels: typeof LABELS };

function onConfig(name: string, verbs: string[]) {
  return { apiGroups: [''], resources: ['configmaps'], resourceNames: [name], verbs };
}

/**
 * Creates or updates the objects that a node needs in order to join: kubeadm's `cluster-info`, a ConfigMap
 * that describes the lab, and the RBAC roles for reading both.
 */
export async function writeJoinObjects(client: KubeClient, lab: DriverLab): Promise<void> {
  const { plan } = lab;
  const inSystem = (name: string) => ({ name, namespace: 'kube-system', labels: LABELS });
  await writeClusterInfo(lab, apiAddress(plan));
  await ensureConfig(client, inSystem(JOIN_CONFIG), 'lab.json', JSON.stringify(joinInfo(plan), undefined, 2));
  const accounts = Object.values(NODE_ACCOUNTS);
  for (const name of accounts) await ensure(client, ServiceAccount, { metadata: inSystem(name) });

  const joinRules = [
    onConfig(JOIN_CONFIG, ['get']),
    { apiGroups: [''], resources: ['serviceaccounts/token'], resourceNames: accounts, verbs: ['create'] },
  ];
  await grant(client, inSystem('kubelab:join'), [group(JOIN_GROUP)], joinRules);
  // Each node on another machine writes its own tunnel endpoint to this ConfigMap. The supervisor then
  // creates the lab's side of the tunnel.
  await ensure(client, ConfigMap, { metadata: inSystem(JOIN_LINKS), data: {} });
  const linkRules = [onConfig(JOIN_LINKS, ['get', 'list', 'watch', 'update'])];
  await grant(client, inSystem('kubelab:links'), [group(JOIN_GROUP), user('kubelab:members')], linkRules);
  await ensure(client, ClusterRole, {
    metadata: { name: 'kubelab:get-nodes', labels: LABELS },
    rules: [{ apiGroups: [''], resources: ['nodes'], verbs: ['get', 'list'] }],
  });
  const bind = (name: string, role: string, subject: { readonly kind: string; readonly name: string }) =>
    ensure(client, ClusterRoleBinding, {
      metadata: { name, labels: LABELS },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [subject],
    });
  await bind('kubelab:get-nodes', 'kubelab:get-nodes', group(JOIN_GROUP));
  const account = (name: string) => ({ kind: 'ServiceAccount', namespace: 'kube-system', name });
  await bind('kubelab:node-proxier', 'system:node-proxier', account('kube-proxy'));
  await bind('kubelab:node-network-policies', 'kubelab:network-policies', account('kube-proxy'));
  await bind('kubelab:node-trace-reporter', 'kubelab:trace-reporter', account('kube-proxy'));
  await bind('kubelab:node-ingress', 'kubelab:ingress', account('kubelab-ingress'));
  // Each component asks the API server who may read its metrics.
  for (const name of accounts)
    await bind(`kubelab:node-auth:${name}`, 'system:auth-delegator', account(name));
}

async function grant(
  client: KubeClient,
  metadata: Metadata,
  subjects: RoleBinding['subjects'],
  rules: Role['rules'],
): Promise<void> {
  await ensure(client, Role, { metadata, rules });
  const roleRef = { apiGroup: RBAC, kind: 'Role', name: metadata.name };
  await ensure(client, RoleBinding, { metadata, roleRef, subjects });
}

function joinInfo(plan: LabPlan): JoinInfo & { readonly version: string } {
  const [images] = membersOf(plan, 'images');
  const [balancer] = membersOf(plan, 'lb');
  return {
    ...nodeEnvironmentOf(plan),
    lab: plan.name,
    version: KUBELAB_VERSION,
    nameOnMachine: plan.nameOnMachine,
    driver: plan.driver,
    internalServer: balancer === undefined ? '' : `https://${inside(balancer, 'rest')}`,
    images: images === undefined ? undefined : `https://${inside(images, 'https')}`,
    registryForward: registryForward(images),
  };
}

async function ensure<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: NewObject<T>,
): Promise<void> {
  await client.create(type, object).catch(ignoring('AlreadyExists'));
}

/** Sets one key of a ConfigMap, creating the ConfigMap if necessary. */
async function ensureConfig(
  client: KubeClient,
  metadata: Metadata,
  key: string,
  text: string,
): Promise<void> {
  await ensure(client, ConfigMap, { metadata, data: { [key]: text } });
  await client.patch(ConfigMap, metadata, { data: { [key]: text } }, { type: 'merge' });
}
