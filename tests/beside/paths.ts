/**
 * The resources that scenarios use, keyed by the path of their API group. Resources after the semicolon are
 * cluster-scoped.
 */
const GROUPS: Readonly<Record<string, string>> = {
  '/api/v1':
    'pods services endpoints configmaps secrets serviceaccounts events resourcequotas limitranges replicationcontrollers ' +
    'persistentvolumeclaims podtemplates; namespaces persistentvolumes nodes',
  '/apis/apps/v1': 'deployments replicasets statefulsets daemonsets controllerrevisions',
  '/apis/batch/v1': 'jobs cronjobs',
  '/apis/policy/v1': 'poddisruptionbudgets',
  '/apis/autoscaling/v2': 'horizontalpodautoscalers',
  '/apis/discovery.k8s.io/v1': 'endpointslices',
  '/apis/networking.k8s.io/v1': 'ingresses networkpolicies; ingressclasses',
  '/apis/rbac.authorization.k8s.io/v1': 'roles rolebindings; clusterroles',
  '/apis/authorization.k8s.io/v1': 'localsubjectaccessreviews; subjectaccessreviews selfsubjectaccessreviews',
  '/apis/authentication.k8s.io/v1': '; tokenreviews',
  '/apis/coordination.k8s.io/v1': 'leases',
  '/apis/node.k8s.io/v1': '; runtimeclasses',
  '/apis/external.metrics.k8s.io/v1beta1': 'backlogs',
  '/apis/scheduling.k8s.io/v1': '; priorityclasses',
  '/apis/storage.k8s.io/v1': '; storageclasses',
  '/apis/apiextensions.k8s.io/v1': '; customresourcedefinitions',
  '/apis/admissionregistration.k8s.io/v1':
    '; validatingadmissionpolicies validatingadmissionpolicybindings validatingwebhookconfigurations mutatingwebhookconfigurations',
  '/apis/example.com/v1': 'gadgets widgets ranges',
};

/**
 * Returns the API path for a target such as `pods`, `pods?labelSelector=a`, `pods/web` or `pods/web/status`.
 * A full path is returned unchanged.
 */
export function pathOf(target: string, namespace: string): string {
  if (target.startsWith('/')) return target;
  const [resource = ''] = target.split(/[/?]/);
  for (const [group, names] of Object.entries(GROUPS)) {
    const scope = names.split(';').findIndex((part) => part.split(' ').includes(resource));
    if (scope >= 0) return `${group}${scope === 0 ? `/namespaces/${namespace}` : ''}/${target}`;
  }
  throw new Error(`the API group of ${resource} is not known`);
}
