import type { Scenarios } from '../stage.ts';
import { named, pod, quota, workload } from './objects.ts';

const RBAC = 'rbac.authorization.k8s.io';
const AS_READER = { 'impersonate-user': 'reader' };
const rule = (resource: string, verbs: readonly string[], group = '') => ({
  apiGroups: [group],
  resources: [resource],
  verbs,
});
const binding = (name: string, kind: string, role: string) => ({
  ...named(name),
  roleRef: { apiGroup: RBAC, kind, name: role },
  subjects: [{ kind: 'User', name: 'reader' }],
});

export const access: Scenarios = {
  async roles(s) {
    await s.get('pods', AS_READER);
    await s.create('roles', {
      ...named('reading'),
      rules: [
        rule('pods', ['get', 'list']),
        rule('roles', ['create'], RBAC),
        rule('rolebindings', ['create'], RBAC),
      ],
    });
    await s.create('rolebindings', binding('reading', 'Role', 'reading'));
    await s.kubectl('get rolebindings -o wide');
    await s.get('pods', AS_READER);
    await s.get('secrets', AS_READER);
    await s.create('roles', { ...named('less'), rules: [rule('pods', ['get'])] }, AS_READER);
    await s.create('roles', { ...named('more'), rules: [rule('secrets', ['get'])] }, AS_READER);
    await s.create('rolebindings', binding('admin', 'ClusterRole', 'admin'), AS_READER);
    await s.patch('rolebindings/reading', { roleRef: { name: 'less' } });
    await s.create('subjectaccessreviews', {
      spec: {
        user: 'reader',
        resourceAttributes: { namespace: s.namespace, verb: 'list', resource: 'pods' },
      },
    });
    await s.kubectl('auth can-i --list --as=reader');
    await s.create('serviceaccounts/default/token', {
      spec: { audiences: ['vault'], expirationSeconds: 600 },
    });
    await s.create('serviceaccounts/default/token', { spec: { expirationSeconds: 5 } });
  },

  async 'aggregated-roles'(s) {
    const labels = { 'example.com/aggregate': 'true' };
    await s.create('clusterroles', {
      ...named('whole'),
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] },
    });
    await s.create('clusterroles', { metadata: { name: 'part', labels }, rules: [rule('pods', ['get'])] });
    await s.until('clusterroles/whole', 'rules.0.resources.0', 'pods');
    await s.see('clusterroles/whole');
  },

  async 'pod-security'(s) {
    const labels = {
      'pod-security.kubernetes.io/enforce': 'baseline',
      'pod-security.kubernetes.io/warn': 'restricted',
    };
    const privileged = { securityContext: { privileged: true } };
    await s.patch(`namespaces/${s.namespace}`, {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'strict' } },
    });
    await s.patch(`namespaces/${s.namespace}`, { metadata: { labels } });
    await s.see(`namespaces/${s.namespace}`);
    const kinds = ['deployments', 'statefulsets', 'daemonsets'];
    for (const resource of kinds) await s.create(resource, workload('web', {}, privileged));
    await s.until('deployments/web', 'status.conditions.ReplicaFailure.status', 'True');
    await s.see(...kinds, 'replicasets');
    await s.create('pods', pod('privileged', {}, privileged));
    await s.create('pods?dryRun=All', pod('plain'));
  },

  async 'limits-and-quotas'(s) {
    const limits = [
      { type: 'Container', default: { cpu: '200m' }, defaultRequest: { cpu: '100m' }, max: { cpu: '1' } },
    ];
    await s.create('limitranges', { ...named('limits'), spec: { limits } });
    await s.create('resourcequotas', quota({ 'requests.cpu': '150m', 'services.nodeports': '0' }));
    await s.until('resourcequotas/quota', 'status.used.requests.cpu', 0);
    await s.create('pods', pod('first'));
    await s.create('pods', pod('second'));
    await s.create(
      'pods',
      pod('large', {}, { resources: { requests: { cpu: '10m' }, limits: { cpu: '2' } } }),
    );
    await s.create('services', { ...named('web'), spec: { type: 'NodePort', ports: [{ port: 80 }] } });
    await s.see('resourcequotas');
    await s.kubectl('describe limitranges,resourcequotas');
  },

  async 'admission-policy'(s) {
    const resourceRules = [
      {
        apiGroups: ['apps'],
        apiVersions: ['v1'],
        operations: ['CREATE', 'UPDATE'],
        resources: ['deployments'],
      },
    ];
    const validations = [{ expression: 'object.spec.replicas <= 1', reason: 'Forbidden' }];
    const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': s.namespace } };
    await s.create('validatingadmissionpolicies', {
      ...named('few'),
      spec: { matchConstraints: { resourceRules }, validations },
    });
    await s.create('validatingadmissionpolicybindings', {
      ...named('few'),
      spec: { policyName: 'few', validationActions: ['Deny'], matchResources: { namespaceSelector } },
    });
    // The policy needs a few seconds to take effect. Wait for a pod to become available first, which takes
    // longer than that.
    await s.create('deployments', workload('web', { minReadySeconds: 5 }));
    await s.until('deployments/web', 'status.availableReplicas', 1);
    await s.patch('deployments/web', { spec: { replicas: 2 } });
    await s.see('validatingadmissionpolicies/few');
  },
};
