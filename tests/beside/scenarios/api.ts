import type { Scenarios } from '../stage.ts';
import { job, named, pod, workload } from './objects.ts';

const gadget = (name: string, spec: object) => ({
  apiVersion: 'example.com/v1',
  kind: 'Gadget',
  ...named(name),
  spec,
});
const settings = (data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', ...named('settings'), data });

const GADGET_SPEC = {
  type: 'object',
  required: ['size'],
  properties: {
    size: { type: 'integer', minimum: 1 },
    colour: { type: 'string', enum: ['red', 'blue'], default: 'red' },
    serial: { type: 'string', 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] },
  },
};

const GADGETS = {
  group: 'example.com',
  scope: 'Namespaced',
  names: { plural: 'gadgets', kind: 'Gadget' },
  versions: [
    {
      name: 'v1',
      served: true,
      storage: true,
      schema: {
        openAPIV3Schema: {
          type: 'object',
          properties: {
            spec: GADGET_SPEC,
            status: { type: 'object', properties: { size: { type: 'integer' } } },
          },
        },
      },
      subresources: {
        status: {},
        scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' },
      },
      additionalPrinterColumns: [{ name: 'Colour', type: 'string', jsonPath: '.spec.colour' }],
      selectableFields: [{ jsonPath: '.spec.colour' }],
    },
  ],
};

export const api: Scenarios = {
  async definitions(s) {
    const definition = 'customresourcedefinitions/gadgets.example.com';
    await s.create('customresourcedefinitions', { ...named('misnamed'), spec: GADGETS });
    await s.create('customresourcedefinitions', { ...named('gadgets.example.com'), spec: GADGETS });
    await s.until('gadgets', 'code', 200);
    await s.see(definition);
    await s.create('gadgets', gadget('one', { size: 1, serial: 'a', unknown: true }));
    await s.create('gadgets', gadget('wrong', { size: 0, colour: 'green' }));
    await s.create('gadgets?fieldValidation=Strict', gadget('strict', { size: 1, unknown: true }));
    await s.patch('gadgets/one', { spec: { serial: 'b' } }, 'merge');
    await s.patch('gadgets/one', { spec: { size: 2 } }, 'strategic');
    await s.patch('gadgets/one/status', { spec: { size: 9 }, status: { size: 1 } }, 'merge');
    await s.patch('gadgets/one/scale', { spec: { replicas: 3 } }, 'merge');
    await s.get('gadgets/one/scale');
    await s.get('gadgets?fieldSelector=spec.colour=red');
    await s.get('gadgets?fieldSelector=spec.size=3');
    await s.kubectl('get gadgets');
    await s.delete(definition);
    await s.until(definition, 'code', 404);
  },

  async 'apply-and-patch'(s) {
    await s.apply('configmaps/settings?fieldManager=first', settings({ a: '1', b: '2' }));
    await s.apply('configmaps/settings?fieldManager=second', settings({ a: '3' }));
    await s.apply('configmaps/settings?fieldManager=second&force=true', settings({ a: '3' }));
    await s.apply('configmaps/settings?fieldManager=first', settings({}));
    await s.apply('configmaps/settings', settings({}));
    await s.kubectl('get configmap settings -o jsonpath={.metadata.managedFields[*].fieldsV1}');
    await s.patch('configmaps/settings', [{ op: 'test', path: '/data/a', value: '0' }], 'json');
    await s.patch('configmaps/settings', { metadata: { resourceVersion: '1' }, data: { a: '4' } });
    await s.patch('configmaps/settings', { immutable: true, metadata: { finalizers: ['example.com/keep'] } });
    await s.patch('configmaps/settings', { data: { a: '5' } });
    await s.create('configmaps', settings({}));
    for (const resourceVersion of ['0', '7', 'text'])
      await s.create('configmaps', { metadata: { generateName: 'versioned-', resourceVersion } });
    await s.untilDryRun('configmaps', { metadata: { name: 'versioned', resourceVersion: '7' } }, 201);
    await s.get('configmaps?limit=1&labelSelector=absent');
    await s.get('configmaps?labelSelector=a%20b');
    await s.delete('configmaps/settings');
    await s.patch('configmaps/settings', { metadata: { finalizers: ['example.com/more'] } });
    await s.see('configmaps/settings');
    await s.patch('configmaps/settings', { metadata: { finalizers: null } }, 'merge');
    await s.get('configmaps/settings');
  },

  async 'apply-of-zeros'(s) {
    const web = (spec: object, container: object) => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      ...workload('web', { replicas: 0, ...spec }, container),
    });
    const zeros = web({ minReadySeconds: 0 }, { args: [], env: [], tty: false, workingDir: '' });
    const patch = (manager: string, body: object) =>
      s.patch(`deployments/web?fieldManager=${manager}`, body, 'apply');
    await patch('first', web({ minReadySeconds: 5 }, { args: ['a'], tty: true }));
    await patch('second', zeros);
    await patch('second&force=true', zeros);
    await patch('second', zeros);
    await patch('third', zeros);
    await s.see('deployments');
    await s.kubectl(
      'get deployment web -o jsonpath={.metadata.managedFields[?(@.manager=="second")].fieldsV1}',
    );
  },

  async 'defaults-and-refusals'(s) {
    const probe = { httpGet: { port: 80 } };
    const backend = { service: { name: 'web', port: { number: 80 } } };
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
    const objects: readonly (readonly [string, object])[] = [
      [
        'pods',
        pod(
          'probed',
          { hostNetwork: true },
          {
            livenessProbe: probe,
            ports: [{ containerPort: 80 }],
            resources: { limits: { memory: '0.5Gi' } },
          },
        ),
      ],
      [
        'pods',
        pod('sidecar', {
          initContainers: [{ name: 'side', image: 'side', restartPolicy: 'Always', readinessProbe: probe }],
        }),
      ],
      ['pods', pod('twice', {}, { env: [{ name: 'A' }, { name: 'A' }] })],
      ['pods', pod('Not_a_name')],
      ['pods', pod('unmounted', {}, { volumeMounts: [{ name: 'absent', mountPath: '/data' }] })],
      ['pods', pod('greedy', {}, { resources: { requests: { cpu: '2' }, limits: { cpu: '1' } } })],
      ['pods', pod('stranger', { serviceAccountName: 'absent' })],
      ['deployments', workload('stuck', { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 0 } } })],
      ['deployments', workload('negative', { replicas: -1 })],
      ['deployments', workload('text', { replicas: 'two' })],
      ['jobs', job('unbounded', { completionMode: 'Indexed', parallelism: 2 })],
      ['secrets', { ...named('plain'), stringData: { word: 'open' } }],
      ['secrets', { ...named('tls'), type: 'kubernetes.io/tls' }],
      [
        'ingresses',
        {
          ...named('web'),
          spec: { rules: [{ http: { paths: [{ path: 'web', pathType: 'Prefix', backend }] } }] },
        },
      ],
      [
        'networkpolicies',
        { ...named('web'), spec: { podSelector: {}, egress: [{ ports: [{ port: 53 }] }] } },
      ],
      [
        'horizontalpodautoscalers',
        {
          ...named('web'),
          spec: { scaleTargetRef, maxReplicas: 3, behavior: { scaleDown: { selectPolicy: 'Min' } } },
        },
      ],
    ];
    for (const [resource, object] of objects) await s.create(`${resource}?dryRun=All`, object);
  },

  async 'namespace-that-goes'(s) {
    await s.create('configmaps', { metadata: { name: 'kept', finalizers: ['example.com/keep'] } });
    await s.delete(`namespaces/${s.namespace}`);
    await s.until(
      `namespaces/${s.namespace}`,
      'status.conditions.NamespaceFinalizersRemaining.status',
      'True',
    );
    await s.see(`namespaces/${s.namespace}`);
    await s.create('configmaps', named('late'));
    await s.patch('configmaps/kept', { metadata: { finalizers: null } }, 'merge');
    await s.until(`namespaces/${s.namespace}`, 'code', 404);
  },
};
