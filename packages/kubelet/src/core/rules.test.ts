import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { nodeAffinityMatches, type Service } from '@kubelab/api';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { admit } from './admission.ts';
import { Backoff, goDuration } from './backoff.ts';
import { credentialsFor, parseDockerConfig } from './credentials.ts';
import { parseResolvConf, podDns, podDomain, podHostname } from '@kubelab/api/pod-dns';
import { ConfigError, containerEnv, expandPath } from './env.ts';
import { expand } from './expand.ts';
import { fieldValue, resourceFieldValue } from './field-ref.ts';
import { archiveNames, imageNameProblem, pullPolicyOf, registryOf, withTag } from './image-names.ts';
import { attemptOf, containerHash, containerName } from './names.ts';
import { hostPortsOf, nftRules, planRoutes, wantedRoutes } from './node-network.ts';
import { nodeStatus, parseCapacity } from './node-status.ts';
import { containerResources, containerSecurity, nonRootProblem } from './resources.ts';
import { serviceEnv } from './service-env.ts';
import type { ContainerSpec, NodeObject, PodObject } from './types.ts';

function pod(spec: Partial<PodObject['spec']> = {}): PodObject {
  return {
    metadata: {
      name: 'web-0',
      namespace: 'shop',
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: '',
      labels: { app: 'web', tier: 'a "b"' },
    },
    spec: { containers: [{ name: 'web', image: 'i' }], ...spec },
  };
}

function node(
  name: string,
  ip: string,
  podCIDR: string | undefined,
  labels: Record<string, string> = {},
): NodeObject {
  return {
    metadata: { name, uid: name, resourceVersion: '1', creationTimestamp: '', labels },
    spec: podCIDR === undefined ? {} : { podCIDR },
    status: { addresses: [{ type: 'InternalIP', address: ip }] },
  };
}

const fields = {
  pod: pod(),
  podIps: ['10.0.0.2', 'fd00::2'],
  hostIps: ['192.0.2.1'],
  allocatable: { cpuMillis: 4000, memoryBytes: 4 * 2 ** 30 },
};

test('$(VAR) expansion substitutes defined variables, leaves undefined ones unchanged, and treats $$ as an escape', () => {
  const lookup = (name: string) => ({ A: '1', B: '2' })[name];
  const cases: [string, string][] = [
    ['$(A)-$(B)', '1-2'],
    ['$(C)', '$(C)'],
    ['$$(A)', '$(A)'],
    ['$A $', '$A $'],
    ['$$$(A)', '$1'],
    ['$(A$(B))', '$(A$(B))'],
  ];
  for (const [given, want] of cases) assert.equal(expand(given, lookup), want, given);
});

describe('environment', () => {
  const known: Record<string, Record<string, string>> = {
    'ConfigMap/conf': { a: '1', b: '2' },
    'Secret/pass': { word: 'w' },
  };
  const objects = (kind: string, name: string) => known[`${kind}/${name}`];
  const env = (container: Partial<ContainerSpec>) =>
    Object.fromEntries(
      containerEnv({
        container: { name: 'web', ...container },
        services: new Map([['X', 'service']]),
        objects,
        fields,
      }),
    );

  test('env overrides envFrom, which overrides service variables', () => {
    assert.deepEqual(
      env({
        envFrom: [{ configMapRef: { name: 'conf' }, prefix: 'C_' }, { secretRef: { name: 'pass' } }],
        env: [
          { name: 'X', value: 'own' },
          { name: 'SUM', value: '$(C_a)+$(word)+$(X)' },
        ],
      }),
      { X: 'own', C_a: '1', C_b: '2', word: 'w', SUM: '1+w+own' },
    );
  });

  test('a missing reference is an error unless it is optional', () => {
    const missing = (ref: object) =>
      env({ env: [{ name: 'A', valueFrom: { configMapKeyRef: ref as never } }] });
    assert.throws(() => missing({ name: 'no', key: 'a' }), new ConfigError('configmap "no" not found'));
    assert.throws(
      () => missing({ name: 'conf', key: 'z' }),
      new ConfigError("couldn't find key z in ConfigMap shop/conf"),
    );
    assert.deepEqual(missing({ name: 'no', key: 'a', optional: true }), { X: 'service' });
    assert.throws(() => env({ envFrom: [{ secretRef: { name: 'no' } }] }), /secret "no" not found/);
  });

  test('environment variables can refer to pod fields and container resources', () => {
    const cases: [string, string | undefined][] = [
      ['metadata.name', 'web-0'],
      ['metadata.namespace', 'shop'],
      ["metadata.labels['app']", 'web'],
      ["metadata.annotations['none']", ''],
      ['metadata.labels', 'app="web"\ntier="a \\"b\\""'],
      ['status.podIP', '10.0.0.2'],
      ['status.podIPs', '10.0.0.2,fd00::2'],
      ['status.hostIP', '192.0.2.1'],
      ['spec.nothing', undefined],
    ];
    for (const [path, want] of cases) assert.equal(fieldValue(path, fields), want, path);
    const container = { name: 'web', resources: { limits: { memory: '64Mi' }, requests: { cpu: '250m' } } };
    const resource = (resourceName: string, divisor?: string) =>
      resourceFieldValue({ resource: resourceName, divisor }, container, fields);
    assert.equal(resource('limits.memory', '1Mi'), '64');
    assert.equal(resource('requests.cpu'), '1'); // rounded up
    assert.equal(resource('requests.cpu', '1m'), '250');
    assert.equal(resource('limits.cpu'), '4'); // defaults to the node's CPU count
  });

  test('service variables follow enableServiceLinks, and the kubernetes Service is always included', () => {
    const service = (namespace: string, name: string, clusterIP: string): Service => ({
      metadata: { name, namespace, uid: '', resourceVersion: '', creationTimestamp: '' },
      spec: { clusterIP, ports: [{ port: 80, name: 'http', protocol: 'TCP' }] },
    });
    const services = [
      service('default', 'kubernetes', '10.96.0.1'),
      service('shop', 'my-db', '10.96.0.7'),
      service('other', 'x', '10.96.0.8'),
      service('shop', 'headless', 'None'),
    ];
    assert.deepEqual(Object.fromEntries(serviceEnv(services.slice(1), 'shop', true)), {
      MY_DB_SERVICE_HOST: '10.96.0.7',
      MY_DB_SERVICE_PORT: '80',
      MY_DB_SERVICE_PORT_HTTP: '80',
      MY_DB_PORT: 'tcp://10.96.0.7:80',
      MY_DB_PORT_80_TCP: 'tcp://10.96.0.7:80',
      MY_DB_PORT_80_TCP_PROTO: 'tcp',
      MY_DB_PORT_80_TCP_PORT: '80',
      MY_DB_PORT_80_TCP_ADDR: '10.96.0.7',
    });
    assert.deepEqual([...serviceEnv(services, 'shop', false).keys()][0], 'KUBERNETES_SERVICE_HOST');
    assert.equal(serviceEnv(services, 'shop', false).has('MY_DB_SERVICE_HOST'), false);
    const ofIpv6 = serviceEnv([service('shop', 'db', 'fd00::7')], 'shop', true);
    assert.deepEqual(
      [ofIpv6.get('DB_PORT'), ofIpv6.get('DB_SERVICE_HOST')],
      ['tcp://[fd00::7]:80', 'fd00::7'],
    );
  });

  test('a variable can refer to the resources of another container', () => {
    const valueFrom = { resourceFieldRef: { containerName: 'web', resource: 'limits.ephemeral-storage' } };
    const resources = { limits: { 'ephemeral-storage': '7' } };
    const pods = pod({ containers: [{ name: 'web', resources }, { name: 'other' }] });
    const found = containerEnv({
      container: { name: 'other', env: [{ name: 'SIZE', valueFrom }] },
      services: new Map(),
      objects,
      fields: { ...fields, pod: pods },
    });
    assert.equal(found.get('SIZE'), '7');
    const allocatable = { ...fields.allocatable, ephemeralStorageBytes: 9 };
    const ofNode = resourceFieldValue(
      valueFrom.resourceFieldRef,
      { name: 'web' },
      { ...fields, allocatable },
    );
    assert.equal(ofNode, '9');
  });

  test('expandPath rejects a missing or empty variable, because the result would point to the wrong folder', () => {
    const variables = new Map([
      ['A', '1'],
      ['EMPTY', ''],
    ]);
    assert.equal(expandPath('logs/$(A)', variables), 'logs/1');
    assert.throws(
      () => expandPath('$(NONE)/$(EMPTY)', variables),
      new ConfigError('missing value for EMPTY, NONE'),
    );
  });
});

test('the first restart is immediate, then the backoff doubles from 10 s to 5 min and resets after 10 minutes', () => {
  const backoff = new Backoff();
  const delays: number[] = [];
  let nowMs = 0;
  for (let i = 0; i < 8; i++) {
    delays.push(backoff.remainingMs('k', nowMs, nowMs) / 1000);
    nowMs += backoff.remainingMs('k', nowMs, nowMs);
    backoff.next('k', nowMs, nowMs);
  }
  assert.deepEqual(delays, [0, 10, 20, 40, 80, 160, 300, 300]);
  const muchLater = nowMs + 601_000;
  assert.equal(backoff.remainingMs('k', muchLater, muchLater), 0);
  backoff.next('k', muchLater, muchLater);
  assert.equal(backoff.delayMs('k'), 10_000);
  assert.deepEqual([10_000, 80_000, 300_000].map(goDuration), ['10s', '1m20s', '5m0s']);
});

test('container names encode the pod and attempt; the container hash changes with the image but not with args', () => {
  const identity = { name: 'web-0', namespace: 'default', uid: 'u-1' };
  const name = containerName(identity, 'web', 3);
  assert.equal(name, 'k8s_web_web-0_default_u-1_3');
  assert.equal(attemptOf(`/${name}`), 3);
  assert.equal(attemptOf('/foreign'), 0);
  assert.notEqual(containerHash({ name: 'a', image: 'x' }), containerHash({ name: 'a', image: 'y' }));
  assert.equal(
    containerHash({ name: 'a', image: 'x', args: ['1'] }),
    containerHash({ name: 'a', image: 'x' }),
  );
});

test('a pod that cannot reach the node’s name server uses the node’s forwarder', () => {
  const servers = (spec: Partial<PodObject['spec']>, server: string) => {
    const nodeDns = { ...parseResolvConf(`nameserver ${server}`), forwarder: '172.18.0.2' };
    return podDns({ pod: pod(spec), clusterDns: ['10.96.0.10'], clusterDomain: 'cluster.local', nodeDns })
      ?.servers;
  };
  assert.deepEqual(servers({ dnsPolicy: 'Default' }, '127.0.0.11'), ['172.18.0.2']);
  assert.deepEqual(servers({}, '127.0.0.11'), ['10.96.0.10']);
  assert.equal(servers({ dnsPolicy: 'Default' }, '10.0.0.1'), undefined);
  assert.equal(servers({ hostNetwork: true }, '127.0.0.11'), undefined);
});

test('a pod’s dnsConfig is merged with the node’s resolv.conf if its policy uses that file', () => {
  const dns = (spec: Partial<PodObject['spec']>, server: string) =>
    podDns({
      pod: pod(spec),
      clusterDns: ['10.96.0.10'],
      clusterDomain: 'cluster.local',
      nodeDns: parseResolvConf(
        `# nameserver 10.9.9.9\r\nnameserver ${server} # ours\r\nsearch corp.example\noptions edns0 ndots:0\n`,
      ),
    });
  const dnsConfig = { options: [{ name: 'ndots', value: '2' }] };
  const merged = (server: string) => ({
    servers: [server],
    searches: ['corp.example'],
    options: ['edns0', 'ndots:2'],
  });
  assert.deepEqual(dns({ dnsPolicy: 'Default', dnsConfig }, '10.0.0.1'), merged('10.0.0.1'));
  assert.deepEqual(dns({ hostNetwork: true, dnsConfig }, '127.0.0.11'), merged('127.0.0.11'));
  assert.deepEqual(dns({ dnsPolicy: 'Default', dnsConfig }, '127.0.0.11'), merged('10.96.0.10'));
  assert.deepEqual(dns({ dnsPolicy: 'Default' }, '127.0.0.11')?.servers, ['10.96.0.10']);
  assert.equal(dns({ dnsPolicy: 'Default' }, '10.0.0.1'), undefined);
});

test('DNS settings follow dnsPolicy', () => {
  const dns = (spec: Partial<PodObject['spec']>) =>
    podDns({ pod: pod(spec), clusterDns: ['10.96.0.10'], clusterDomain: 'cluster.local' });
  const cluster = {
    servers: ['10.96.0.10'],
    searches: ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local'],
    options: ['ndots:5'],
  };
  assert.deepEqual(dns({}), cluster);
  const nodeDns = parseResolvConf(
    'search old.example\nnameserver 10.0.0.1\nsearch corp.example . cluster.local\n',
  );
  const ofNode = podDns({
    pod: pod(),
    clusterDns: ['10.96.0.10'],
    clusterDomain: 'cluster.local',
    nodeDns,
  });
  assert.deepEqual(ofNode?.searches, [...cluster.searches, 'corp.example']);
  assert.equal(dns({ dnsPolicy: 'Default' }), undefined);
  assert.equal(dns({ hostNetwork: true, dnsPolicy: 'ClusterFirst' }), undefined);
  assert.deepEqual(dns({ hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }), cluster);
  assert.deepEqual(dns({ dnsPolicy: 'None', dnsConfig: { nameservers: ['1.1.1.1'], searches: ['x'] } }), {
    servers: ['1.1.1.1'],
    searches: ['x'],
    options: [],
  });
  assert.deepEqual(
    dns({ dnsConfig: { options: [{ name: 'ndots', value: '2' }, { name: 'edns0' }] } })?.options,
    ['ndots:2', 'edns0'],
  );
  assert.equal(podHostname(pod({ hostname: 'db' })), 'db');
  assert.equal(podHostname(pod()), 'web-0');
  assert.equal(podDomain(pod({ subdomain: 'db' }), 'cluster.local'), 'db.shop.svc.cluster.local');
  assert.equal(podDomain(pod(), 'cluster.local'), undefined);
});

describe('resources and security', () => {
  const memory = 4 * 2 ** 30;
  const resources = (container: Partial<ContainerSpec>) =>
    containerResources(
      pod({ containers: [{ name: 'web', ...container }] }),
      { name: 'web', ...container },
      { cpuMillis: 4000, memoryBytes: memory },
    );

  test('requests become CPU shares, limits become cgroup limits, and no value is negative', () => {
    assert.deepEqual(resources({}), { cpuShares: 2, oomScoreAdj: 1000 });
    const limits = { cpu: '500m', memory: '64Mi' };
    assert.deepEqual(resources({ resources: { limits, requests: limits } }), {
      cpuShares: 512,
      cpuQuotaUs: 50_000,
      memoryBytes: 64 * 2 ** 20,
      oomScoreAdj: 0, // Guaranteed
    });
    assert.equal(resources({ resources: { limits: { cpu: '64' } } }).cpuQuotaUs, 400_000, 'all of the node');
    assert.equal(resources({ resources: { requests: { memory: '2Gi' } } }).oomScoreAdj, 500);
    const least = resources({ resources: { limits: { memory: '1Mi' } } });
    assert.equal(least.memoryBytes, 6 * 2 ** 20, 'engines refuse less');
    assert.equal(resources({ resources: { requests: { memory: '4Gi' } } }).oomScoreAdj, 3);
  });

  test('Guaranteed and node-critical pods are OOM-killed last, and a sidecar is not killed before the main containers', () => {
    const size = { cpuMillis: 4000, memoryBytes: memory, oomScoreMin: -1000 };
    const asks = (bytes: string) => ({ resources: { requests: { memory: bytes } } });
    const score = (spec: Partial<PodObject['spec']>, container: ContainerSpec) =>
      containerResources(pod({ containers: [container], ...spec }), container, size).oomScoreAdj;
    const limits = { cpu: '1', memory: '64Mi' };
    assert.equal(score({}, { name: 'web', resources: { limits, requests: limits } }), -997);
    assert.equal(score({ priority: 2_000_001_000 }, { name: 'web' }), -997);
    const sidecar = { name: 'proxy', restartPolicy: 'Always', ...asks('1Gi') };
    const containers = [
      { name: 'web', ...asks('3Gi') },
      { name: 'db', ...asks('2Gi') },
    ];
    assert.equal(score({ containers, initContainers: [sidecar] }, sidecar), 500);
  });

  test("the container's security context overrides the pod's", () => {
    const security = containerSecurity(
      pod({ securityContext: { runAsUser: 1, runAsGroup: 2, fsGroup: 3, supplementalGroups: [4] } }),
      {
        name: 'web',
        securityContext: { runAsUser: 9, allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    );
    assert.equal(security.user, '9:2');
    assert.deepEqual(security.groups, ['4', '3']);
    assert.deepEqual(security.capabilitiesDrop, ['ALL']);
    assert.equal(security.noNewPrivileges, true);
  });

  test('without runAsUser, the user comes from the image', () => {
    const user = (runAs: object, imageUser: string) =>
      containerSecurity(pod({ securityContext: runAs }), { name: 'web' }, imageUser).user;
    assert.equal(user({ runAsGroup: 3000 }, '1000:1000'), '1000:3000');
    assert.equal(user({ runAsGroup: 3000 }, 'app'), 'app:3000');
    assert.equal(user({ runAsGroup: 3000 }, ''), '0:3000');
    assert.equal(user({}, '1000'), '1000');
  });

  test('seccomp is off by default and for privileged containers, and otherwise uses the requested profile', () => {
    const seccomp = (own: object, isDefaultOn = false) =>
      containerSecurity(pod(), { name: 'web', securityContext: own }, '', isDefaultOn).seccomp;
    assert.deepEqual(seccomp({}), { type: 'unconfined' });
    assert.deepEqual(seccomp({}, true), { type: 'runtime-default' });
    assert.deepEqual(seccomp({ seccompProfile: { type: 'RuntimeDefault' } }), { type: 'runtime-default' });
    assert.deepEqual(seccomp({ seccompProfile: { type: 'Localhost', localhostProfile: 'a.json' } }), {
      type: 'localhost',
      path: 'a.json',
    });
    assert.deepEqual(seccomp({ privileged: true }, true), { type: 'unconfined' });
  });

  test("runAsNonRoot is checked against the pod's runAsUser, or else the image's user", () => {
    const check = (user: number | undefined, imageUser: string) =>
      nonRootProblem(
        pod({ securityContext: { runAsNonRoot: true, ...(user === undefined ? {} : { runAsUser: user }) } }),
        { name: 'web' },
        imageUser,
      );
    assert.equal(check(1000, ''), undefined);
    assert.match(check(0, '') ?? '', /breaks non-root policy/);
    assert.match(
      check(undefined, '') ?? '',
      /image will run as root \(pod: "\S+_\S+\(\S+\)", container: web\)/,
    );
    for (const name of ['app', 'root']) assert.match(check(undefined, name) ?? '', /non-numeric user/);
    assert.equal(check(undefined, '1000:1000'), undefined);
  });
});

describe('admission on the node', () => {
  const self = node('node-1', '192.0.2.1', undefined, { disk: 'ssd' });
  const asks = (cpu: string) => pod({ containers: [{ name: 'web', resources: { requests: { cpu } } }] });
  const allocatable = { cpu: 1000, memory: 2 ** 30, pods: 2 };

  test('kubelet admission rejects a pod that exceeds allocatable CPU or pod count, or has a hostPort conflict', () => {
    assert.equal(admit(asks('600m'), self, [asks('400m')], allocatable), undefined);
    assert.equal(admit(asks('601m'), self, [asks('400m')], allocatable)?.reason, 'OutOfcpu');
    assert.equal(admit(asks('1m'), self, [pod(), pod()], allocatable)?.reason, 'OutOfpods');
    const onPort = (hostPort: number, hostIP?: string) =>
      pod({
        containers: [
          {
            name: 'c',
            ports: [{ containerPort: 80, hostPort, ...(hostIP === undefined ? {} : { hostIP }) }],
          },
        ],
      });
    const refused = (one: PodObject, other: PodObject) => admit(one, self, [other], allocatable)?.reason;
    assert.equal(refused(onPort(80), onPort(80, '10.0.0.1')), 'NodePorts');
    assert.equal(refused(onPort(80, '10.0.0.2'), onPort(80, '10.0.0.1')), undefined);
    assert.equal(refused(onPort(81), onPort(80)), undefined);
  });

  test('kubelet admission rejects a pod whose nodeSelector, required node affinity or OS does not match the node', () => {
    const affinity = (operator: string, ...values: string[]): PodObject =>
      pod({
        affinity: {
          nodeAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: {
              nodeSelectorTerms: [{ matchExpressions: [{ key: 'disk', operator, values }] }],
            },
          },
        },
      });
    assert.equal(nodeAffinityMatches(pod({ nodeSelector: { disk: 'ssd' } }), self), true);
    assert.equal(nodeAffinityMatches(pod({ nodeSelector: { disk: 'hdd' } }), self), false);
    assert.equal(nodeAffinityMatches(affinity('In', 'ssd', 'nvme'), self), true);
    assert.equal(nodeAffinityMatches(affinity('NotIn', 'ssd'), self), false);
    assert.equal(nodeAffinityMatches(affinity('Exists'), self), true);
    assert.equal(nodeAffinityMatches(affinity('DoesNotExist'), self), false);
    assert.deepEqual(admit(affinity('In', 'hdd'), self, [], allocatable), {
      reason: 'NodeAffinity',
      message: "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
    });
    assert.equal(admit(pod({ os: { name: 'windows' } }), self, [], allocatable)?.reason, 'PodOSNotSupported');
  });
});

test('the registry, tag, archive name, pull policy and credentials are derived from the image name', () => {
  assert.deepEqual(['nginx', 'a/b', 'quay.io/a/b:1', 'localhost/x', 'h:5000/x'].map(registryOf), [
    'docker.io',
    'docker.io',
    'quay.io',
    'localhost',
    'h:5000',
  ]);
  assert.deepEqual(['nginx', 'nginx:1', 'h:5000/x', 'x@sha256:1'].map(withTag), [
    'nginx:latest',
    'nginx:1',
    'h:5000/x:latest',
    'x@sha256:1',
  ]);
  assert.deepEqual(archiveNames('quay.io/a/b:1'), ['quay.io_a_b_1.tar']);
  assert.deepEqual(archiveNames('nginx'), ['nginx_latest.tar', 'nginx.tar']);
  assert.equal(pullPolicyOf({ image: 'nginx' }), 'Always');
  assert.equal(pullPolicyOf({ image: 'nginx:1' }), 'IfNotPresent');
  test('image names are validated as in distribution/reference', () => {
    const digest = `sha256:${'0'.repeat(64)}`;
    const good = [
      'nginx',
      'a/b_c:V1.0',
      'localhost:5000/x-y',
      `quay.io/a/b@${digest}`,
      `Reg.io/a:1@${digest}`,
    ];
    for (const image of good) assert.equal(imageNameProblem(image), undefined, image);
    for (const image of ['', 'in valid', 'a:', 'http://a/b', 'a//b', 'a/b:c:d', '-a'])
      assert.equal(imageNameProblem(image), 'invalid reference format', image);
    assert.equal(
      imageNameProblem('Nginx:1'),
      'invalid reference format: repository name (library/Nginx) must be lowercase',
    );
  });
});

describe('the node', () => {
  test('configured node capacity overrides the capacity detected on the machine', () => {
    assert.deepEqual(parseCapacity(['cpu=2', 'example.com/gpu=1'], { cpu: '8', pods: '110' }), {
      cpu: '2',
      pods: '110',
      'example.com/gpu': '1',
    });
    assert.throws(() => parseCapacity(['cpu'], {}), /not in the form name=quantity/);
  });

  test('the Ready condition reports why the node is not ready, and preserves lastTransitionTime', () => {
    const base = {
      nodeName: 'node-1',
      addresses: ['192.0.2.1'],
      capacity: { cpu: '4' },
      allocatable: { cpu: '4' },
      pressures: new Set<string>(),
      port: 10250,
      system: {
        machineId: '',
        systemUuid: '',
        bootId: '',
        kernelVersion: '6',
        osImage: 'D',
        os: 'linux',
        arch: 'amd64',
      },
      kubeletVersion: 'v1.35.0',
      runtimeVersion: undefined,
      hasPodCidr: false,
      images: [],
      previous: undefined,
      nowMs: 0,
    };
    const first = nodeStatus(base);
    const ready = first.conditions?.find(({ type }) => type === 'Ready');
    assert.equal(ready?.reason, 'KubeletNotReady');
    assert.match(ready?.message ?? '', /^\[container runtime is down, container runtime network not ready/);
    const second = nodeStatus({
      ...base,
      previous: first,
      nowMs: 60_000,
      hasPodCidr: true,
      runtimeVersion: 'docker://1',
    });
    const pressure = second.conditions?.find(({ type }) => type === 'MemoryPressure');
    assert.equal(pressure?.lastTransitionTime, '1970-01-01T00:00:00Z');
    assert.equal(pressure?.lastHeartbeatTime, '1970-01-01T00:01:00Z');
    assert.equal(second.conditions?.at(-1)?.lastTransitionTime, '1970-01-01T00:01:00Z');
    assert.deepEqual(second.nodeInfo?.containerRuntimeVersion, 'docker://1');
    const capacity = { ...second.capacity, 'example.com/dongle': '4', 'old.kubernetes.io/x': '1' };
    const advertised = nodeStatus({ ...base, previous: { ...second, capacity } });
    assert.equal(advertised.allocatable?.['example.com/dongle'], '4', 'what others advertise can be had');
    assert.equal(advertised.allocatable?.['old.kubernetes.io/x'], undefined);
    const memory = { capacity: { memory: '4096Mi' }, allocatable: { memory: '4091904Ki' } };
    const { capacity: all, allocatable: left } = nodeStatus({ ...base, ...memory });
    assert.deepEqual([all, left], [{ memory: '4Gi' }, { memory: '3996Mi' }], 'as the API server stores them');
  });

  test("the kubelet adds a route to each other node's pod CIDR, and removes its own stale routes", () => {
    const nodes = [
      node('node-1', '192.0.2.1', '10.244.1.0/24'),
      node('node-2', '192.0.2.2', '10.244.2.0/24'),
      node('node-3', '192.0.2.3', undefined),
      node('evil', '192.0.2.4', 'not-a-cidr'),
    ];
    const wanted = wantedRoutes(nodes, 'node-1');
    assert.deepEqual(wanted, [{ cidr: '10.244.2.0/24', via: '192.0.2.2' }]);
    const moved = { cidr: '10.244.2.0/24', via: '192.0.2.9' };
    const gone = { cidr: '10.244.7.0/24', via: '192.0.2.7' };
    assert.deepEqual(planRoutes(wanted, [moved, gone]), { replace: wanted, remove: [gone] });
    assert.deepEqual(planRoutes(wanted, wanted), { replace: [], remove: [] });
  });

  test('only external traffic is masqueraded, and host ports are forwarded to pods', () => {
    const ports = hostPortsOf(
      pod({ containers: [{ name: 'web', ports: [{ containerPort: 80, hostPort: 8080 }] }] }),
      '10.244.1.2',
    );
    const input = {
      podCidr: '10.244.1.0/24',
      clusterCidr: '10.244.0.0/16',
      nodeIps: ['192.0.2.2', '192.0.2.1'],
      hostPorts: ports,
      isBridgeFiltered: true,
    };
    const rules = nftRules(input);
    const fromPods = 'ip saddr 10.244.1.0/24 ip daddr { 10.244.1.2 } ct status dnat masquerade';
    assert.match(rules, /ip saddr 127\.0\.0\.0\/8 ip daddr \{ 10\.244\.1\.2 \} ct status dnat masquerade/);
    assert.ok(!rules.includes(fromPods), 'a pod is seen by its own address');
    assert.ok(
      nftRules({ ...input, isBridgeFiltered: false }).includes(fromPods),
      'unless answers would miss the rules',
    );
    assert.match(
      rules,
      /ip saddr 10\.244\.1\.0\/24 ip daddr != \{ 10\.244\.0\.0\/16, 192\.0\.2\.1, 192\.0\.2\.2, /,
    );
    assert.match(rules, /fib daddr type local tcp dport 8080 dnat to 10\.244\.1\.2:80/);
    assert.deepEqual(
      hostPortsOf(pod({ hostNetwork: true, containers: pod().spec.containers }), '1.2.3.4'),
      [],
    );
  });

  test('a dual-stack node has pod CIDR routes and nftables rules for both IPv4 and IPv6', () => {
    const spec = { podCIDR: '10.244.2.0/24', podCIDRs: ['10.244.2.0/24', 'fd00:244:2::/64'] };
    const addresses = ['192.0.2.2', 'fd00::2'].map((address) => ({ type: 'InternalIP', address }));
    const other = { metadata: { name: 'node-2' }, spec, status: { addresses } } as unknown as NodeObject;
    assert.deepEqual(wantedRoutes([other], 'node-1'), [
      { cidr: '10.244.2.0/24', via: '192.0.2.2' },
      { cidr: 'fd00:244:2::/64', via: 'fd00::2' },
    ]);
    const web = { name: 'web', ports: [{ containerPort: 80, hostPort: 8080 }] };
    const hostPorts = ['10.244.1.2', 'fd00:244:1::2'].flatMap((ip) =>
      hostPortsOf(pod({ containers: [web] }), ip),
    );
    const rules = nftRules({
      podCidr: '10.244.1.0/24,fd00:244:1::/64',
      clusterCidr: '10.244.0.0/16,fd00:244::/56',
      nodeIps: ['192.0.2.2', 'fd00::2'],
      hostPorts,
      isBridgeFiltered: true,
    });
    assert.match(rules, /ip saddr 10\.244\.1\.0\/24 ip daddr != \{ 10\.244\.0\.0\/16, 192\.0\.2\.2, 224/);
    assert.match(
      rules,
      /ip6 saddr fd00:244:1::\/64 ip6 daddr != \{ fd00:244::\/56, fd00::2, ff00::\/8 \} masquerade/,
    );
    assert.match(rules, /tcp dport 8080 dnat to \[fd00:244:1::2\]:80/);
  });
});

test('pull secret entries are matched most specific first, with wildcards and in both Docker config formats', () => {
  const login = (username: string) => ({ auth: Buffer.from(`${username}:p:w`).toString('base64') });
  const file = (auths: Record<string, unknown>) => parseDockerConfig(JSON.stringify({ auths }));
  const names = (image: string, ...configs: ReturnType<typeof file>[]) =>
    credentialsFor(
      image,
      configs.map((auths) => ({ uid: 'u', auths })),
    ).map(({ credentials }) => credentials.username);
  const hub = file({ 'https://index.docker.io/v1/': login('me') });
  assert.deepEqual(credentialsFor('nginx', [{ uid: 'u', auths: hub }]), [
    { uid: 'u', credentials: { username: 'me', password: 'p:w' } },
  ]);
  assert.deepEqual(names('quay.io/x', hub), []);
  const organisations = file({
    'ghcr.io': login('any'),
    'ghcr.io/org-a': login('a'),
    'ghcr.io/org-b': login('b'),
  });
  assert.deepEqual(names('ghcr.io/org-b/app:1', organisations), ['b', 'any']);
  const pattern = file({ '*.corp.example': login('corp'), 'r.corp.example:5000': login('port') });
  assert.deepEqual(names('r.corp.example/app', pattern), ['corp']);
  assert.deepEqual(names('r.corp.example:5000/app', pattern), ['port']);
  assert.deepEqual(names('a.r.corp.example/app', pattern), []);
  assert.deepEqual(names('quay.io/x', parseDockerConfig(JSON.stringify({ 'quay.io': login('old') }))), [
    'old',
  ]);
});

test('a semaphore enforces its limit, and urgent work runs first', async () => {
  const semaphore = new Semaphore(2);
  const order: string[] = [];
  let running = 0;
  const work = (name: string) => async () => {
    running++;
    assert.ok(running <= 2);
    await new Promise((resolve) => setImmediate(resolve));
    order.push(name);
    running--;
  };
  await Promise.all([
    ...['a', 'b', 'c', 'd'].map((name) => semaphore.run(work(name))),
    semaphore.run(work('urgent'), true),
  ]);
  assert.deepEqual(order, ['a', 'b', 'urgent', 'c', 'd']);
});
