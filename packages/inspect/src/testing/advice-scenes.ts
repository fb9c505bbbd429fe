/**
 * For each change that `why` can suggest: a scene that calls for it, and a similar one in which it would be
 * wrong.
 */
import { MEMBERS_SCHEDULER } from '@kubelab/api/pods';
import { CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES } from '../core/forbidden/policy.ts';
import type { Action } from '../core/why/changes.ts';
import { GATEWAY_CLASSES, GATEWAYS, HTTP_ROUTES } from '../core/why/gateway-api.ts';
import * as kinds from '../core/why/kinds.ts';
import { tlsSecret } from './certificates.ts';
import {
  ago,
  app,
  conditions,
  CRASHED,
  declares,
  make,
  node,
  owned,
  ready,
  type Stored,
} from './fake-cluster.ts';
import { granted, ingress, ingressClass, one, pending, policy, type Scene, scene, waiting } from './scene.ts';

const { CLAIMS, CONFIG_MAPS, DEPLOYMENTS, JOBS, PODS, REPLICA_SETS, SECRETS, SLICES, VOLUMES } = kinds;
const { ACCOUNTS } = kinds;
const labels = { app: 'a' };
const selector = { matchLabels: labels };
const crashing = one('a', { status: CRASHED });
const leaving = (...finalizers: string[]) => ({ deletionTimestamp: ago(200), finalizers });

/** Returns the scene, and the same scene with further objects or fields. */
function unless(right: Scene, ...more: (Stored | Stored[])[]): [Scene, Scene] {
  return [right, { ...right, objects: [...right.objects, ...more.flat()] }];
}

const rejected = (message: string, ...more: Stored[]) =>
  scene(
    'Deployment/a',
    make(DEPLOYMENTS, 'a', {
      spec: { replicas: 1, selector },
      status: conditions('ReplicaFailure', 'True', { message }),
    }),
    more,
  );
const service = { namespace: 'n', name: 'hook' };
const hookServer = one('hook', { status: CRASHED, service: { ports: [{ port: 443 }] } });
const webhook = make(kinds.WEBHOOK_CONFIGURATIONS[1] as kinds.Kind, 'w', {
  webhooks: [{ name: 'w.test', clientConfig: { service } }],
});
const conversion = make(kinds.DEFINITIONS, 'things.a.test', {
  spec: { versions: [], conversion: { strategy: 'Webhook', webhook: { clientConfig: { service } } } },
});
export const autoscaler = (...all: object[]) =>
  make(kinds.AUTOSCALERS, 'a', {
    spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' } },
    status: { conditions: all },
  });
const lacksRequest = (container: string) =>
  scene(
    'HorizontalPodAutoscaler/a',
    one('a'),
    autoscaler({
      type: 'ScalingActive',
      status: 'False',
      message: `missing request for cpu in container ${container} of Pod a-0`,
    }),
  );
const budget = (name: string, pods: number, spec = {}) =>
  make(kinds.BUDGETS, name, {
    spec: { selector, minAvailable: pods, ...spec },
    status: { expectedPods: pods, currentHealthy: pods, desiredHealthy: pods },
  });
const proxy = make(
  PODS,
  'kube-proxy',
  { spec: { nodeName: 'up', containers: [], schedulerName: MEMBERS_SCHEDULER }, status: ready() },
  {
    namespace: 'kube-system',
    labels: { 'k8s-app': 'kube-proxy' },
    annotations: { 'kubelab.dev/member': 'up' },
  },
);
const volume = (phase: string, persistentVolumeReclaimPolicy: string, metadata = {}) =>
  make(
    VOLUMES,
    'v',
    {
      spec: { persistentVolumeReclaimPolicy, claimRef: { namespace: 'n', name: 'data' } },
      status: { phase },
    },
    metadata,
  );
const claim = (phase: string, metadata = {}) =>
  make(CLAIMS, 'data', { spec: { volumeName: 'v' }, status: { phase } }, metadata);
const mounts = { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }] };
const usedClaim = scene(
  'PersistentVolumeClaim/data',
  claim('Bound', leaving('kubernetes.io/pvc-protection')),
  volume('Bound', 'Delete'),
  make(PODS, 'p', { spec: { nodeName: 'up', containers: [], ...mounts }, status: ready() }),
);
const job = (spec: object, status = {}) =>
  scene('Job/j', make(JOBS, 'j', { spec: { selector, ...spec }, status }));
const jobOf = (owner: string) => make(JOBS, 'j', {}, owned(owner, 'x'));
const statefulSet = (updateStrategy: object, status = {}) =>
  scene(
    'StatefulSet/a',
    one('a', { status }).filter((each) => each.kind === PODS),
    make(PODS, 'a-0', {}, { ...owned('StatefulSet', 'a'), labels: { 'controller-revision-hash': 'old' } }),
    make(kinds.STATEFUL_SETS, 'a', {
      spec: { replicas: 1, selector, template: { spec: { containers: [] } }, updateStrategy },
      status: { replicas: 1, availableReplicas: 1, updateRevision: 'new' },
    }),
  );
const PARTITION = { rollingUpdate: { partition: 1 } };
const failingUpdate = one('a', { status: CRASHED })
  .filter((each) => each.kind === PODS)
  .concat(
    make(PODS, 'a-0', {}, { ...owned('StatefulSet', 'a'), labels: { 'controller-revision-hash': 'new' } }),
  );

const ACCEPTED = conditions('Accepted');
const HTTP = { name: 'http', protocol: 'HTTP', port: 80 };
const gateway = (listeners: object[], namespace = 'n') =>
  make(
    GATEWAYS,
    'g',
    {
      spec: { gatewayClassName: 'own', listeners },
      status: { ...ACCEPTED, addresses: [{ value: '192.0.2.9' }] },
    },
    { namespace },
  );
function route(reason: string | undefined, parent: Stored, reference = {}, spec = {}) {
  const parentRef = { name: 'g', ...reference };
  const status = reason === undefined ? ACCEPTED : conditions('Accepted', 'False', { reason });
  const rules = [{ backendRefs: [{ name: 'a', port: 80 }] }];
  return scene(
    'HTTPRoute/r',
    make(HTTP_ROUTES, 'r', {
      spec: { parentRefs: [parentRef], rules, ...spec },
      status: { parents: [{ parentRef, ...status }] },
    }),
    [parent, make(GATEWAY_CLASSES, 'own', { status: ACCEPTED }), ...one('a')],
  );
}
const foreignBackend = (name: string) =>
  scene(
    'HTTPRoute/r',
    route(undefined, gateway([HTTP]), {}, { rules: [{ backendRefs: [{ name, namespace: 'm', port: 80 }] }] })
      .objects,
    make(kinds.SERVICES, 'b', { spec: { ports: [{ port: 80 }] } }, { namespace: 'm' }),
  );
const selective = (matchLabels: object) =>
  route(
    'NotAllowedByListeners',
    gateway(
      [{ ...HTTP, allowedRoutes: { namespaces: { from: 'Selector', selector: { matchLabels } } } }],
      'm',
    ),
    { namespace: 'm' },
  );
const hostnames = (...names: string[]) =>
  route('NoMatchingListenerHostname', gateway([{ ...HTTP, hostname: 'a.test' }]), {}, { hostnames: names });

/** A rollout of `a` whose new pod avoids the pods with these labels. */
export function avoiding(...apps: string[]): Scene {
  const terms = apps.map((name) => ({ labelSelector: { matchLabels: { app: name } }, topologyKey: 'host' }));
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
  return scene(
    'Pod/a-new',
    [...one('a'), ...one('b'), node('up', {}, 'True', { host: 'up' })],
    make(REPLICA_SETS, 'new', {}, { labels, ...owned('Deployment', 'a') }),
    pending(
      'a-new',
      "1 node(s) didn't match pod anti-affinity rules.",
      { affinity },
      { labels, ...owned('ReplicaSet', 'new') },
    ),
  );
}
const tainted = (key: string) => node('up', { taints: [{ key, effect: 'NoSchedule' }] });
const forwards = (port: object, listens: number[], container = {}) =>
  scene('Service/a', one('a', { service: { ports: [{ port: 80, ...port }] }, container, pod: { listens } }));
const tls = (secretName: string, hosts = ['a.test']) =>
  scene('Ingress/a', one('a'), ingress({ tls: [{ secretName, hosts }] }));
const onOtherNode = one('a', { nodeName: 'far', service: { internalTrafficPolicy: 'Local' } });
const request = (...objects: (Stored | Stored[])[]) =>
  scene('front-0 --to http://a', one('front'), ...objects);
const FRONT = { podSelector: { matchLabels: { app: 'front' } } };
const translated = one('a', {
  service: { ports: [{ port: 80, targetPort: 8080 }] },
  pod: { listens: [8080] },
});
const allowsPort = (port: number) =>
  request(translated, policy('a', { ingress: [{ from: [FRONT], ports: [{ port }] }] }));

/** The Deployment `a` crashes since its image was changed. */
export const updated = scene(
  'Deployment/a',
  one('a', { status: CRASHED, container: { image: 'a:2' } }),
  make(REPLICA_SETS, 'a', {}, { creationTimestamp: ago(120) }),
  make(PODS, 'a-0', {}, { creationTimestamp: ago(120) }),
  make(
    REPLICA_SETS,
    'old',
    {
      spec: {
        template: {
          metadata: { labels },
          spec: { restartPolicy: 'Always', containers: [{ name: 'c', image: 'a:1' }] },
        },
      },
      status: { replicas: 1, readyReplicas: 1 },
    },
    { labels, annotations: { 'deployment.kubernetes.io/revision': '1' }, ...owned('Deployment', 'a') },
  ),
);

export const ADVICE_SCENES = {
  'allow-connection': [request(one('a'), policy('a', {})), allowsPort(80)],
  'allow-route-namespace': [
    route('NotAllowedByListeners', gateway([HTTP], 'm'), { namespace: 'm' }),
    selective({ team: 'a' }),
  ],
  'allow-unavailable': [avoiding('a'), avoiding('a', 'b')],
  'attach-to-listener': unless(
    route('NoMatchingParent', gateway([HTTP]), { sectionName: 'htps' }),
    gateway([HTTP, { name: 'https', protocol: 'HTTPS', port: 443 }]),
  ),
  'correct-policy': [allowsPort(80), allowsPort(9100)],
  'correct-role': unless(
    scene('Role/reader', granted({ resources: ['deployments'] })),
    make(CLUSTER_ROLES, 'all', { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['get'] }] }),
    make(CLUSTER_ROLE_BINDINGS, 'all', {
      roleRef: { kind: 'ClusterRole', name: 'all' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'n', name: 'app' }],
    }),
  ),
  'correct-route': [
    scene('--to http://a.test/shop/cart', one('a'), ingress({}, { path: '/shop', pathType: 'Exact' })),
    scene('--to http://a.test/shopping', one('a'), ingress({}, { path: '/shop', pathType: 'Exact' })),
  ],
  'correct-subject': unless(
    scene(
      'RoleBinding/reader',
      granted({}, { subjects: [{ kind: 'ServiceAccount', namespace: 'x', name: 'robot' }] }),
      make(ACCOUNTS, 'robot', {}, { namespace: 'y' }),
    ),
    make(ACCOUNTS, 'robot', {}, { namespace: 'z' }),
  ),
  'create-account': unless(rejected('serviceaccount "robot" not found'), make(ACCOUNTS, 'robots')),
  'create-config': unless(
    scene('Pod/a-0', one('a', { status: waiting('CreateContainerConfigError', 'secret "login" not found') })),
    make(SECRETS, 'logins'),
  ),
  'create-priority-class': unless(
    rejected('no PriorityClass with name hihg was found'),
    make(kinds.PRIORITY_CLASSES, 'high'),
  ),
  'create-reference-grant': [foreignBackend('b'), foreignBackend('a')],
  'create-tls-secret': unless(tls('shop-tls'), tlsSecret('shop-tsl')),
  'delete-binding': [
    scene('RoleBinding/reader', granted({}, { roleRef: { kind: 'Role', name: 'removed' } })),
    scene('RoleBinding/reader', granted({}, { roleRef: { kind: 'Role', name: 'raeder' } })),
  ],
  'delete-budget': unless(
    scene('PodDisruptionBudget/a', app('a'), budget('a', 2), budget('copy', 2)),
    budget('copy', 3),
  ),
  'delete-claim': unless(
    scene(
      'PersistentVolume/v',
      volume('Bound', 'Retain', leaving('kubernetes.io/pv-protection')),
      claim('Bound'),
    ),
    one('a', { spec: mounts }),
  ),
  'delete-extension': unless(rejected('failed calling webhook "w.test"', webhook), hookServer),
  'delete-job': unless(job({}, conditions('Failed')), jobOf('CronJob')),
  'delete-pod': unless(usedClaim, make(PODS, 'p', {}, owned('ReplicaSet', 'a'))),
  'delete-volume': [
    scene('PersistentVolume/v', volume('Failed', 'Delete')),
    scene('PersistentVolume/v', volume('Released', 'Retain')),
  ],
  grant: [
    scene(
      'can-i list secrets',
      granted({ resources: ['secrets'], resourceNames: ['a'] }),
      make(SECRETS, 'a'),
    ),
    scene('can-i list secrts', granted({ resources: ['secrets'] }), make(SECRETS, 'a')),
  ],
  'label-namespace': [selective({ team: 'a' }), selective({ 'kubernetes.io/metadata.name': 'm' })],
  'lower-partition': unless(statefulSet(PARTITION), failingUpdate),
  'out-of-service': unless(
    scene(
      'Pod/p',
      make(
        PODS,
        'p',
        { spec: { nodeName: 'up', containers: [] } },
        { ...leaving(), deletionGracePeriodSeconds: 30 },
      ),
      node('up', {}, 'Unknown'),
    ),
    node('up', {}, 'False'),
  ),
  'raise-maximum': unless(
    scene(
      'HorizontalPodAutoscaler/a',
      one('a'),
      autoscaler(
        { type: 'ScalingActive', status: 'True' },
        { type: 'ScalingLimited', status: 'True', reason: 'TooManyReplicas' },
      ),
    ),
    crashing,
  ),
  'recreate-binding': [
    scene('RoleBinding/reader', granted({}, { roleRef: { kind: 'Role', name: 'raeder' } })),
    scene('RoleBinding/reader', granted({}, { roleRef: { kind: 'Role', name: 'writer' } })),
  ],
  'relax-budget': [
    scene('PodDisruptionBudget/a', app('a'), budget('a', 3)),
    scene('PodDisruptionBudget/a', one('a'), budget('a', 1)),
  ],
  'release-volume': unless(
    scene('PersistentVolumeClaim/data', claim('Pending'), volume('Released', 'Retain')),
    volume('Released', 'Delete'),
  ),
  'remove-deadline': unless(
    scene(
      'CronJob/c',
      make(kinds.CRON_JOBS, 'c', { spec: { schedule: '* * * * *', startingDeadlineSeconds: 1 } }),
    ),
    make(kinds.CRON_JOBS, 'c', {
      spec: { concurrencyPolicy: 'Forbid' },
      status: { active: [{ name: 'j' }] },
    }),
  ),
  'remove-finalizer': [
    scene('ConfigMap/c', make(CONFIG_MAPS, 'c', {}, leaving('a.test/cleanup'))),
    scene('ConfigMap/c', make(CONFIG_MAPS, 'c', {}, leaving('a.test/protection'))),
  ],
  'remove-gates': unless(
    scene('Pod/p', pending('p', '', { schedulingGates: [{ name: 'a.test/quota' }] })),
    make(PODS, 'p', {}, owned('Job', 'j')),
  ),
  'remove-taint': [
    scene('Pod/p', pending('p', 'untolerated taint'), tainted('team')),
    scene('Pod/p', pending('p', 'untolerated taint'), tainted('node-role.kubernetes.io/control-plane')),
  ],
  'replace-certificate': unless(
    scene('Ingress/a', tls('t').objects, tlsSecret('t', 'expired')),
    make(SECRETS, 't', {}, owned('Certificate', 't')),
  ),
  'replace-pod': [statefulSet({}, CRASHED), statefulSet(PARTITION, CRASHED)],
  'restart-node': [
    { ...scene('Node/up', proxy), forbidden: /10256/ },
    { ...scene('Node/up', proxy), forbidden: /healthz/ },
  ],
  resume: unless(job({ suspend: true }), jobOf('Queue')),
  'resume-rollout': unless(
    scene(
      'Deployment/a',
      one('a'),
      make(DEPLOYMENTS, 'a', { spec: { paused: true }, status: { updatedReplicas: 0 } }),
    ),
    crashing.filter((each) => each.kind === PODS),
  ),
  'retain-volume': unless(usedClaim, volume('Bound', 'Retain')),
  'scale-up': unless(
    scene('Ingress/a', one('a', { replicas: 0 }), ingress()),
    make(DEPLOYMENTS, 'a', {}, owned('Database', 'a')),
  ),
  'set-class': unless(
    scene('Ingress/a', one('a'), ingress({ ingressClassName: 'other' })),
    ingressClass('public'),
  ),
  'set-hostname': [hostnames('a.tset'), hostnames('b.test', 'c.test')],
  'set-parent-namespace': unless(route(undefined, gateway([HTTP], 'm')), gateway([HTTP], 'o')),
  'set-protocol': [
    forwards({ protocol: 'UDP' }, [80]),
    forwards({ protocol: 'UDP' }, [80], { ports: [{ containerPort: 80, protocol: 'UDP' }] }),
  ],
  'set-requests': [lacksRequest('c'), lacksRequest('injected')],
  'set-target-port': [
    forwards({ targetPort: 3000 }, [8080], declares(8080)),
    forwards({ targetPort: 8080 }, [9100], declares(8080, 9100)),
  ],
  'spread-traffic': unless(
    request(onOtherNode, node('far')),
    make(
      SLICES,
      'local',
      {
        addressType: 'IPv4',
        endpoints: [{ addresses: ['10.1.1.1'], nodeName: 'up', conditions: { ready: false } }],
      },
      { labels: { 'kubernetes.io/service-name': 'a' } },
    ),
  ),
  'start-member': [
    scene('Pod/p', pending('p', 'untolerated taint'), node('up', {}, 'Unknown')),
    scene('Pod/p', pending('p', 'untolerated taint'), node('up', {}, 'False')),
  ],
  'stop-conversion': unless(scene('CustomResourceDefinition/things.a.test', conversion), hookServer),
  uncordon: [
    scene('Pod/p', pending('p', 'were unschedulable'), node('up', { unschedulable: true })),
    scene('Pod/p', pending('p', 'were unschedulable'), node('up', { unschedulable: true }), tainted('team')),
  ],
  'undo-rollout': unless(updated, make(REPLICA_SETS, 'old', { status: { readyReplicas: 0 } })),
} satisfies Record<Action, [right: Scene, wrong: Scene]>;
