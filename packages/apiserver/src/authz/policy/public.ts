import { allow, type BootstrapRole, group, user } from './rule.ts';

/**
 * Roles for requests that any user may make: reviews of their own identity and permissions, discovery, and
 * health checks.
 */
export const publicRoles: readonly BootstrapRole[] = [
  {
    name: 'system:basic-user',
    rules: [
      allow('create').of('authorization.k8s.io', 'selfsubjectaccessreviews selfsubjectrulesreviews'),
      allow('create').of('authentication.k8s.io', 'selfsubjectreviews'),
    ],
    subjects: [group('system:authenticated')],
  },
  {
    name: 'system:discovery',
    rules: [
      allow('get').paths(
        '/api /api/* /apis /apis/* /healthz /livez /openapi /openapi/* /readyz /version /version/',
      ),
    ],
    subjects: [group('system:authenticated')],
  },
  {
    name: 'system:public-info-viewer',
    rules: [allow('get').paths('/healthz /livez /readyz /version /version/')],
    subjects: [group('system:authenticated'), group('system:unauthenticated')],
  },
  {
    name: 'system:service-account-issuer-discovery',
    rules: [
      allow('get').paths(
        '/.well-known/openid-configuration /.well-known/openid-configuration/ /openid/v1/jwks /openid/v1/jwks/',
      ),
    ],
    subjects: [group('system:serviceaccounts')],
  },
  {
    name: 'system:cluster-trust-bundle-discovery',
    rules: [allow('get list watch').of('certificates.k8s.io', 'clustertrustbundles')],
    subjects: [group('system:serviceaccounts')],
  },
  {
    name: 'system:monitoring',
    rules: [
      allow('get').paths(
        '/flagz /healthz /healthz/* /livez /livez/* /metrics /metrics/slis /readyz /readyz/* /statusz',
      ),
      allow('get').of('', 'nodes/metrics'),
    ],
    subjects: [group('system:monitoring')],
  },
  {
    name: 'system:auth-delegator',
    rules: [
      allow('create').of('authentication.k8s.io', 'tokenreviews'),
      allow('create').of('authorization.k8s.io', 'subjectaccessreviews'),
    ],
    // These components create TokenReviews and SubjectAccessReviews to check who may read their metrics.
    subjects: ['system:kube-proxy', 'system:kube-dns', 'kubelab:ingress'].map(user),
  },
  {
    name: 'system:heapster',
    rules: [
      allow('get list watch').of('', 'events namespaces nodes pods'),
      allow('get list watch').of('apps', 'deployments'),
    ],
  },
];
