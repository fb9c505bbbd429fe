import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import { diagnose, renderDiagnosis } from './explain.ts';
import { GATEWAY_CLASSES, GATEWAYS, GRANTS, HTTP_ROUTES, LISTENER_SETS } from './gateway-api.ts';
import { gather } from './gather.ts';
import {
  BUDGETS,
  CLAIMS,
  CRON_JOBS,
  DEFINITIONS,
  DEPLOYMENTS,
  EVENTS,
  INGRESS_CLASSES,
  INGRESSES,
  JOBS,
  type Kind,
  NAMESPACES,
  NETWORK_POLICIES,
  NODES,
  PODS,
  type Read,
  type ReadText,
  SECRETS,
  SERVICES,
  SLICES,
  STORAGE_CLASSES,
  VOLUMES,
} from './kinds.ts';

const NOW = Date.parse('2026-01-01T01:00:00Z');
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();

function make(kind: Kind, name: string, fields: object = {}, metadata: object = {}) {
  const namespace = [VOLUMES, NODES, NAMESPACES, DEFINITIONS].includes(kind) ? undefined : 'n';
  const defaults = { name, namespace, uid: `${kind.kind}-${name}`, creationTimestamp: ago(1), labels: {} };
  return { kind, metadata: { ...defaults, ...metadata }, ...fields };
}
type Stored = ReturnType<typeof make>;

/**
 * Runs `why` on the first object, in a cluster that contains only these objects. The result starts with the
 * outcome and cause.
 */
async function ask(
  objects: readonly [Stored, ...Stored[]],
  forbidden?: Kind,
  readText?: ReadText,
): Promise<string> {
  const read: Read = async <T>(path: string) => {
    const { pathname, searchParams } = new URL(path, 'https://api');
    const [, namespace, resource, name] =
      /^\/(?:api|apis\/[^/]+)\/v1(?:beta1)?(?:\/namespaces\/([^/]+)(?=\/))?\/(\w+)(?:\/(.+))?$/.exec(
        pathname,
      ) ?? [];
    if (resource === undefined) return { groups: [], resources: [] } as T;
    if (resource === forbidden?.resource) throw new Error('forbidden');
    const terms = searchParams.get('labelSelector')?.split(',') ?? [];
    const selector = labelSelectorMatcher({
      matchLabels: Object.fromEntries(terms.map((term) => term.split('='))),
    });
    const items = objects.filter(
      ({ kind, metadata }) =>
        kind.resource === resource &&
        [undefined, metadata.namespace].includes(namespace) &&
        selector.matches(metadata.labels),
    );
    return (name === undefined ? { items } : items.find(({ metadata }) => metadata.name === name)) as T;
  };
  const [{ kind, metadata }] = objects;
  const diagnosis = diagnose(
    await gather(read, { ...kind, namespace: metadata.namespace, name: metadata.name }, NOW, readText),
  );
  return `${diagnosis.explanation?.cause ?? diagnosis.outcome}: ${renderDiagnosis(diagnosis)}`;
}

suite('WHY-2 advice that can destroy data', () => {
  const leaving = (finalizer: string) => ({ deletionTimestamp: ago(5), finalizers: [finalizer] });
  const bound = { phase: 'Bound' };
  const claim = (metadata = {}) =>
    make(CLAIMS, 'data', { spec: { volumeName: 'v' }, status: bound }, metadata);
  const volume = (persistentVolumeReclaimPolicy: string, metadata = {}) => {
    const spec = { persistentVolumeReclaimPolicy, claimRef: { namespace: 'n', name: 'data' } };
    return make(VOLUMES, 'v', { spec, status: bound }, metadata);
  };
  const RETAIN_FIRST = /Next: [^`]*destroyed[^`]*`kubectl patch pv\/v [^`]*"Retain"/;

  test('a bound volume that is Terminating is reported as usable, and the first suggested command preserves its data', async () => {
    const deleted = volume('Delete', leaving('kubernetes.io/pv-protection'));
    for (const answer of [await ask([claim(), deleted]), await ask([deleted, claim()])]) {
      assert.match(answer, /^finalizer: .*pods can use it as before/);
      assert.doesNotMatch(answer, /cannot be used/);
      assert.match(answer, RETAIN_FIRST);
    }
    assert.match(
      await ask([volume('Retain', leaving('kubernetes.io/pv-protection'))]),
      /data of volume v is kept/,
    );
  });

  test('kubelab why warns about data loss before it suggests a fix for a claim that is stuck in Terminating', async () => {
    const spec = { nodeName: 'node-1', volumes: [{ persistentVolumeClaim: { claimName: 'data' } }] };
    for (const finalizer of ['kubernetes.io/pvc-protection', 'example.com/keep']) {
      const objects = [claim(leaving(finalizer)), volume('Delete'), make(PODS, 'p', { spec })] as const;
      assert.match(await ask(objects), RETAIN_FIRST);
      assert.match(await ask(objects, VOLUMES), RETAIN_FIRST);
    }
  });

  test('no command is offered that removes a protection finalizer', async () => {
    for (const finalizer of [
      'snapshot.storage.kubernetes.io/pvc-as-source-protection',
      'external-provisioner.volume.kubernetes.io/finalizer',
      'external-attacher/example-com',
      'example.com/deletion-protection',
    ])
      assert.match(
        await ask([volume('Delete', leaving(finalizer))]),
        /Next: [^`]*Do not remove the finalizer[^`]*$/,
      );
  });

  test("a volume's data is reported as lost only if a single node stores it", async () => {
    const KEY = 'kubernetes.io/hostname';
    const nodeIn = (name: string, status: string) =>
      make(NODES, name, { status: { conditions: [{ type: 'Ready', status }] } }, { labels: { [KEY]: name } });
    const [dead, alive] = [nodeIn('dead', 'Unknown'), nodeIn('alive', 'True')];
    const limitedTo = (values: string[], source: object) => {
      const nodeSelectorTerms = [{ matchExpressions: [{ key: KEY, operator: 'In', values }] }];
      const claimRef = { namespace: 'n', name: 'data' };
      const spec = { ...source, claimRef, nodeAffinity: { required: { nodeSelectorTerms } } };
      return make(VOLUMES, 'v', { spec, status: bound });
    };
    const losses = async (one: Stored) => {
      const answers = [ask([dead, alive, one]), ask([one, dead, alive]), ask([one, alive])];
      return (await Promise.all(answers)).filter((answer) => /is lost|delete the claim/.test(answer)).length;
    };

    assert.equal(await losses(limitedTo(['dead'], { local: { path: '/data' } })), 3);
    assert.equal(await losses(limitedTo(['dead'], { csi: { driver: 'shared.storage.kubelab.dev' } })), 0);
    assert.equal(await losses(limitedTo(['dead'], { nfs: { server: 'files', path: '/' } })), 0);
    assert.equal(await losses(limitedTo(['dead', 'alive'], { csi: { driver: 'replicated.test' } })), 0);
  });

  test('the advice to recreate a pod lists the volumes whose data would be lost', async () => {
    const spec = { nodeName: 'node-1', containers: [], volumes: [{ name: 'cache', emptyDir: {} }] };
    assert.match(
      await ask([make(PODS, 'p', { spec, status: { phase: 'Failed' } })]),
      /destroys the data .*: cache\./,
    );
  });
});

const labels = { app: 'web' };
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };
const node = make(NODES, 'node-1', { status: READY });
const podSpec = {
  nodeName: 'node-1',
  containers: [{ name: 'c', ports: [{ name: 'http', containerPort: 8080 }] }],
};
const pod = make(PODS, 'web', { spec: podSpec, status: READY }, { labels });
const service = (spec = {}) =>
  make(SERVICES, 'web', { spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }], ...spec } });
const slice = make(
  SLICES,
  'web',
  { endpoints: [{}], ports: [{}] },
  { labels: { 'kubernetes.io/service-name': 'web' } },
);
const policy = (spec = {}, name = 'deny') =>
  make(NETWORK_POLICIES, name, { spec: { podSelector: {}, ...spec } });
const ingress = [
  make(INGRESSES, 'web', {
    spec: { ingressClassName: 'own', defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    status: { loadBalancer: { ingress: [{}] } },
  }),
  make(INGRESS_CLASSES, 'own', { spec: { controller: 'kubelab.io/ingress' } }),
  make(NAMESPACES, 'kube-system', {}, { labels: { system: 'yes' } }),
] as const;
const outcomeOf = async (...words: Parameters<typeof ask>) => (await ask(...words)).split(':')[0];

suite('NetworkPolicies', () => {
  const BLOCKED = 'network-policy';
  const from = (peer: object) => ({ ingress: [{ from: [peer] }] });
  const to = (port: object) => ({ ingress: [{ ports: [port] }] });

  test('kubelab why checks a Service and its Ingress against the NetworkPolicy rules for the targetPort', async () => {
    for (const [spec, ...wanted] of [
      [{}, BLOCKED, BLOCKED],
      [{ ingress: [{}] }, 'healthy', 'healthy'],
      [{ policyTypes: ['Egress'] }, 'healthy', 'healthy'],
      [{ podSelector: { matchLabels: { app: 'db' } } }, 'healthy', 'healthy'],
      [to({ port: 80 }), BLOCKED, BLOCKED],
      [to({ port: 8080, protocol: 'UDP' }), BLOCKED, BLOCKED],
      [to({ port: 'http' }), 'healthy', 'healthy'],
      [to({ port: 8000, endPort: 9000 }), 'healthy', 'healthy'],
      [from({ podSelector: {} }), 'unknown', BLOCKED],
      [from({ namespaceSelector: { matchLabels: { system: 'yes' } } }), 'unknown', 'healthy'],
      [from({ ipBlock: { cidr: '192.0.2.0/24' } }), 'unknown', 'unknown'],
    ] as const) {
      const objects = [service(), slice, pod, node, policy(spec)] as const;
      assert.deepEqual(
        [await outcomeOf(objects), await outcomeOf([...ingress, ...objects])],
        wanted,
        JSON.stringify(spec),
      );
    }
  });

  test('names the NetworkPolicy that blocks a Service, and reports healthy once another policy allows the port', async () => {
    const objects = [service(), slice, pod, policy()] as const;
    assert.match(
      await ask(objects),
      /NetworkPolicy deny isolates every endpoint of Service web.* TCP port 8080/,
    );
    assert.equal(await outcomeOf([...objects, policy(to({ port: 8080 }), 'allow')]), 'healthy');
    assert.equal(await outcomeOf(objects, NETWORK_POLICIES), 'unknown');
  });

  const withPlugins = (types: string) =>
    make(NODES, 'node-1', { status: READY }, { annotations: { 'kubelab.dev/cni-plugins': types } });
  const MAY_APPLY = /Calico enforces NetworkPolicies on node node-1, and its own policies may apply/;

  test("kubelab why says that a plugin's own policies may apply to a pod, a Service and an Ingress", async () => {
    const objects = [service(), slice, pod, withPlugins('calico,portmap')] as const;
    assert.match(await ask([pod, withPlugins('calico')]), MAY_APPLY);
    for (const asked of [objects, [...ingress, ...objects]] as const) {
      assert.equal(await outcomeOf(asked), 'unknown');
      assert.match(await ask(asked), MAY_APPLY);
      assert.match(await ask([...asked, policy()]), MAY_APPLY);
    }
    assert.equal(await outcomeOf([service(), slice, pod, withPlugins('flannel,portmap')]), 'healthy');
    assert.equal(await outcomeOf([...objects, policy()], NODES), BLOCKED);
  });

  test("if a plugin enforces policies, only an ipBlock can admit kubelab's ingress controller", async () => {
    const objects = [...ingress, service(), slice, pod, withPlugins('calico')] as const;
    assert.match(
      await ask([...objects, policy(from({ namespaceSelector: {} }))]),
      /^network-policy: .*no rule admits the ingress controller \(an ipBlock/s,
    );
    assert.equal(
      await outcomeOf([...objects, policy(from({ ipBlock: { cidr: '192.0.2.0/24' } }))]),
      'unknown',
    );
  });

  test('kubelab why points to the CNI plugin if a probe gets no response, but not if it is refused', async () => {
    const containerStatuses = [{ name: 'c', started: true, state: { running: { startedAt: ago(60) } } }];
    const unready = make(PODS, 'web', { spec: podSpec, status: { containerStatuses } });
    const involvedObject = { kind: 'Pod', name: 'web', uid: 'Pod-web', fieldPath: 'spec.containers{c}' };
    const after = (failure: string, on: Stored) => {
      const event = { involvedObject, reason: 'Unhealthy', message: `Readiness probe failed: ${failure}` };
      return ask([unready, on, make(EVENTS, 'e', event)]);
    };
    for (const plugin of ['calico', 'unknown']) {
      const answer = await after('dial tcp 10.244.0.2:8080: i/o timeout', withPlugins(plugin));
      assert.match(answer, /^probe: .*may have dropped its packets: the plugin's policies may apply/s);
      assert.doesNotMatch(answer, /Check the probe's port/);
    }
    assert.match(await after('connect: connection refused', withPlugins('calico')), /Check the probe's port/);
    assert.match(await after('i/o timeout', node), /Check the probe's port/);
  });

  test('kubelab why lists the NetworkPolicies that restrict a pod', async () => {
    const egress = policy({ policyTypes: ['Egress'] });
    assert.match(
      await ask([pod, node, egress]),
      /^healthy: .* Its egress is restricted by NetworkPolicy deny/,
    );
    assert.doesNotMatch(await ask([pod, node, policy({ ingress: [{}] })]), /restricted/);
  });
});

suite('routes of the Gateway API', () => {
  const accepted = (observedGeneration = 1) => ({
    conditions: [{ type: 'Accepted', status: 'True', observedGeneration }],
  });
  const listeners = [
    { name: 'http', protocol: 'HTTP', port: 80 },
    {
      name: 'https',
      protocol: 'HTTPS',
      port: 443,
      hostname: 'a.test',
      tls: { certificateRefs: [{ name: 'tls' }] },
    },
  ];
  const gateway = (status = {}) =>
    make(GATEWAYS, 'g', {
      spec: { gatewayClassName: 'own', listeners },
      status: { ...accepted(), addresses: [{ value: '192.0.2.1' }], ...status },
    });
  const backend = { name: 'web', port: 80 };
  const route = (spec = {}, parentRef: object = { name: 'g', sectionName: 'http' }, metadata = {}) =>
    make(
      HTTP_ROUTES,
      'r',
      {
        spec: { parentRefs: [parentRef], rules: [{ backendRefs: [backend] }], ...spec },
        status: { parents: [{ parentRef, controllerName: 'kubelab.io/gateway', ...accepted() }] },
      },
      metadata,
    );
  const rest = [make(GATEWAY_CLASSES, 'own'), gateway(), service(), slice, pod, node];
  const to = (...backendRefs: object[]) => route({ rules: [{ backendRefs }] });

  test('a route is only affected by the listeners that it is attached to', async () => {
    assert.equal(await outcomeOf([route(), ...rest]), 'healthy');
    assert.equal(await outcomeOf([route({ hostnames: ['b.test'] }, { name: 'g' }), ...rest]), 'healthy');
    assert.equal(await outcomeOf([route({ hostnames: ['*.test'] }, { name: 'g' }), ...rest]), 'secret');
  });

  test('WHY-1 a route is not healthy if its status is stale, a read fails, or a reference was not examined', async () => {
    assert.equal(await outcomeOf([route({}, undefined, { generation: 2 }), ...rest]), 'controller');
    for (const kind of [GATEWAYS, GATEWAY_CLASSES, SERVICES, NETWORK_POLICIES])
      assert.equal(await outcomeOf([route(), ...rest], kind), 'unknown');
    assert.equal(
      await outcomeOf([route({}, { group: '', kind: 'Service', name: 'web' }), ...rest]),
      'unknown',
    );
    assert.equal(await outcomeOf([to({ kind: 'Bucket', name: 'files' }), ...rest]), 'unknown');
  });

  test('a backend with the weight 0 needs no pods, but a rule needs another backend', async () => {
    assert.equal(await outcomeOf([to(backend, { name: 'old', port: 80, weight: 0 }), ...rest]), 'healthy');
    assert.equal(await outcomeOf([to({ ...backend, weight: 0 }), ...rest]), 'backend');
    assert.equal(
      await outcomeOf([route({ rules: [{ filters: [{ type: 'RequestRedirect' }] }] }), ...rest]),
      'healthy',
    );
    assert.equal(await outcomeOf([route(), ...rest, policy()]), 'network-policy');
  });

  test('a ReferenceGrant counts only if it names the kind and namespace of the route, and the backend', async () => {
    const foreign = route(
      { rules: [{ backendRefs: [{ ...backend, namespace: 'n' }] }] },
      { name: 'g', namespace: 'n', port: 80 },
      { namespace: 'm' },
    );
    const outcome = (from: object, target: object) => {
      const spec = {
        from: [{ group: GRANTS.group, kind: 'HTTPRoute', namespace: 'm', ...from }],
        to: [{ group: '', kind: 'Service', ...target }],
      };
      return outcomeOf([foreign, ...rest, make(GRANTS, 'grant', { spec })]);
    };
    assert.equal(await outcome({}, {}), 'healthy');
    assert.equal(await outcome({}, { name: 'web' }), 'healthy');
    assert.equal(await outcome({}, { name: 'db' }), 'reference-grant');
    assert.equal(await outcome({ kind: 'GRPCRoute' }, {}), 'reference-grant');
    assert.equal(await outcome({ namespace: 'o' }, {}), 'reference-grant');
  });

  test('a route of a ListenerSet depends on the address of its Gateway', async () => {
    const set = make(LISTENER_SETS, 's', {
      spec: { parentRef: { name: 'g' }, listeners },
      status: accepted(),
    });
    const attached = route({}, { kind: 'ListenerSet', name: 's', sectionName: 'http' });
    const conditions = [
      ...accepted().conditions,
      { type: 'Programmed', status: 'False', reason: 'AddressNotAssigned' },
    ];
    assert.equal(await outcomeOf([attached, set, ...rest]), 'healthy');
    assert.match(
      await ask([attached, set, gateway({ conditions }), ...rest]),
      /^address: .* Gateway g has no address/,
    );
  });

  test('a certificate that a recording has left out is not reported as invalid', async () => {
    const secret = make(SECRETS, 'tls', { data: { 'tls.crt': '(left out)', 'tls.key': '(left out)' } });
    assert.equal(await outcomeOf([route({}, { name: 'g' }), secret, ...rest]), 'healthy');
  });
});

suite('elapsed time', () => {
  const initializing = (seconds: number, container = {}) => {
    const spec = { ...podSpec, initContainers: [{ name: 'setup', ...container }] };
    const initContainerStatuses = [{ name: 'setup', state: { running: { startedAt: ago(seconds) } } }];
    return ask([
      make(PODS, 'p', { spec, status: { initContainerStatuses } }, { creationTimestamp: ago(seconds) }),
      node,
    ]);
  };

  test('kubelab why says that a running init container must exit, unless it is a sidecar', async () => {
    assert.match(await initializing(5), /^starting: .*running for 5s, and must exit/);
    assert.match(await initializing(420), /^init: .*running for 7m, and must exit.*\nNext: Read/);
    assert.doesNotMatch(await initializing(420, { restartPolicy: 'Always' }), /must exit/);
  });

  test('kubelab why stops suggesting to wait once an object has not changed for minutes', async () => {
    const waiting = (metadata: object) => ask([make(PODS, 'p', { spec: podSpec }, metadata), node]);
    assert.match(await waiting({}), /Next: Wait\./);
    assert.match(
      await waiting({ creationTimestamp: ago(600) }),
      /Next: Pod p has not changed for 10m.* describe pods\/p/,
    );
    assert.match(
      await waiting({ creationTimestamp: ago(600), managedFields: [{ time: ago(3) }] }),
      /Next: Wait\./,
    );
  });

  test('an overdue CronJob is not healthy, even without an event', async () => {
    const cronJob = (concurrencyPolicy: string) =>
      make(
        CRON_JOBS,
        'c',
        { spec: { schedule: '* * * * *', concurrencyPolicy }, status: { active: [{ name: 'j' }] } },
        { creationTimestamp: ago(600) },
      );
    const ownerReferences = [{ uid: 'CronJob-c', controller: true }];
    const job = make(
      JOBS,
      'j',
      { spec: {}, status: { conditions: [{ type: 'Complete', status: 'True' }] } },
      { ownerReferences },
    );
    assert.equal(await outcomeOf([cronJob('Forbid'), job]), 'concurrency');
    assert.match(await ask([cronJob('Allow'), job]), /^unknown: CronJob c was due 9m ago/);
  });
});

test('kubelab why blames a failing or scaled-down Deployment when a Service, PDB or PVC has no pods', async () => {
  const selector = { matchLabels: labels };
  const template = {
    metadata: { labels },
    spec: { volumes: [{ persistentVolumeClaim: { claimName: 'data' } }] },
  };
  const deployment = (replicas: number, status = {}) =>
    make(DEPLOYMENTS, 'web', { spec: { replicas, selector, template }, status });
  const conditions = [{ type: 'ReplicaFailure', status: 'True', message: 'serviceaccount "app" not found' }];
  const late = make(STORAGE_CLASSES, 'late', { volumeBindingMode: 'WaitForFirstConsumer' });
  for (const asked of [
    service(),
    make(BUDGETS, 'web', { spec: { selector } }),
    make(CLAIMS, 'data', { spec: { storageClassName: 'late' } }),
  ]) {
    assert.match(
      await ask([asked, late, deployment(1, { conditions })]),
      /^refused: .*Deployment web[^]*create serviceaccount app/,
    );
    assert.match(
      await ask([asked, late, deployment(0)]),
      /^workload: [^]*scale deployments.apps\/web --replicas=1/,
    );
    assert.match(await ask([asked, late]), /^(selector|unused): /);
  }
});

test('WHY-1 kubelab why does not report an object as healthy if it could not check one of its dependencies', async () => {
  const external = service({ type: 'ExternalName', externalName: 'example.com' });
  assert.match(await ask([...ingress, external]), /^unknown: Ingress web depends on .* DNS alias/);
  assert.equal(await outcomeOf([service({ selector: undefined }), slice]), 'unknown');
  const unready = make(PODS, 'web', { spec: podSpec }, { labels });
  assert.equal(
    await outcomeOf([service({ publishNotReadyAddresses: true }), slice, unready, node]),
    'starting',
  );
  assert.equal(
    await outcomeOf([make(CLAIMS, 'data', { spec: { volumeName: 'v' }, status: { phase: 'Bound' } })]),
    'claim',
  );
  const spec = { versions: [{ served: true }], conversion: { strategy: 'Webhook' } };
  const status = { conditions: [{ type: 'Established', status: 'True' }] };
  assert.equal(await outcomeOf([make(DEFINITIONS, 'things', { spec, status })]), 'unknown');
});

test('a conflict between two Ingresses is reported only while the older one exists', async () => {
  const first = (age: number) => ({
    ...ingress[0],
    ...make(INGRESSES, 'first', {}, { namespace: 'other', creationTimestamp: ago(age) }),
  });
  const objects = [...ingress, service(), slice, pod, node] as const;

  assert.match(await ask([...objects, first(60)]), /^warning: .*Ingress other\/first already defines/s);
  assert.equal(await outcomeOf([...objects, first(0)]), 'healthy');
  assert.equal(await outcomeOf(objects), 'healthy');
});

suite('an Ingress of the class nginx', () => {
  const [, ...rest] = [...ingress, service(), slice, pod, node];
  const nginx = (annotations: Record<string, string> = {}, number = 80) => {
    const defaultBackend = { service: { name: 'web', port: { number } } };
    const named = Object.entries(annotations).map(([name, text]) => [
      `nginx.ingress.kubernetes.io/${name}`,
      text,
    ]);
    const fields = { spec: { ingressClassName: 'nginx', defaultBackend } };
    return { ...ingress[0], ...make(INGRESSES, 'web', fields, { annotations: Object.fromEntries(named) }) };
  };

  test('is healthy without an IngressClass of that name, unless the built-in controller is missing', async () => {
    assert.equal(await outcomeOf([nginx(), ...rest]), 'healthy');
    assert.equal(await outcomeOf([nginx(), service(), slice, pod, node]), 'class');
  });

  test("may name the pods' port, and depends on the Service in auth-url", async () => {
    assert.equal(await outcomeOf([nginx({}, 8080), ...rest]), 'healthy');
    const guarded = nginx({ 'auth-url': 'http://login.n.svc.cluster.local/check' });
    assert.match(await ask([guarded, ...rest]), /^service: .*Service n\/login does not exist/s);
  });

  test('has a problem only if an unsupported annotation closes its paths', async () => {
    assert.match(
      await ask([nginx({ 'proxy-buffering': 'on' }), ...rest]),
      /^healthy: .*note: .*has no effect/s,
    );
    assert.match(await ask([nginx({ 'auth-type': 'digest' }), ...rest]), /^warning: .*answer 503/s);
  });

  test('is examined by a user who may not read the Secret in auth-secret', async () => {
    const guarded = nginx({ 'auth-type': 'basic', 'auth-secret': 'users' });
    const noLog = async () => undefined;
    assert.match(
      await ask([guarded, ingress[1]], SECRETS, noLog),
      /^service: .*Service n\/web does not exist/s,
    );
    assert.match(await ask([guarded, ...rest], SECRETS, noLog), /^unknown: .*cannot read secrets/s);
  });

  test('is not blamed for the event about an annotation that has been corrected', async () => {
    const stale = make(EVENTS, 'e', {
      involvedObject: { kind: 'Ingress', name: 'web', namespace: 'n', uid: 'Ingress-web' },
      type: 'Warning',
      reason: 'UnsupportedAnnotation',
      message: 'nginx.ingress.kubernetes.io/limit-rps has the unsupported value "many"',
    });
    assert.equal(await outcomeOf([nginx({ 'limit-rps': '5' }), ...rest, stale]), 'healthy');
  });
});

test('an Ingress is not healthy while another controller has port 80 of the nodes', async () => {
  const other = make(INGRESS_CLASSES, 'traefik', { spec: { controller: 'traefik.io/ingress-controller' } });
  const containers = [{ name: 'main', ports: [{ containerPort: 8000, hostPort: 80 }] }];
  const controller = make(
    PODS,
    'traefik',
    { spec: { nodeName: 'node-1', containers } },
    { namespace: 'edge' },
  );
  const objects = [...ingress, service(), slice, pod, node, other] as const;

  assert.match(await ask([...objects, controller]), /^class: .*pod edge\/traefik uses host port 80/s);
  assert.equal(await outcomeOf(objects), 'healthy');
});

test('an Ingress needs no address if its controller uses a host port', async () => {
  const traefik = make(INGRESS_CLASSES, 'own', { spec: { controller: 'traefik.io/ingress-controller' } });
  const containers = [{ name: 'main', ports: [{ containerPort: 8000, hostPort: 80 }] }];
  const starting = make(PODS, 'traefik', { spec: { nodeName: 'node-1', containers } });
  const controller = { ...starting, status: { conditions: [{ type: 'Ready', status: 'True' }] } };
  const nginx = make(INGRESS_CLASSES, 'nginx', { spec: { controller: 'k8s.io/ingress-nginx' } });
  const objects = [{ ...ingress[0], status: {} }, traefik, service(), slice, pod, node] as const;

  assert.match(await ask([...objects, controller]), /^unknown: .*usual if its controller is pod traefik/);
  for (const others of [[], [starting], [controller, nginx]])
    assert.equal(await outcomeOf([...objects, ...others]), 'controller');
});

test('a Service without an address names the load balancer that the built-in one has yielded to', async () => {
  const event = make(EVENTS, 'e', {
    involvedObject: { kind: 'Service', name: 'web', namespace: 'n', uid: 'Service-web' },
    type: 'Normal',
    reason: 'BuiltInAddonYielded',
    message: 'MetalLB is installed',
  });
  const answer = await ask([service({ type: 'LoadBalancer' }), slice, pod, node, event]);
  assert.match(answer, /^load-balancer: .*MetalLB is installed.*IPAddressPool/s);
});
