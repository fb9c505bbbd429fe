import type { Scenarios, Stage } from '../stage.ts';
import { claim, job, named, pod, podSpec, workload } from './objects.ts';

type Examples = Readonly<Record<string, object>>;

/**
 * Compares the defaults, warnings and errors of each example in a dry run. The example's name is added to the
 * query string, so that it appears in diffs.
 */
async function tryAll(
  s: Stage,
  resource: string,
  examples: Examples,
  make: (name: string, fields: object) => object,
): Promise<void> {
  for (const [name, fields] of Object.entries(examples))
    await s.create(`${resource}?dryRun=All&fieldManager=${name}`, make(name.toLowerCase(), fields));
}

const withSpec = (name: string, spec: object) => ({ ...named(name), spec });
const withFields = (name: string, fields: object) => ({ ...named(name), ...fields });
const volume = (source: object) => ({ volumes: [{ name: 'data', ...source }] });
const variable = (valueFrom: object) => ({ env: [{ name: 'A', valueFrom }] });

const CONTAINERS: Examples = {
  downward: variable({ fieldRef: { fieldPath: "metadata.labels['app']" } }),
  downwardUnknown: variable({ fieldRef: { fieldPath: 'status.phase' } }),
  divisor: variable({ resourceFieldRef: { resource: 'limits.memory', divisor: '3' } }),
  noDivisor: variable({ resourceFieldRef: { resource: 'limits.cpu' } }),
  twoSources: variable({ secretKeyRef: { name: 'a', key: 'a' }, configMapKeyRef: { name: 'a', key: 'a' } }),
  oddName: { env: [{ name: '1 a' }, { name: 'a=b' }], envFrom: [{ prefix: 'A_' }] },
  probes: { startupProbe: { grpc: { port: 80 } }, readinessProbe: { tcpSocket: { port: 'web' } } },
  wrongProbes: {
    livenessProbe: { exec: {}, successThreshold: 2 },
    readinessProbe: { terminationGracePeriodSeconds: 1 },
  },
  hooks: { lifecycle: { postStart: { httpGet: { port: 80 } }, preStop: { sleep: { seconds: 5 } } } },
  ports: {
    ports: [{ containerPort: 0 }, { name: 'a-name-that-is-too-long', containerPort: 80, protocol: 'tcp' }],
  },
  fractions: { resources: { requests: { cpu: '0.0001', memory: '100m' } } },
  devices: {
    resources: { requests: { 'example.com/gpu': '1' }, limits: { gpu: '1', 'example.com/tpu': '0.5' } },
  },
  hugePages: { resources: { limits: { 'hugepages-2Mi': '3Mi' } } },
  escalation: { securityContext: { privileged: true, allowPrivilegeEscalation: false, runAsUser: -1 } },
  profiles: {
    securityContext: { seccompProfile: { type: 'Localhost' }, appArmorProfile: { type: 'Other' } },
  },
  latest: { image: 'web', resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'NotRequired' }] },
  spaced: { image: ' web', imagePullPolicy: 'Sometimes', terminationMessagePolicy: 'None' },
};

const PODS: Examples = {
  projected: volume({
    projected: {
      sources: [
        { serviceAccountToken: { path: 'a' } },
        { downwardAPI: { items: [{ path: 'b', fieldRef: { fieldPath: 'metadata.name' } }] } },
      ],
    },
  }),
  shortToken: volume({
    projected: { sources: [{ serviceAccountToken: { path: '../a', expirationSeconds: 5 } }] },
  }),
  noSource: volume({}),
  twoSources: volume({ emptyDir: {}, hostPath: { path: '/a' } }),
  hostPath: volume({ hostPath: { path: '/a' } }),
  mode: volume({ secret: { secretName: 'a', defaultMode: 644, items: [{ key: 'a', path: '/a' }] } }),
  nfs: volume({ nfs: { server: 'a', path: 'b' } }),
  gitRepo: volume({ gitRepo: { repository: 'a' } }),
  dns: { dnsPolicy: 'None', dnsConfig: { searches: ['a.example'] }, hostAliases: [{ ip: 'a' }] },
  names: { hostname: 'A', subdomain: 'a.b', serviceAccount: 'default' },
  sysctls: { securityContext: { sysctls: [{ name: 'A b', value: '1' }], fsGroupChangePolicy: 'Never' } },
  namespaces: { hostPID: true, shareProcessNamespace: true, hostUsers: false },
  windows: { os: { name: 'windows' }, securityContext: { runAsUser: 1 } },
  tolerations: {
    tolerations: [
      { operator: 'Equal' },
      { key: 'a', operator: 'Exists', value: 'b' },
      { key: 'a', tolerationSeconds: 1 },
    ],
  },
  oldLabel: {
    nodeSelector: { 'beta.kubernetes.io/os': 'linux' },
    imagePullSecrets: [{ name: 'a' }, { name: 'a' }],
  },
  gatedAndPlaced: { nodeName: 'node-1', schedulingGates: [{ name: 'a' }] },
  priority: { priority: 5 },
  overhead: { overhead: { cpu: '1' } },
  runtime: { runtimeClassName: 'sandbox' },
  noRuntime: { runtimeClassName: 'absent' },
  deadline: { activeDeadlineSeconds: 0, restartPolicy: 'Sometimes' },
  initProbe: { initContainers: [{ name: 'main', image: 'a', readinessProbe: { tcpSocket: { port: 1 } } }] },
  wholePod: { resources: { limits: { cpu: '1', memory: '1Gi' } } },
  ephemeral: { ephemeralContainers: [{ name: 'debug', image: 'a' }] },
  emptyTerms: {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } } },
  },
  labelKeys: {
    affinity: {
      podAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: 'a', labelSelector: {}, mismatchLabelKeys: ['app'] },
        ],
      },
    },
  },
};

const ports = [{ port: 80 }];
const SERVICES: Examples = {
  portless: {},
  headless: { clusterIP: 'None' },
  headlessBalancer: { ports, clusterIP: 'None', type: 'LoadBalancer' },
  twice: {
    ports: [
      { name: 'a', port: 80 },
      { name: 'b', port: 80 },
    ],
  },
  nodePort: { ports: [{ port: 80, nodePort: 30_001 }] },
  dual: { ports, ipFamilyPolicy: 'RequireDualStack' },
  preferDual: { ports, ipFamilyPolicy: 'PreferDualStack' },
  six: { ports, ipFamilies: ['IPv6'] },
  affinity: {
    ports,
    sessionAffinity: 'ClientIP',
    sessionAffinityConfig: { clientIP: { timeoutSeconds: 90_000 } },
  },
  local: {
    ports,
    externalTrafficPolicy: 'Local',
    loadBalancerSourceRanges: ['192.0.2.0/24'],
    loadBalancerClass: 'a',
  },
  noNodePorts: { ports, type: 'LoadBalancer', allocateLoadBalancerNodePorts: false },
  alias: { type: 'ExternalName', externalName: 'Not a name' },
};

const backend = { service: { name: 'web', port: { name: 'http' } } };
const rule = (host: string, path: object) => ({ rules: [{ host, http: { paths: [{ backend, ...path }] } }] });
const selector = { matchLabels: { app: 'web' } };
const target = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 2 };
const SPECS: Readonly<Record<string, Examples>> = {
  services: SERVICES,
  ingresses: {
    empty: {},
    wildcard: rule('*.example.com', { pathType: 'ImplementationSpecific' }),
    address: rule('192.0.2.1', { path: '/a//b', pathType: 'Exact' }),
    untyped: rule('a.*.example', { path: '/' }),
  },
  networkpolicies: {
    all: {},
    block: {
      ingress: [
        { from: [{ ipBlock: { cidr: '192.0.2.0/24', except: ['198.51.100.0/28'] }, podSelector: {} }] },
      ],
    },
    range: {
      egress: [
        {
          ports: [
            { port: 90, endPort: 80 },
            { port: 'web', endPort: 80 },
          ],
        },
      ],
    },
  },
  poddisruptionbudgets: { both: { selector, minAvailable: 1, maxUnavailable: '101%' }, neither: {} },
  horizontalpodautoscalers: {
    plain: target,
    zero: { ...target, minReplicas: 0 },
    policy: {
      ...target,
      behavior: { scaleUp: { policies: [{ type: 'Pods', value: 0, periodSeconds: 1801 }] } },
    },
    aimless: {
      ...target,
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization' } } }],
    },
  },
  limitranges: {
    filled: { limits: [{ type: 'Container', max: { cpu: '1' }, min: { memory: '1Mi' } }] },
    crossed: {
      limits: [
        { type: 'Pod', min: { cpu: '2' }, max: { cpu: '1' }, default: { cpu: '1' } },
        { type: 'PersistentVolumeClaim' },
      ],
    },
  },
  resourcequotas: {
    unknown: { hard: { apples: '1', pods: '0.5' } },
    scopes: { hard: { pods: '1' }, scopes: ['Terminating', 'NotTerminating'] },
  },
  persistentvolumeclaims: {
    empty: {},
    modes: claim('', { accessModes: ['ReadWriteOncePod', 'ReadOnlyMany'], volumeMode: 'Raw' }).spec,
    clone: claim('', { dataSource: { kind: 'PersistentVolumeClaim', name: 'a' } }).spec,
  },
  persistentvolumes: {
    local: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], local: { path: '/a' } },
    empty: {},
  },
  leases: { zero: { leaseDurationSeconds: 0, leaseTransitions: -1 } },
};

const FIELDS: Readonly<Record<string, Examples>> = {
  configmaps: {
    keys: { data: { 'a/b': '', c: '' }, binaryData: { c: '' } },
    binary: { binaryData: { a: '!' } },
  },
  secrets: {
    basic: { type: 'kubernetes.io/basic-auth' },
    docker: { type: 'kubernetes.io/dockerconfigjson', stringData: { '.dockerconfigjson': 'a' } },
    token: { type: 'kubernetes.io/service-account-token' },
  },
  roles: { urls: { rules: [{ verbs: ['get'], nonResourceURLs: ['/a'] }, { resources: ['pods'] }] } },
  rolebindings: {
    group: {
      roleRef: { kind: 'Role', name: 'a' },
      subjects: [
        { kind: 'Group', name: 'a' },
        { kind: 'ServiceAccount', name: 'a' },
      ],
    },
  },
  storageclasses: {
    plain: { provisioner: 'example.com/disk' },
    recycled: { provisioner: '', reclaimPolicy: 'Recycle' },
  },
  priorityclasses: { highest: { value: 1_000_000_001 }, 'system-own': { value: 1 }, zero: {} },
  endpoints: { loopback: { subsets: [{ addresses: [{ ip: '127.0.0.1' }], ports }] } },
  endpointslices: {
    names: { addressType: 'FQDN', endpoints: [{ addresses: ['a.example'] }], ports: [{}] },
    mixed: { addressType: 'IPv6', endpoints: [{ addresses: ['192.0.2.1'] }] },
  },
};

/** Examples from the Tasks section of the Kubernetes documentation, and common mistakes in them. */
export const examples: Scenarios = {
  async 'examples-of-pods'(s) {
    await s.create('runtimeclasses', {
      ...named('sandbox'),
      handler: 'sandbox',
      overhead: { podFixed: { cpu: '250m' } },
      scheduling: {
        nodeSelector: { sandbox: 'true' },
        tolerations: [{ key: 'sandbox', operator: 'Exists' }],
      },
    });
    await tryAll(s, 'pods', CONTAINERS, (name, container) => pod(name, {}, container));
    await tryAll(s, 'pods', PODS, pod);
  },

  async 'examples-of-workloads'(s) {
    const never = { metadata: { labels: { app: 'other' } }, spec: { ...podSpec(), restartPolicy: 'Never' } };
    const common = {
      plain: {},
      unselective: { selector: {} },
      foreign: { template: never },
      negative: { minReadySeconds: -1 },
    };
    for (const resource of ['deployments', 'replicasets', 'statefulsets', 'daemonsets'])
      await tryAll(s, resource, common, workload);
    await tryAll(
      s,
      'deployments',
      { recreate: { strategy: { type: 'Recreate', rollingUpdate: {} } }, hasty: { minReadySeconds: 600 } },
      workload,
    );
    await tryAll(s, 'daemonsets', { both: { updateStrategy: { rollingUpdate: { maxSurge: 1 } } } }, workload);
    await tryAll(
      s,
      'statefulsets',
      { 'a.b': { serviceName: 'a.b' }, rolling: { updateStrategy: { type: 'RollingUpdate' } } },
      workload,
    );
    const jobs = {
      queue: { parallelism: 2 },
      selected: { selector },
      always: { template: { spec: podSpec() } },
      perIndex: { backoffLimitPerIndex: 1, maxFailedIndexes: 1 },
      replaced: {
        podReplacementPolicy: 'TerminatingOrFailed',
        podFailurePolicy: {
          rules: [{ action: 'Count', onExitCodes: { operator: 'In', values: [0, 2, 1] } }],
        },
      },
      indexes: {
        completionMode: 'Indexed',
        completions: 2,
        successPolicy: { rules: [{ succeededIndexes: '1-5' }] },
      },
    };
    await tryAll(s, 'jobs', jobs, job);
    const schedules = {
      zoned: { schedule: 'TZ=UTC 0 * * * *' },
      every: { schedule: '@every 5m' },
      named: { schedule: '0 0 ? jan-mar mon' },
      seconds: { schedule: '0 0 0 * * *' },
      ['a'.repeat(53)]: { schedule: '@daily' },
    };
    await tryAll(s, 'cronjobs', schedules, (name, spec) =>
      withSpec(name, { jobTemplate: { spec: job('').spec }, ...spec }),
    );
  },

  async 'examples-of-other-kinds'(s) {
    await s.until('storageclasses/standard', 'code', 200);
    for (const [resource, each] of Object.entries(SPECS)) await tryAll(s, resource, each, withSpec);
    for (const [resource, each] of Object.entries(FIELDS)) await tryAll(s, resource, each, withFields);
  },
};
