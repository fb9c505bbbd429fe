/** Faults, and states that only look like faults. */
import { IMAGE_PULLS_ANNOTATION, type ImagePull } from '@kubelab/api/image-pulls';
import { MEMBERS_SCHEDULER } from '@kubelab/api/pods';
import * as kinds from '../core/why/kinds.ts';
import { autoscaler, avoiding, updated } from './advice-scenes.ts';
import { tlsSecret } from './certificates.ts';
import {
  ago,
  app,
  calls,
  conditions,
  CRASHED,
  declares,
  event,
  exit,
  make,
  node,
  owned,
  ready,
  type Stored,
} from './fake-cluster.ts';
import { ingress, kind, one, pending, policy, type Scene, scene, waiting } from './scene.ts';

const { CONFIG_MAPS, JOBS, NAMESPACES, PODS, SECRETS, SERVICES, SLICES, STATEFUL_SETS } = kinds;

/** A pod whose log has `line` at these times, each followed by a line that is not an error. */
const logs = (line: string, ...secondsAgo: number[]) => ({
  log: secondsAgo.map((seconds) => `${ago(seconds)} ${line}\n${ago(seconds)} waiting\n`).join(''),
});
const EVERY_20_S = [95, 75, 55, 35, 15];
const pulling = (message: string, spec = {}) =>
  scene(
    'Pod/a-0',
    one('a', { container: { image: 'r.test/a:1' }, status: waiting('ErrImagePull', message), spec }),
  );
const nodeWith = (status: object, ...pulls: ImagePull[]) =>
  make(kinds.NODES, 'up', { status }, { annotations: { [IMAGE_PULLS_ANNOTATION]: JSON.stringify(pulls) } });
const NGINX: ImagePull = { image: 'nginx', state: 'downloading', bytes: 12e6, totalBytes: 63e6 };
const PULLING = event('a-0', 'Pulling', 'Pulling image "nginx"', { type: 'Normal' });
const OFFLINE = 'dial tcp: lookup registry-1.docker.io on 127.0.0.11:53: read udp: i/o timeout';
const nginx = (status: object, ...more: Stored[]) =>
  scene('Pod/a-0', one('a', { container: { image: 'nginx', imagePullPolicy: 'Always' }, status }), more);
const listing = (name: string) => nodeWith({ images: [{ names: [name] }] });
const PROFILE = {
  securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: 'strict.json' } },
};
const notStarted = (message: string) =>
  scene(
    'Pod/a-0',
    one('a', { spec: PROFILE, status: { ...CRASHED, state: exit(5, { reason: 'StartError', message }) } }),
  );
const front = (url = 'http://a') => one('front', { container: calls(url) });
const ports = (...all: object[]) => ({ ports: all });
const DNS_RULE = { ports: [{ protocol: 'UDP', port: 53 }] };
const fromNamespace = (matchLabels: object) =>
  scene(
    'front-0 --to http://a',
    front(),
    one('a'),
    policy('a', { ingress: [{ from: [{ namespaceSelector: { matchLabels } }] }] }),
  );
const running = { ready: true, restartCount: 0, state: { running: { startedAt: ago(600) } } };
const job = (...containerStatuses: { name: string; ready: boolean; state: object }[]) =>
  scene(
    'Job/j',
    make(JOBS, 'j', { spec: { completions: 5 }, status: { succeeded: 1, startTime: ago(600) } }),
    make(
      PODS,
      'j-0',
      {
        spec: {
          nodeName: 'up',
          restartPolicy: 'Never',
          containers: containerStatuses.map(({ name }) => ({ name })),
        },
        status: {
          phase: 'Running',
          ...ready(containerStatuses.length > 1 ? 'False' : 'True'),
          containerStatuses,
        },
      },
      owned('Job', 'j'),
    ),
  );
const edited = (seconds: number) => ({ managedFields: [{ manager: 'kubectl-edit', time: ago(seconds) }] });
const settings = { envFrom: [{ configMapRef: { name: 'settings' } }] };
const THINGS = kind('a.test', 'things', 'Thing');
const leaving = { deletionTimestamp: ago(200), finalizers: ['a.test/cleanup'] };
const failure = (message: string) => ({ status: conditions('ReplicaFailure', 'True', { message }) });
const denied = (message: string) =>
  scene('Deployment/a', make(kinds.DEPLOYMENTS, 'a', { spec: { replicas: 1 }, ...failure(message) }));
const probed = (failure: string, container = {}, pod = {}) =>
  scene(
    'Pod/a-0',
    one('a', {
      status: { ready: false, started: true },
      container: { readinessProbe: { httpGet: { path: '/up', port: 80 } }, ...container },
      pod,
    }),
    event('a-0', 'Unhealthy', `Readiness probe failed: ${failure}`, { count: 9 }),
  );
const importing = (pod = {}) =>
  scene(
    'Pod/front-0',
    [...one('front', { container: settings, pod }), ...one('a')],
    make(CONFIG_MAPS, 'settings', { data: { DB_HOST: 'a' } }),
    policy('a', { ingress: [{ from: [{ podSelector: { matchLabels: { app: 'api' } } }] }] }),
  );
const roles = (role: string, port = 80) =>
  scene(
    'Service/b',
    one('a', { service: { selector: { app: 'a', role: 'primary' } } }),
    make(PODS, 'a-0', {}, { labels: { role: 'primary' } }),
    make(SERVICES, 'b', { spec: { selector: { app: 'a', role }, ports: [{ port }] } }),
  );
const missingPage = (...others: string[]) => {
  const lines = ['error: no such file, request: "GET /x HTTP/1.1"', '"GET /x HTTP/1.1" 404 9', ...others];
  const log = EVERY_20_S.flatMap((seconds) => lines.map((line) => `${ago(seconds)} ${line}\n`)).join('');
  return scene('Pod/a-0', one('a', { pod: { log } }));
};
const mounting = (subPath: string, source = {}, more = {}) =>
  scene(
    'Pod/a-0',
    one('a', {
      container: { volumeMounts: [{ name: 'v', mountPath: '/etc/a.conf', subPath }] },
      spec: { volumes: [{ name: 'v', configMap: { name: 'settings', ...source } }] },
      ...more,
    }),
    make(CONFIG_MAPS, 'settings', { data: { 'a.conf': '' } }),
  );

const lease = (name: string, namespace: string, seconds: number) =>
  make(kinds.LEASES, name, { spec: { renewTime: ago(seconds), leaseDurationSeconds: 15 } }, { namespace });
const leases = (scheduler: number, others = scheduler) => [
  lease('kube-scheduler', 'kube-system', scheduler),
  lease('kube-controller-manager', 'kube-system', others),
  lease('up', 'kube-node-lease', others),
];
const catchAll = (more = {}) => {
  const rules = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }];
  const clientConfig = { service: { namespace: 'n', name: 'hook' } };
  const webhooks = [{ name: 'all.test', rules, clientConfig, ...more }];
  return make(kinds.WEBHOOK_CONFIGURATIONS[1] as kinds.Kind, 'all', { webhooks });
};
const hostname = { key: 'kubernetes.io/hostname', operator: 'In', values: ['lost'] };
const database = [
  pending('db-0', "1 node(s) didn't match PersistentVolume's node affinity", {
    volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }],
  }),
  make(kinds.CLAIMS, 'data', { spec: { volumeName: 'v' }, status: { phase: 'Bound' } }),
  make(kinds.VOLUMES, 'v', {
    spec: {
      claimRef: { namespace: 'n', name: 'data' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [hostname] }] } },
    },
    status: { phase: 'Bound' },
  }),
];

const SIGNER = 'example.com/signer';
const BUNDLE = make(kinds.TRUST_BUNDLES, 'example.com:signer:live', { spec: { signerName: SIGNER } });
const POD_CERTIFICATE = { podCertificate: { signerName: SIGNER } };

/** A pod that cannot mount a projected volume with this source. */
function projecting(source: object, others: readonly Stored[], message = 'any'): Scene {
  const spec = { volumes: [{ name: 'v', projected: { sources: [source] } }] };
  const container = { volumeMounts: [{ name: 'v', mountPath: '/v' }] };
  const pod = one('a', { spec, container, status: waiting('ContainerCreating') });
  return scene('Pod/a-0', pod, event('a-0', 'FailedMount', message), others);
}

function certificateRequest(name: string, secondsAgo: number, type?: string): Stored {
  const status = type && conditions(type, 'True', { reason: 'Policy', message: 'not for this account' });
  const spec = { signerName: SIGNER, podUID: 'Poda-0' };
  return make(kinds.POD_CERTIFICATE_REQUESTS, name, { spec, status }, { creationTimestamp: ago(secondsAgo) });
}

export const FAULT_SCENES: Record<string, Scene> = {
  'a working application': scene('front-0 --to http://a', front(), one('a')),
  'a crash': scene('Service/a', one('a', { status: CRASHED, pod: logs('panic: no config', 6) })),
  'a crash after a new image': updated,
  'a crash after a ConfigMap was edited': scene(
    'Deployment/a',
    one('a', { status: CRASHED, container: settings }),
    [make(CONFIG_MAPS, 'settings', {}, edited(130)), event('a-0', 'BackOff', 'Back-off restarting')],
  ),
  'a crash long after a ConfigMap was edited': scene(
    'Deployment/a',
    one('a', { status: CRASHED, container: settings }),
    make(CONFIG_MAPS, 'settings', {}, { creationTimestamp: ago(9000), ...edited(8000) }),
  ),
  'too little memory': scene(
    'Pod/a-0',
    one('a', { status: { ...CRASHED, state: exit(5, { reason: 'OOMKilled' }) } }),
  ),
  'a command that does not exist': notStarted('exec: "serve": executable file not found in $PATH'),
  'a seccomp profile that denies everything': notStarted(
    'OCI runtime start failed: cannot start a stopped container',
  ),
  'a seccomp profile that does not exist': scene(
    'Pod/a-0',
    one('a', {
      spec: PROFILE,
      status: waiting(
        'CreateContainerError',
        'cannot load seccomp profile "strict.json": no such file or directory',
      ),
    }),
  ),
  'a denied pull without a pull secret': pulling('denied'),
  'a denied pull with a pull secret': pulling('403 Forbidden', { imagePullSecrets: [{ name: 'login' }] }),
  'a registry with an unknown CA': pulling('x509: certificate signed by unknown authority'),
  'a rate limit': pulling('429 Too Many Requests'),
  'a registry that times out': pulling('dial tcp 192.0.2.9:443: i/o timeout'),
  'no DNS, on a node that has another tag': nginx(waiting('ErrImagePull', OFFLINE), listing('nginx:1')),
  'a rate limit, on a node that has the image': nginx(
    waiting('ImagePullBackOff', 'toomanyrequests'),
    listing('docker.io/library/nginx:latest'),
  ),
  'a deleted tag, on a node that has the image': nginx(
    waiting('ErrImagePull', 'not found'),
    listing('nginx:latest'),
  ),
  'an image that was built on the node, with Always': nginx(
    waiting('ErrImagePull', 'pull access denied for nginx, repository does not exist or may require a login'),
    listing('nginx:latest'),
  ),
  'a rate limit after a mirror was skipped': nginx(
    waiting('ErrImagePull', 'toomanyrequests'),
    event('a-0', 'RegistryMirrorSkipped', 'Skipped the mirror https://m.test: m.test responded with 500'),
  ),
  'a container that cannot start, while the host has another image': nginx(
    waiting('RunContainerError', 'exec: "serve": executable file not found in $PATH'),
    event('a-0', 'HostImageDiffers', 'The host has a different image "nginx"'),
  ),
  'a misspelled trust bundle': projecting({ clusterTrustBundle: { name: 'example.com:signer:life' } }, [
    BUNDLE,
  ]),
  'a signer without trust bundles': projecting(
    { clusterTrustBundle: { signerName: 'example.com/other', labelSelector: {} } },
    [BUNDLE],
  ),
  'trust bundles without a selector': projecting({ clusterTrustBundle: { signerName: SIGNER } }, [BUNDLE]),
  'trust bundles with other labels': projecting(
    { clusterTrustBundle: { signerName: SIGNER, labelSelector: { matchLabels: { a: 'b' } } } },
    [BUNDLE],
  ),
  'a trust bundle that exists, and another mount error': projecting(
    { clusterTrustBundle: { signerName: SIGNER, labelSelector: {} } },
    [BUNDLE],
  ),
  'a pod certificate without a signer, after an earlier denial': projecting(POD_CERTIFICATE, [
    certificateRequest('old', 600, 'Denied'),
    certificateRequest('new', 60),
  ]),
  'a denied pod certificate': projecting(POD_CERTIFICATE, [certificateRequest('req', 60, 'Denied')]),
  'a failed pod certificate whose request was deleted': projecting(
    POD_CERTIFICATE,
    [],
    'PodCertificateRequest was permanently failed: reason="NoKey" message=""',
  ),
  'a long download after a failed mount': nginx(
    waiting('ContainerCreating'),
    event('a-0', 'FailedMount', 'secret "s" not found', { lastTimestamp: ago(600) }),
    PULLING,
    nodeWith({}, NGINX),
  ),
  'a pull that is queued behind that of a deleted pod': nginx(
    waiting('ContainerCreating'),
    nodeWith({}, { ...NGINX, image: 'large' }, { image: 'nginx', state: 'queued' }),
  ),
  'a download for the replacement of a pod on a dead node': nginx(
    waiting('ContainerCreating'),
    nodeWith({}, NGINX),
    node('dead', {}, 'Unknown'),
    make(PODS, 'a-1', { spec: { nodeName: 'dead', containers: [{ name: 'c' }] } }, owned('ReplicaSet', 'a')),
  ),
  'a pull on a node that reports no progress': nginx(waiting('ContainerCreating'), PULLING),
  'a download after a failed pull': nginx(waiting('ImagePullBackOff', OFFLINE), PULLING, nodeWith({}, NGINX)),
  'a download after one that stalled': nginx(
    waiting('ImagePullBackOff', 'the download made no progress for 1m'),
    PULLING,
    nodeWith({}, NGINX),
  ),
  'an image for another architecture': scene(
    'Pod/a-0',
    one('a', { status: CRASHED, pod: { log: `${ago(5)} exec /entrypoint.sh: exec format error\n` } }),
    nodeWith({ nodeInfo: { architecture: 'amd64' } }),
  ),
  'a node that is down': scene(
    'Deployment/a',
    one('a', { status: { ready: false } }),
    node('up', {}, 'Unknown'),
  ),
  'a volume on a node that is down': scene(
    'Pod/db-0',
    database,
    node('lost', {}, 'Unknown', { [hostname.key]: 'lost' }),
  ),
  'a volume on a node that was deleted': scene('Pod/db-0', database),
  'a webhook that blocks all Leases': scene('Deployment/a', one('a'), leases(30), catchAll()),
  'all Leases stop for another reason': scene(
    'Node/up',
    one('a'),
    leases(30),
    catchAll({ failurePolicy: 'Ignore' }),
  ),
  'one Lease that has expired': scene(
    'Pod/p',
    pending('p', '', { schedulerName: 'default-scheduler' }),
    leases(30, 1),
  ),
  'a scheduler plugin that fails': scene(
    'Pod/p',
    pending('p', '', { schedulerName: 'default-scheduler' }),
    make(kinds.PODS, 'p', {
      status: conditions('PodScheduled', 'False', {
        reason: 'SchedulerError',
        message: 'running "Mine" score plugin: no name',
      }),
    }),
  ),
  'a configured address in a lab without a DNS server': scene(
    'Deployment/a',
    one('a', { container: calls('http://db') }),
    one('db'),
    make(SLICES, 'dns', { endpoints: [] }, { namespace: 'kube-system' }),
  ),
  'a URL without a port, for a Service with several ports': scene(
    'Deployment/a',
    one('a', { container: calls('http://db') }),
    one('db', { service: { ports: [3200, 9095].map((port) => ({ port })) }, pod: { listens: [3200, 9095] } }),
  ),
  'a headless Service with a port that is turned off': scene(
    'Service/a',
    one('a', {
      service: { clusterIP: 'None', ports: [{ port: 80 }, { name: 'tls', port: 443, targetPort: 'tls' }] },
    }),
  ),
  'a hostNetwork pod on a hollow node': scene(
    'Service/a',
    one('a'),
    make(PODS, 'a-0', { status: { podIP: '127.0.0.1' } }),
    make(SLICES, 'a', { endpoints: [] }),
  ),
  'anti-affinity to another workload': avoiding('b'),
  'a webhook that denies pods': denied('admission webhook "w.test" denied the request'),
  'a policy that denies pods': denied("ValidatingAdmissionPolicy 'v' with binding 'b' denied request"),
  'pods that violate Pod Security': denied('violates PodSecurity "restricted:latest": runAsNonRoot != true'),
  'an error every 20 seconds': scene(
    'Deployment/a',
    one('a', { pod: logs('ERROR cannot save', ...EVERY_20_S) }),
  ),
  'errors in one replica': scene(
    'Pod/a-2',
    app('a'),
    make(PODS, 'a-2', logs('ERROR cannot save', ...EVERY_20_S)),
  ),
  'errors that have stopped': scene(
    'Deployment/a',
    one('a', { pod: logs('connection refused', 299, 297, 295) }),
  ),
  'lines that only resemble errors': scene(
    'Deployment/a',
    one('a', { pod: logs('synced failed=0 error=nil', ...EVERY_20_S) }),
  ),
  'errors in a client and in its server': scene(
    'Pod/front-0',
    one('front', { pod: logs('GET http://store:80/ failed', ...EVERY_20_S) }),
    one('store', { pod: logs('ERROR disk is full', ...EVERY_20_S) }),
  ),
  'a Forbidden error every 20 seconds': scene(
    'Pod/a-0',
    one('a', {
      pod: logs(
        'forbidden: User "system:serviceaccount:n:a" cannot get resource "configmaps" in API group ""',
        ...EVERY_20_S,
      ),
    }),
  ),
  'a ready pod that keeps failing a probe': scene(
    'Pod/a-0',
    one('a'),
    event('a-0', 'Unhealthy', 'Liveness probe failed: statuscode: 500', { count: 9 }),
  ),
  'a probe that failed during the start': scene(
    'Pod/a-0',
    one('a'),
    make(PODS, 'a-0', { status: conditions('Ready', 'True', { lastTransitionTime: ago(20) }) }),
    event('a-0', 'Unhealthy', 'Readiness probe failed', {
      count: 9,
      firstTimestamp: ago(299),
      lastTimestamp: ago(25),
    }),
  ),
  'a Secret that is stuck in Terminating': scene('Secret/s', make(SECRETS, 's', {}, leaving)),
  'a namespace that is stuck in Terminating': scene(
    'Namespace/old',
    make(NAMESPACES, 'old', { spec: { finalizers: ['a.test/cleanup'] } }, { ...leaving, finalizers: [] }),
  ),
  'a custom resource that is degraded': scene(
    'Thing/t',
    make(THINGS, 't', { status: conditions('Degraded') }),
  ),
  'a custom resource with a Warning event': scene(
    'Thing/t',
    make(THINGS, 't'),
    event('t', 'NoDatabase', 'not found', { involvedObject: { kind: 'Thing', name: 't' } }),
  ),
  'a call to a Service for another protocol': scene(
    'front-0 --to http://a',
    front(),
    one('a', {
      service: ports({ port: 80, protocol: 'UDP' }, { name: 'b', port: 81 }),
      pod: { listens: [81] },
    }),
  ),
  'a call to the port of a headless Service': scene(
    'front-0 --to http://a',
    front(),
    one('a', {
      service: { clusterIP: 'None', ...ports({ port: 80, targetPort: 8080 }) },
      pod: { listens: [8080] },
    }),
  ),
  'a call to a Service that only serves another node': scene(
    'front-0 --to http://a',
    [...front(), node('far')],
    one('a', { nodeName: 'far', service: { internalTrafficPolicy: 'Local' } }),
  ),
  'a call to a Service that does not exist': scene('front-0 --to http://tracing', front('http://tracing')),
  'a call to a Service in another namespace that selects nothing': scene(
    'front-0 --to http://b.m',
    [...front('http://b.m'), make(NAMESPACES, 'm')],
    make(
      SERVICES,
      'b',
      {
        spec: {
          clusterIP: '10.96.9.9',
          clusterIPs: ['10.96.9.9'],
          selector: { app: 'b' },
          ports: [{ port: 80, protocol: 'TCP' }],
        },
      },
      { namespace: 'm' },
    ),
  ),
  'a call to localhost': scene('front-0 --to http://localhost:5432', front('http://localhost:5432')),
  'a call to a workload with 0 replicas': scene('front-0 --to http://a', front(), one('a', { replicas: 0 })),
  'an idle workload with a Service': scene('Service/a', one('a', { replicas: 0 })),
  'an idle workload with a Service and an autoscaler': scene(
    'HorizontalPodAutoscaler/a',
    one('a', { replicas: 0 }),
    autoscaler({ type: 'ScalingActive', status: 'False', reason: 'ScalingDisabled' }),
  ),
  'a workload that its autoscaler has scaled to zero': scene(
    'Ingress/a',
    one('a', { replicas: 0 }),
    ingress(),
    autoscaler({ type: 'ScalingActive', status: 'True' }, { type: 'ScaledToZero', status: 'True' }),
  ),
  'a workload at zero whose autoscaler has lost its metrics': scene(
    'Deployment/a',
    one('a', { replicas: 0 }),
    autoscaler(
      { type: 'ScalingActive', status: 'False', reason: 'FailedGetExternalMetric' },
      { type: 'ScaledToZero', status: 'True' },
    ),
  ),
  'a namespace that is switched off': scene(
    'Ingress/a',
    one('a', { replicas: 0 }),
    one('b', { replicas: 0 }),
    ingress(),
  ),
  'one workload behind an Ingress that is switched off': scene(
    'Ingress/a',
    one('a', { replicas: 0 }),
    one('b'),
    ingress(),
  ),
  'a probe for a path that is not found': probed('HTTP probe failed with statuscode: 404'),
  'a probe for a declared port that is closed': probed('connection refused', declares(80), {
    listens: [9100],
  }),
  'a blocked address in an imported ConfigMap': importing(),
  'a blocked address in an imported ConfigMap, with errors': importing(logs('timed out', ...EVERY_20_S)),
  'a Service for a role that no pod has': roles('replica'),
  'a Service for a misspelled role': roles('primery'),
  'a Service for another program that has no pods': roles('cache', 81),
  'requests for a missing page among others': missingPage('"GET / HTTP/1.1" 200 9'),
  'requests for a missing page, and probes': missingPage('"GET /up HTTP/1.1" 200 9 "kube-probe/1.36"'),
  'requests for a missing page, and other errors': missingPage(
    '"GET / HTTP/1.1" 200 9',
    '"GET /x HTTP/1.1" 500 9',
  ),
  'a subPath that names no file': mounting('a.cfg'),
  'a subPath that names no file, and a crash': mounting(
    'a.cfg',
    {},
    { status: CRASHED, pod: logs('/etc/a.conf is a directory', 6) },
  ),
  'a subPath that names a file': mounting('./a.conf'),
  'a subPath that names a directory of items': mounting('etc', {
    items: [{ key: 'a.conf', path: 'etc/a.conf' }],
  }),
  'a claim for a missing class, and a volume of another class': scene(
    'PersistentVolumeClaim/data',
    make(kinds.CLAIMS, 'data', {
      spec: { storageClassName: 'fast', accessModes: [] },
      status: { phase: 'Pending' },
    }),
    make(kinds.VOLUMES, 'v', {
      spec: { storageClassName: 'manual', accessModes: [] },
      status: { phase: 'Available' },
    }),
  ),
  'errors after a single restart': scene(
    'Pod/a-0',
    one('a', {
      status: { restartCount: 1, lastState: exit(310, { startedAt: ago(800) }) },
      pod: logs('ERROR cannot save', ...EVERY_20_S),
    }),
  ),
  'an EndpointSlice that lists an isolated pod by hand': scene(
    'front-0 --to http://a',
    front(),
    one('a', { service: { selector: undefined } }),
    policy('a', {}),
  ),
  'a cordoned node': scene('Node/up', one('a'), node('up', { unschedulable: true })),
  'a certificate for another name': scene(
    '--to https://a.test',
    [...one('a'), tlsSecret('t', 'foreign')],
    ingress({ tls: [{ secretName: 't', hosts: ['a.test'] }] }),
  ),
  'a valid certificate': scene(
    '--to https://a.test',
    [...one('a'), tlsSecret('t')],
    ingress({ tls: [{ secretName: 't', hosts: ['a.test'] }] }),
  ),
  'a program that opens only its metrics port': scene(
    'front-0 --to http://a',
    one('front'),
    one('a', { container: declares(80, 9100), pod: { listens: [9100] } }),
  ),
  'a wrong targetPort, and only a metrics port is open': scene(
    'Service/a',
    one('a', { container: ports({ name: 'metrics', containerPort: 9100 }), pod: { listens: [9100] } }),
  ),
  'a Service for metrics that are turned off': scene(
    'Service/metrics',
    one('metrics', { container: declares(80), pod: { listens: [] } }),
  ),
  'a program that opens no port': scene(
    'Service/a',
    one('a', { container: declares(80), pod: { listens: [] } }),
  ),
  'a second workload behind a Service that listens elsewhere': scene(
    'Service/a',
    [...one('a'), ...one('canary', { pod: { listens: [8080] } }).slice(0, 3)],
    make(PODS, 'canary-0', {}, { labels: { app: 'a' }, creationTimestamp: ago(400) }),
    make(kinds.DEPLOYMENTS, 'canary', { spec: { selector: { matchLabels: { app: 'a' } } } }),
    make(kinds.REPLICA_SETS, 'canary', {}, { labels: { app: 'a' } }),
  ),
  'a Service whose ready pod is on no known node': scene(
    'Service/a',
    one('a', { nodeName: 'control-plane' }).slice(2),
    make(PODS, 'a-0', { spec: { schedulerName: MEMBERS_SCHEDULER } }, { ownerReferences: [] }),
    make(SLICES, 'a', { endpoints: [] }),
  ),
  'a container that outlives the other one': job(
    { name: 'work', ...running, ready: false, state: exit(500, { reason: 'Completed', exitCode: 0 }) },
    { name: 'proxy', ...running },
  ),
  'a Job that has run for a long time': job({ name: 'work', ...running }),
  "an ipBlock with a Service's address": scene(
    'front-0 --to http://a',
    [
      ...front(),
      ...one('a'),
      make(SERVICES, 'a', { spec: { clusterIP: '10.96.7.7', clusterIPs: ['10.96.7.7'] } }),
    ],
    policy('front', {
      policyTypes: ['Egress'],
      egress: [DNS_RULE, { to: [{ ipBlock: { cidr: '10.96.7.7/32' } }], ports: [{ port: 80 }] }],
    }),
  ),
  'an ipBlock that leaves out the pods': scene(
    'front-0 --to http://a',
    [...front(), ...one('a')],
    policy('front', {
      policyTypes: ['Egress'],
      egress: [DNS_RULE, { to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/16'] } }] }],
    }),
  ),
  'a policy that needs a label that the namespace lacks': fromNamespace({ team: 'shop' }),
  "a policy that takes a label for the namespace's name": fromNamespace({ name: 'n' }),
  "a policy with a mistake in the client's label": scene(
    'front-0 --to http://a',
    [...front(), ...one('a')],
    policy('a', { ingress: [{ from: [{ podSelector: { matchLabels: { app: 'frontend' } } }] }] }),
  ),
  'a StatefulSet that names another Service': scene(
    'front-0 --to http://a-0.a',
    front('http://a-0.a'),
    one('a', { service: { clusterIP: 'None' }, spec: { hostname: 'a-0', subdomain: 'a-headless' } }).slice(2),
    make(PODS, 'a-0', {}, owned('StatefulSet', 'a')),
    make(STATEFUL_SETS, 'a', {
      spec: { replicas: 1, serviceName: 'a-headless' },
      status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 },
    }),
  ),
};
