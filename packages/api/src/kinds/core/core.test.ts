/** Tests the core kinds' less common rules, and that objects stored under looser rules stay updatable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldErrorMessage } from '../../field-errors.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../generated/types.ts';
import type { KubeObject } from '../../meta.ts';
import { findResource } from '../../scheme.ts';
import { applyDefaults, prepareForCreate, prepareForUpdate, stampTimes } from '../../steps/prepare.ts';
import { validate, warningsFor } from '../../steps/validate.ts';
import { pullPolicyOf } from '../shared/pod-template/defaults.ts';
import { podQuota } from './pod/quota.ts';

const [CREATED, NOW] = ['2026-01-01T00:00:00Z', '2026-02-02T00:00:00Z'];

interface Fields {
  readonly metadata?: object;
  readonly [field: string]: unknown;
}

/** Runs the steps of a create, or of an update if the stored object's fields are given. */
// oxlint-disable-next-line no-unnecessary-type-parameters -- each test names the kind that it reads
function write<T extends KubeObject = KubeObject>(target: string, fields: Fields, stored?: Fields) {
  const [plural = '', subresource] = target.split('/');
  const resource = findResource('', 'v1', plural);
  assert.ok(resource);
  const identity = {
    name: 'x',
    uid: 'u',
    creationTimestamp: CREATED,
    ...(resource.namespaced && { namespace: 'default' }),
  };
  const made = (own: Fields) =>
    structuredClone({ ...own, metadata: { ...identity, ...own.metadata } }) as unknown as T;
  const [object, old] = [made(fields), stored && made(stored)];
  applyDefaults(resource, object);
  if (old === undefined) prepareForCreate(resource, object);
  else {
    if (plural !== 'nodes') applyDefaults(resource, old);
    prepareForUpdate(resource, object, structuredClone(old), subresource);
    stampTimes(resource, object, NOW, old);
  }
  const errors = validate(resource, object, old, subresource).map(fieldErrorMessage).join('\n');
  return { object, errors, warnings: [...warningsFor(resource, object, old)].join('\n') };
}

const container = { name: 'c', image: 'i' };
const pod = (spec: object = {}, more: object = {}) => ({
  spec: { containers: [container], ...spec },
  ...more,
});
const annotated = (key: string, value: string) => ({ metadata: { annotations: { [key]: value } } });
const limited = (limits: object) => ({ containers: [{ ...container, resources: { limits } }] });
const restarts = {
  name: 'init',
  image: 'i',
  resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }],
};
const volume = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/data' } };
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const cloned = { spec: { ...claim, dataSource: { kind: 'PersistentVolumeClaim', name: 'a' } } };
const newEvent = {
  eventTime: NOW,
  reportingComponent: 'c',
  reportingInstance: 'i',
  action: 'a',
  reason: 'r',
};
const AVOID = 'scheduler.alpha.kubernetes.io/preferAvoidPods';

const INVALID: [target: string, Fields, RegExp][] = [
  ['pods', pod({ initContainers: [restarts] }), /must not be set to 'RestartContainer' for non-sidecar/],
  [
    'podtemplates',
    { template: pod({ initContainers: [restarts] }) },
    /must not be set to 'RestartContainer'/,
  ],
  [
    'pods',
    pod({
      resources: { limits: { cpu: '1' } },
      initContainers: [
        { name: 'i', image: 'i', resources: { requests: { cpu: '1' }, limits: { cpu: '2' } } },
      ],
    }),
    /^spec\.initContainers\[0\]\.resources\.limits\[cpu\]: .* pod limits of 1$/,
  ],
  ['pods', pod({ podNetwork: 'Isolated' }), /NetworkIsolatedPods feature gate is disabled$/],
  [
    'podtemplates',
    {
      template: pod({
        volumes: [{ name: 'v', image: {} }],
        containers: [{ name: 'c', image: 'i', volumeMounts: [{ name: 'v', mountPath: '/v' }] }],
      }),
    },
    /image\.reference: Required value/,
  ],
  ['pods', pod({ securityContext: { sysctls: [{ name: 'a'.repeat(254), value: '1' }] } }), /at most 253/],
  [
    'pods',
    pod({ os: { name: 'windows' }, resources: { limits: { cpu: '1' } } }),
    /may not be set for a windows pod/,
  ],
  [
    'pods',
    pod(limited({ cpu: '1', 'hugepages-big': '2Mi' })),
    /not positive integer multiple of hugepages-big/,
  ],

  ['pods', pod({ dnsConfig: { searches: ['a_.example.com'] } }), /searches\[0\]: Invalid value/],
  [
    'pods',
    pod({}, annotated('scheduler.alpha.kubernetes.io/tolerations', '[{"operator":"Equal"}]')),
    /must be Exists/,
  ],
  [
    'pods',
    pod(
      { nodeName: 'n', resourceClaims: [{ name: 'a', resourceClaimName: 'a' }] },
      annotated('kubernetes.io/config.mirror', ''),
    ),
    /static pods do not support resource claims/,
  ],
  [
    'configmaps',
    { metadata: { ownerReferences: [{ apiVersion: 'apps/', kind: 'K', name: 'n', uid: 'u' }] } },
    /must be <group>\/<version> or <version>/,
  ],
  ['nodes', annotated('scheduler.alpha.kubernetes.io/taints', '{'), /must be a JSON list of Taint objects/],
  ['nodes', annotated(AVOID, '{"preferAvoidPods":[{}]}'), /\[0\]\.PodSignature: Required value/],
  ['nodes', { spec: { podCIDR: 'nonsense' } }, /podCIDRs\[0\]: Invalid value/],
  ['nodes', { status: { declaredFeatures: ['B', 'A', 'c'] } }, /sorted alphabetically\n.*UpperCamelCase/],
  [
    'persistentvolumes',
    { spec: volume, ...annotated('volume.beta.kubernetes.io/mount-options', 'ro') },
    /may not specify mount options/,
  ],
  ['secrets', { type: 'kubernetes.io/ssh-auth', data: { 'ssh-privatekey': '' } }, /Required value/],
  ['secrets', { type: 'kubernetes.io/dockercfg', data: { '.dockercfg': btoa('[]') } }, /valid JSON object/],
  ['events', { metadata: { namespace: 'kube-system' } }, /does not match event.namespace/],
  ['events', { ...newEvent, message: 'm'.repeat(1025) }, /^message: .* at most 1024 characters$/],
];

for (const [target, fields, expected] of INVALID)
  test(`${target}: ${expected.source} rejects a new object, but not an update of a stored one`, () => {
    assert.match(write(target, fields).errors, expected);
    const spec =
      target === 'pods' ? { spec: { ...(fields['spec'] as object), activeDeadlineSeconds: 5 } } : {};
    assert.equal(write(target, { ...fields, ...spec }, fields).errors, '');
  });

test('an update may not break a rule that the stored object satisfies', () => {
  const { errors } = write(
    'podtemplates',
    { template: pod({ initContainers: [restarts] }) },
    { template: pod() },
  );
  assert.match(errors, /non-sidecar/);
});

const VALID: [name: string, target: string, Fields, stored?: Fields][] = [
  [
    'a sidecar that restarts on resize',
    'pods',
    pod({ initContainers: [{ ...restarts, restartPolicy: 'Always' }] }),
  ],
  [
    'SELinux labels as a mount option',
    'pods',
    pod({ securityContext: { seLinuxChangePolicy: 'MountOption' } }),
  ],
  [
    'a sysctl that only looks like an IPC one',
    'pods',
    pod({ hostIPC: true, securityContext: { sysctls: [{ name: 'kernel.msg_next_id', value: '1' }] } }),
  ],
  ['an event with any name', 'events', { metadata: { name: 'My_app' } }],
  [
    'a new-style event of any type, about another namespace',
    'events',
    { ...newEvent, involvedObject: { namespace: 'other' } },
  ],
  ['a stored claim that has only the older source field', 'persistentvolumeclaims', cloned, cloned],
  ['a limit range without a name', 'limitranges', { metadata: { name: '' }, spec: { limits: [] } }],
  ['endpoints whose invalid subsets are unchanged', 'endpoints', { subsets: [{}] }, { subsets: [{}] }],
  [
    'removing an attributes class that was never applied',
    'persistentvolumeclaims',
    { spec: claim },
    { spec: { ...claim, volumeAttributesClassName: 'fast' }, status: { phase: 'Bound' } },
  ],
];

for (const [name, target, fields, stored] of VALID)
  test(`accepted: ${name}`, () => assert.equal(write(target, fields, stored).errors, ''));

const GPU = 'example.com/gpu';
const health = (name: string, resources: object[]) => ({
  containerStatuses: [{ name: 'c', allocatedResourcesStatus: [{ name, resources }] }],
});
const mapping = { containerName: 'c', resourceName: GPU, requestName: 'r' };
const extended = (...requestMappings: object[]) => ({
  extendedResourceClaimStatus: { resourceClaimName: 'a', requestMappings },
});

const STATUSES: [object, RegExp][] = [
  [{ ...extended(mapping), ...health(GPU, [{ resourceID: 'a', health: 'Healthy' }]) }, /^$/],
  [extended(mapping, mapping), /requestMappings\[1\]\.containerName: Duplicate/],
  [extended({ ...mapping, resourceName: 'example.com/other' }), /must match the extended resource name/],
  [health('claim:a', []), /must match one of the container's resource claims/],
  [health(GPU, [{ resourceID: 'a', health: 'Fine' }]), /health: Unsupported value/],
  [{ podIP: 'nonsense' }, /podIPs\[0\]: Invalid value/],
  [{ hostIP: '10.0.0.2', hostIPs: [{ ip: '10.0.0.1' }] }, /must be equal to `hostIP`/],
];

test("a pod's status must agree with its spec and with itself", () => {
  const spec = limited({ [GPU]: '1' });
  const stored = pod(spec, { status: { hostIP: '10.0.0.1', hostIPs: [{ ip: '10.0.0.1' }] } });
  for (const [status, expected] of STATUSES)
    assert.match(write('pods/status', pod(spec, { status }), stored).errors, expected);
});

test('podIP and podIPs are kept in sync, and so are podCIDR and podCIDRs; the older field takes precedence', () => {
  const both = { podIP: '10.0.0.1', podIPs: [{ ip: '10.0.0.1' }] };
  for (const status of [
    { podIP: both.podIP },
    { podIPs: both.podIPs },
    { ...both, podIPs: [{ ip: '10.0.0.2' }] },
  ])
    assert.deepEqual(write<Pod>('pods/status', pod({}, { status }), pod()).object.status, both);
  const podCIDR = '10.1.0.0/24';
  for (const spec of [{ podCIDR }, { podCIDRs: [podCIDR] }, { podCIDR, podCIDRs: ['10.2.0.0/24'] }]) {
    const { object, errors } = write<Node>('nodes', { spec }, { spec });
    assert.deepEqual([object.spec, errors], [{ podCIDR, podCIDRs: [podCIDR] }, '']);
  }
});

test('a node always reports a kubelet port', () => {
  assert.deepEqual(write<Node>('nodes', {}).object.status?.daemonEndpoints, { kubeletEndpoint: { Port: 0 } });
});

test("a volume's lastPhaseTransitionTime follows its phase, unless the client sets it", () => {
  const stored = { spec: volume, status: { phase: 'Pending', lastPhaseTransitionTime: CREATED } };
  const timeAfter = (status: object) =>
    write<PersistentVolume>('persistentvolumes/status', { status }, stored).object.status
      ?.lastPhaseTransitionTime;
  assert.equal(timeAfter({ phase: 'Pending' }), CREATED);
  assert.equal(timeAfter({ ...stored.status, phase: 'Bound' }), NOW);
  assert.equal(
    timeAfter({ phase: 'Bound', lastPhaseTransitionTime: '2026-01-15T00:00:00Z' }),
    '2026-01-15T00:00:00Z',
  );
});

test("a claim's data source in another namespace is dropped", () => {
  const dataSourceRef = { kind: 'PersistentVolumeClaim', name: 'a', namespace: 'other' };
  const { spec } = write<PersistentVolumeClaim>('persistentvolumeclaims', {
    spec: { ...claim, dataSourceRef },
  }).object;
  assert.deepEqual([spec.dataSource, spec.dataSourceRef], [undefined, undefined]);
});

test('an AppArmor annotation becomes a field of a new pod, with a warning', () => {
  const annotation = annotated('container.apparmor.security.beta.kubernetes.io/c', 'unconfined');
  const inherited = { securityContext: { appArmorProfile: { type: 'RuntimeDefault' } } };
  const { object, errors, warnings } = write<Pod>('pods', pod(inherited, annotation));
  assert.deepEqual(
    [object.spec.containers[0]?.securityContext, errors],
    [{ appArmorProfile: { type: 'Unconfined' } }, ''],
  );
  assert.match(warnings, /use the "appArmorProfile" field/);
  assert.equal(write('pods', pod(structuredClone(object.spec), annotation)).warnings, '');
});

test('pod defaults: no init container annotations, and huge pages limits for the whole pod', () => {
  const spec = { ...limited({ cpu: '1', 'hugepages-2Mi': '4Mi' }), resources: { limits: { cpu: '2' } } };
  const { object } = write<Pod>('pods', pod(spec, annotated('pod.beta.kubernetes.io/init-containers', '[]')));
  assert.equal(object.metadata.annotations, undefined);
  assert.deepEqual(object.spec.resources?.limits, { cpu: '2', 'hugepages-2Mi': '4Mi' });
  assert.deepEqual(['Nginx', '', 'Host:5000/a_b'].map(pullPolicyOf), [
    'IfNotPresent',
    'IfNotPresent',
    'Always',
  ]);
});

test('resize and ephemeralcontainers leave the metadata alone', () => {
  const stored = pod({}, { metadata: { finalizers: ['example.com/a'] } });
  for (const target of ['pods/resize', 'pods/ephemeralcontainers'])
    assert.deepEqual(write(target, pod(), stored).object.metadata.finalizers, ['example.com/a']);
});

test('a resize cannot change the resize policy', () => {
  const { errors } = write('pods/resize', pod({ containers: [{ ...restarts, name: 'c' }] }), pod());
  assert.match(errors, /only cpu and memory resources are mutable/);
});

test('a client cannot choose the QoS class of a new pod', () => {
  const { object } = write<Pod>('pods', pod({}, { status: { phase: 'Running', qosClass: 'Burstable' } }));
  assert.deepEqual(object.status, { phase: 'Pending', qosClass: 'BestEffort' });
});

test('pod-level limits default to the sum of the containers only if every container has one', () => {
  const limits = { cpu: '1', memory: '1Gi' };
  const containers = [
    { name: 'a', image: 'i', resources: { limits } },
    { name: 'b', image: 'i', resources: { limits: { cpu: '2' } } },
  ];
  const { spec } = write<Pod>('pods', pod({ containers, resources: { requests: { memory: '2Gi' } } })).object;
  assert.deepEqual(spec.resources, { requests: { cpu: '3', memory: '2Gi' }, limits: { cpu: '3' } });
});

test('empty pod-level resources leave the QoS class to the containers', () => {
  const { object } = write<Pod>('pods', pod({ ...limited({ cpu: '1', memory: '1Gi' }), resources: {} }));
  assert.equal(object.status?.qosClass, 'Guaranteed');
});

test('a quota is charged the larger pod-level amount until a resize has taken effect', () => {
  const resizing = pod(
    { resources: { requests: { cpu: '1' } } },
    { status: { resources: { requests: { cpu: '2' } } } },
  );
  const { object } = write<Pod>('pods/status', resizing, resizing);
  assert.equal(podQuota.usage?.(object, 0)['requests.cpu'], '2');
});

test('an update that omits the pod-level resources keeps them', () => {
  const resources = { requests: { cpu: '1' }, limits: { cpu: '1' } };
  for (const target of ['pods', 'pods/resize']) {
    const { object, errors } = write<Pod>(target, pod(), pod({ resources }));
    assert.deepEqual([object.spec.resources, errors], [resources, '']);
  }
});

test('a resize can change the size of a memory-backed volume, and nothing else about volumes', () => {
  const sized = (sizeLimit: string, medium?: string, name = 'v') =>
    pod({ volumes: [{ name, emptyDir: { medium, sizeLimit } }] });
  const stored = sized('1Mi', 'Memory');
  const { object, errors } = write<Pod>('pods/resize', sized('2Mi', 'Memory'), stored);
  assert.deepEqual([object.spec.volumes?.[0]?.emptyDir?.sizeLimit, errors], ['2Mi', '']);
  assert.match(write('pods/resize', sized('2Mi'), sized('1Mi')).errors, /only mutable for memory-backed/);
  assert.match(write('pods/resize', sized('1Mi'), stored).errors, /only sizeLimit of memory-backed/);
  assert.match(write('pods/resize', sized('1Mi', 'Memory', 'w'), stored).errors, /may not be renamed/);
  assert.match(write('pods/resize', pod(), stored).errors, /may not be added or removed/);
  assert.match(write('pods', sized('2Mi', 'Memory'), stored).errors, /may not change fields/);
});

test('a pod that was stored before probes had a protocol can be updated', () => {
  const resource = findResource('', 'v1', 'pods');
  assert.ok(resource);
  const old = write<Pod>(
    'pods',
    pod({ containers: [{ name: 'c', image: 'i', livenessProbe: { httpGet: { port: 80 } } }] }),
  ).object;
  const updated = structuredClone(old);
  delete old.spec.containers[0]?.livenessProbe?.httpGet?.protocol;
  prepareForUpdate(resource, updated, old);
  assert.deepEqual([updated, validate(resource, updated, old)], [old, []]);
});

test('a status write that omits the generated claims keeps them', () => {
  const resourceClaims = [{ name: 'gpu', resourceClaimTemplateName: 't' }];
  const resourceClaimStatuses = [{ name: 'gpu', resourceClaimName: 'x-gpu' }];
  const stored = pod({ resourceClaims }, { status: { resourceClaimStatuses } });
  assert.deepEqual(write<Pod>('pods/status', pod({ resourceClaims }), stored).object.status, {
    resourceClaimStatuses,
  });
});

const probing = (livenessProbe: object) => ({ containers: [{ name: 'c', image: 'i', livenessProbe }] });
const mounting = (source: object) => ({ volumes: [{ name: 'v', ...source }] });
const certificate = (fields: object) =>
  mounting({
    projected: {
      sources: [
        { podCertificate: { signerName: 'example.com/a', keyType: 'ED25519', keyPath: 'k', ...fields } },
      ],
    },
  });

const SPECS: [spec: object, RegExp][] = [
  [mounting({ emptyDir: { mode: 0o1777 } }), /^$/],
  [mounting({ emptyDir: { mode: 0o2000 } }), /emptyDir\.mode: .* between 0 and 01777/],
  [mounting({ secret: { secretName: 's', defaultUser: -1 } }), /secret\.defaultUser: Invalid/],
  [
    mounting({ configMap: { name: 'c', items: [{ key: 'k', path: 'p', user: 2 ** 31 }] } }),
    /items\[0\]\.user: Invalid/,
  ],
  [certificate({ user: -1 }), /podCertificate\.user: Invalid/],
  [certificate({ keyType: 'MLDSA65' }), /keyType: Unsupported value: "MLDSA65": .*"ED25519"$/],
  [certificate({ userAnnotations: { plain: 'a' } }), /userAnnotations: .* must be a domain-prefixed key/],
  [probing({ httpGet: { port: 80, protocol: 'HTTP2' } }), /^$/],
  [
    probing({ httpGet: { port: 80, protocol: 'HTTP2', scheme: 'HTTPS' } }),
    /only supported with HTTP \(H2C\)$/,
  ],
  [probing({ httpGet: { port: 80, protocol: 'HTTP2', host: 'a' } }), /host: .* must be empty/],
  [probing({ grpc: { port: 80, mode: 'tls' } }), /supported values: "Plaintext", "TLS"$/],
  [{ resources: { limits: { pids: '200' } } }, /^\S+ Forbidden: requires the PerPodPIDLimit feature gate$/],
  [
    { securityContext: { seccompProfile: { type: 'RuntimeDefault', oci: {} } } },
    /may only be specified when/,
  ],
];

for (const [spec, expected] of SPECS)
  test(`a pod with ${JSON.stringify(spec)}`, () => assert.match(write('pods', pod(spec)).errors, expected));

test('a quota warns if its requests exceed its limits', () => {
  const { warnings } = write('resourcequotas', { spec: { hard: { cpu: '2', 'limits.cpu': '1' } } });
  assert.equal(warnings, 'ResourceQuota cpu (2) should be less than limits.cpu (1)');
});
