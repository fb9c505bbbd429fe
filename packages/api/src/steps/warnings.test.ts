import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../meta.ts';
import { findResource } from '../scheme.ts';
import { warningsFor } from './validate.ts';

type Resource =
  | 'pods'
  | 'deployments'
  | 'services'
  | 'ingresses'
  | 'persistentvolumeclaims'
  | 'cronjobs'
  | 'persistentvolumes'
  | 'storageclasses'
  | 'statefulsets'
  | 'jobs'
  | 'serviceaccounts';
const GROUPS: Partial<Record<Resource, string>> = {
  deployments: 'apps',
  ingresses: 'networking.k8s.io',
  cronjobs: 'batch',
  jobs: 'batch',
  statefulsets: 'apps',
  storageclasses: 'storage.k8s.io',
};

function warnings(resource: Resource, rest: object, old?: object): string[] {
  const object = { metadata: { name: 'x', generation: 2 }, ...rest } as KubeObject;
  const before = old && ({ metadata: { name: 'x', generation: 2 }, ...old } as KubeObject);
  return [...warningsFor({ group: GROUPS[resource] ?? '', resource }, object, before)];
}

const container = (name: string, more: object = {}) => ({ name, image: 'busybox', ...more });

test('warns about overlapping ports, also across containers', () => {
  const spec = {
    initContainers: [container('reload', { ports: [{ containerPort: 80 }] })],
    containers: [
      container('web', {
        ports: [
          { containerPort: 80, name: 'http' },
          { containerPort: 80, protocol: 'UDP', name: 'http' },
          { containerPort: 80, hostPort: 8080 },
        ],
      }),
    ],
  };
  const at = 'spec.template.spec.containers[0].ports';
  assert.deepEqual(warnings('deployments', { spec: { template: { spec } } }), [
    `${at}[0]: duplicate port definition with spec.template.spec.initContainers[0].ports[0]`,
    `${at}[2]: overlapping port definition with spec.template.spec.initContainers[0].ports[0]`,
    `${at}[2]: overlapping port definition with ${at}[0]`,
    `${at}[1]: duplicate port name "http" with ${at}[0], services and probes that select ports by name will use ${at}[0]`,
  ]);
});

test('warns about a redefined variable unless it refers to its earlier value', () => {
  const env = (...values: string[]) => ({
    spec: { containers: [container('a', { env: values.map((value) => ({ name: 'P', value })) })] },
  });
  assert.deepEqual(warnings('pods', env('/bin', '$(P):/sbin')), []);
  const why = 'hides previous definition of "P", which may be dropped when using apply';
  assert.deepEqual(warnings('pods', env('/bin', '$(P)')), [`spec.containers[0].env[1]: ${why}`]);
  assert.deepEqual(warnings('pods', env('a', 'b')), [`spec.containers[0].env[1]: ${why}`]);
});

test('warns about deprecated fields that have no effect', () => {
  const pod = {
    metadata: { name: 'a.b', annotations: { 'seccomp.security.alpha.kubernetes.io/pod': 'runtime/default' } },
    spec: {
      nodeSelector: { 'beta.kubernetes.io/os': 'linux' },
      volumes: [{ name: 'v', rbd: {} }],
      containers: [container('a', { resources: { limits: { memory: '100m' } } })],
      affinity: {
        podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'x' }] },
      },
    },
  };
  assert.deepEqual(warnings('pods', pod), [
    "metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; " +
      'a DNS label is recommended: [must not contain dots]',
    'spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead',
    'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector: ' +
      'a null labelSelector results in matching no pod',
    'metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]: ' +
      'non-functional in v1.27+; use the "seccompProfile" field instead',
    'spec.volumes[0].rbd: deprecated in v1.28, non-functional in v1.31+',
    'spec.containers[0].resources.limits[memory]: fractional byte value "100m" is invalid, must be an integer',
  ]);
  assert.deepEqual(warnings('pods', pod, pod), [], 'updates of pods come from controllers and kubelets');
});

test('updating a workload repeats its pod template warnings only if the generation changes', () => {
  const template = {
    spec: { containers: [container('a')], imagePullSecrets: [{ name: 's' }, { name: 's' }] },
  };
  const job = (generation: number) => ({
    metadata: { name: 'x', generation },
    spec: { jobTemplate: { spec: { template } } },
  });
  const want = ['spec.jobTemplate.spec.template.spec.imagePullSecrets[1].name: duplicate name "s"'];
  assert.deepEqual(warnings('cronjobs', job(1)), want);
  assert.deepEqual(warnings('cronjobs', job(1), job(1)), []);
  assert.deepEqual(warnings('cronjobs', job(2), job(1)), want);
});

test('warns about deprecated, ignored or invalid values in Services, Ingresses and PVCs', () => {
  assert.deepEqual(warnings('services', { spec: { clusterIP: 'None', sessionAffinity: 'None' } }), []);
  assert.deepEqual(
    warnings('services', { spec: { externalIPs: ['192.0.2.1'], externalName: 'a.example' } }),
    [
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ],
  );
  const ingress = { metadata: { name: 'x', annotations: { 'kubernetes.io/ingress.class': 'nginx' } } };
  assert.deepEqual(warnings('ingresses', { ...ingress, spec: {} }), [
    `annotation "kubernetes.io/ingress.class" is deprecated, please use 'spec.ingressClassName' instead`,
  ]);
  assert.deepEqual(warnings('ingresses', { ...ingress, spec: { ingressClassName: 'nginx' } }), []);
  assert.deepEqual(
    warnings('persistentvolumeclaims', { spec: { resources: { requests: { storage: '1500m' } } } }),
    ['spec.resources.requests[storage]: fractional byte value "1500m" is invalid, must be an integer'],
  );
});

test('warns about non-canonical IP addresses and suggests the canonical form', () => {
  const spec = {
    clusterIPs: ['10.0.0.1', 'FD00::1'],
    externalIPs: [],
    loadBalancerSourceRanges: ['fd00:0::/64', '10.0.0.0/8'],
  };
  assert.deepEqual(warnings('services', { spec }), [
    'spec.clusterIPs[1]: IPv6 address "FD00::1" should be in RFC 5952 canonical format ("fd00::1")',
    'spec.loadBalancerSourceRanges[0]: IPv6 CIDR value "fd00:0::/64" should be in RFC 5952 canonical format ("fd00::/64")',
  ]);
  const pod = { containers: [], dnsConfig: { nameservers: ['fd00::0'] }, hostAliases: [{ ip: '::1' }] };
  assert.equal(warnings('pods', { spec: pod }).length, 1);
});

test('warns about deprecated storage annotations, policies and plugins', () => {
  const volume = {
    metadata: { name: 'v', annotations: { 'volume.beta.kubernetes.io/mount-options': 'ro' } },
    spec: {
      persistentVolumeReclaimPolicy: 'Recycle',
      storageos: {},
      nodeAffinity: {
        required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'beta.kubernetes.io/os' }] }] },
      },
    },
  };
  assert.deepEqual(warnings('persistentvolumes', volume), [
    'metadata.annotations[volume.beta.kubernetes.io/mount-options]: deprecated since v1.31; use "mountOptions" attribute instead',
    'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ' +
      'Instead, the recommended approach is to use dynamic provisioning.',
    'spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].key: ' +
      'beta.kubernetes.io/os is deprecated since v1.14; use "kubernetes.io/os" instead',
    'spec.storageOS: deprecated in v1.22, non-functional in v1.25+',
  ]);
  const allowedTopologies = [{ matchLabelExpressions: [{ key: 'failure-domain.beta.kubernetes.io/zone' }] }];
  assert.deepEqual(warnings('storageclasses', { allowedTopologies }), [
    'allowedTopologies[0].matchLabelExpressions[0].key: ' +
      'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  ]);
  assert.deepEqual(warnings('pods', { spec: { nodeSelector: { constructor: 'a' }, containers: [] } }), []);
});

test('questionable settings in StatefulSets, large Jobs and ServiceAccounts produce warnings', () => {
  assert.deepEqual(warnings('statefulsets', { spec: { revisionHistoryLimit: -1, template: {} } }), [
    'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended',
  ]);
  const large = { completionMode: 'Indexed', completions: 100_001, parallelism: 10_001 };
  assert.match(
    warnings('jobs', { spec: large }).join(),
    /^spec: In Indexed Jobs with a number of completions/,
  );
  assert.deepEqual(warnings('jobs', { spec: { ...large, parallelism: 10_000 } }), []);
  const account = {
    metadata: { name: 'a', annotations: { 'kubernetes.io/enforce-mountable-secrets': 'true' } },
  };
  assert.match(
    warnings('serviceaccounts', account).join(),
    /deprecated in v1\.32\+; prefer separate namespaces/,
  );
  assert.deepEqual(warnings('serviceaccounts', account, account), []);
});

test('the warning for a deprecated API version includes the removal release and the replacement', () => {
  const warningOf = (group: string, version: string, plural: string) =>
    findResource(group, version, plural)?.deprecation;
  assert.equal(
    warningOf('', 'v1', 'endpoints'),
    'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  );
  assert.equal(
    warningOf('resource.k8s.io', 'v1beta2', 'deviceclasses'),
    'resource.k8s.io/v1beta2 DeviceClass is deprecated in v1.36+, unavailable in v1.39+',
  );
  assert.equal(warningOf('networking.k8s.io', 'v1', 'ipaddresses'), undefined);
});

test('warns about conflicting file paths in a volume', () => {
  const pod = (volume: object) => ({ spec: { containers: [], volumes: [{ name: 'v', ...volume }] } });
  const files = (...paths: string[]) => paths.map((path) => ({ key: 'k', path }));
  assert.deepEqual(
    warnings('pods', pod({ configMap: { name: 'c', items: files('a', 'a/b', 'ab', 'a/') } })),
    [
      'volume "v" (ConfigMap "c"): overlapping paths: "a/b" with "a"',
      'volume "v" (ConfigMap "c"): overlapping paths: "a" with "a"',
      'volume "v" (ConfigMap "c"): overlapping paths: "a" with "a/b"',
    ],
  );
  const sources = [
    { serviceAccountToken: { path: 'token' } },
    { secret: { name: 's', items: files('token') } },
  ];
  assert.deepEqual(warnings('pods', pod({ projected: { sources: [...sources, {}] } })), [
    'volume "v" (Projected) has no sources provided',
    'volume "v" (Projected): overlapping paths: "token" (Secret "s") with "token" (ServiceAccountToken)',
  ]);
});
