/** Selects the watch test cases to run for each API kind. */
import { qualifiedResource } from '@kubelab/api';
import { everyResource, mergePatch } from '@kubelab/api/server';
import { SAMPLES } from '../../../packages/apiserver/src/testing/samples.ts';
import type { Answer, Connection } from '../connection.ts';
import { definition } from '../scenarios/objects.ts';
import { ANY_KIND, SHARED } from './any-kind.ts';
import type { Group } from './observe.ts';
import { PODS, podWatches } from './pods.ts';
import {
  applyOnly,
  type Cases,
  create,
  DRY,
  finalizers,
  HELD,
  labels,
  onOther,
  patch,
  policy,
  release,
  remove,
  removeAll,
  requestToken,
  unchecked,
  untilDryRun,
  type Step,
  type Subject,
  until,
  update,
} from './steps.ts';

/** The namespace that the sample Events refer to. */
const NAMESPACE = 'surface';
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const CRD_TYPE = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };

const replicas = (count: number) => ({ spec: { replicas: count } });
const SCALE: Cases = {
  scale: [
    create(),
    patch(replicas(3), '/scale'),
    patch(replicas(3), '/scale'),
    update({}, '/scale'),
    update(replicas(2), '/scale'),
    patch(replicas(5), `/scale${DRY}`),
    patch(replicas(4)),
    patch({ status: { replicas: 4 } }, '/status'),
    patch({ status: { replicas: 5 } }),
    patch(replicas(6), '/status'),
  ],
  'scale-zero': [create(), update(replicas(0), '/scale'), update(replicas(0), '/scale')],
  'scale-applied': [
    create(),
    applyOnly(
      { apiVersion: 'autoscaling/v1', kind: 'Scale', ...replicas(2) },
      '/scale?fieldManager=two&force=true',
    ),
  ],
  'scale-deleted': [create(HELD), remove(), patch(replicas(3), '/scale'), patch(finalizers(), '/status')],
};

const finalize = (...names: string[]) => update({ spec: { finalizers: names } }, '/finalize');
const NAMESPACES: Cases = {
  finalized: [create(), remove(), remove(), create(), finalize('example.com/a'), finalize()],
  'finalized-held': [create(HELD), remove(), finalize(), remove(), release],
  'released-first': [create(HELD), remove(), release, finalize()],
  'finalized-first': [create(), finalize(), remove(), remove()],
  'finalized-first-held': [create(HELD), finalize(), remove(), remove(), release],
  'finalized-policy': [
    create(),
    remove(policy('Foreground')),
    remove(policy('Orphan')),
    finalize(),
    remove(policy('Orphan')),
    remove(policy('Background')),
  ],
};

const type = (name: string) => patch({ spec: { type: name } });
const SERVICES: Cases = {
  types: [
    create(),
    type('NodePort'),
    type('LoadBalancer'),
    patch({ status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } }, '/status'),
    type('ClusterIP'),
    patch({ spec: { type: 'ExternalName', externalName: 'example.com' } }),
    remove(),
  ],
  'omitted-address': [
    create({ spec: { type: 'NodePort' } }),
    update({ spec: { clusterIP: null, clusterIPs: null, ports: [{ port: 80 }] } }),
    remove(),
  ],
  headless: [create({ spec: { clusterIP: 'None' } }), update(), remove()],
};

const QUOTAS = `/api/v1/namespaces/${NAMESPACE}/resourcequotas`;
const quota = (name: string) => ({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name } });
const onQuota = (...steps: Step[]) =>
  onOther(({ object }) => ({ collection: QUOTAS, object: quota(object.metadata.name) }), ...steps);
const templates = (count: number) => ({ 'count/podtemplates': String(count) });
/**
 * Steps that test how objects are charged to a quota. Admission only increases a quota's usage, and only the
 * quota controller decreases it.
 */
const CHARGED = [
  onQuota(
    create({ spec: { hard: templates(5) } }),
    patch({ status: { hard: templates(5), used: templates(5) } }, '/status'),
  ),
  untilDryRun(403),
  onQuota(patch({ status: { used: templates(0) } }, '/status')),
  untilDryRun(201),
  create(),
  patch(labels({ a: 'b' })),
  remove(),
];

const approved = { status: { conditions: [{ type: 'Approved', status: 'True', reason: 'Test' }] } };
const OWN_CASES: Readonly<Record<string, Cases>> = {
  configmaps: {
    ...SHARED,
    data: [create(), patch({ data: { a: 'c' } }), patch({ immutable: true }), patch({ data: { a: 'd' } })],
  },
  secrets: { data: [create(), patch({ stringData: { a: 'b' } }), patch({ stringData: { a: 'c' } })] },
  pods: { ...SHARED, ...PODS },
  namespaces: { ...SHARED, ...NAMESPACES },
  nodes: {
    cordon: [
      create(),
      patch({ spec: { unschedulable: true } }),
      patch({ status: { capacity: { cpu: '1' } } }, '/status'),
      patch({ status: { capacity: { cpu: '1000m' } } }, '/status'),
    ],
  },
  services: { ...SHARED, ...SERVICES },
  podtemplates: { charged: CHARGED },
  serviceaccounts: { token: [create(), unchecked(requestToken), remove()] },
  replicationcontrollers: SCALE,
  'deployments.apps': { ...SHARED, ...SCALE },
  'replicasets.apps': SCALE,
  'statefulsets.apps': SCALE,
  'jobs.batch': {
    ...SHARED,
    suspend: [create(), patch({ spec: { suspend: true } }), patch({ status: { active: 1 } }, '/status')],
  },
  'certificatesigningrequests.certificates.k8s.io': {
    approval: [create(), update(approved, '/approval'), update({}, '/approval')],
  },
};

/**
 * Kinds that are skipped here, because an object's name is determined by its content and cannot be chosen
 * freely.
 */
const SPECIAL = /^(customresourcedefinitions|apiservices|ipaddresses)\./;
/**
 * Kinds whose status is not compared. For FlowSchemas and ValidatingAdmissionPolicies, the status is written
 * by controllers inside the API server. For a new PersistentVolumeClaim, upstream does not store the default
 * phase, so its first update causes a write even if it changes nothing.
 */
const UNSTABLE_STATUS = /^(flowschemas|validatingadmissionpolicies|persistentvolumeclaims)\b/;

function objectsOf(apiVersion: string, kind: string, sample: object, prefix = ''): Group['objectFor'] {
  return (name) => ({
    apiVersion,
    kind,
    ...sample,
    metadata: { name: prefix + name, labels: { watched: 'yes' } },
  });
}

/** Returns one test group for each stored kind that has a sample. */
export function builtInGroups(): [string, Group][] {
  return everyResource.flatMap((resource): [string, Group][] => {
    const name = qualifiedResource(resource);
    const sample = SAMPLES[name];
    if (sample === undefined || SPECIAL.test(name) || !/^v\d$/.test(resource.version)) return [];
    const { group, apiVersion, kind, namespaced } = resource;
    const collection = `/${group === '' ? 'api' : 'apis'}/${apiVersion}${namespaced ? `/namespaces/${NAMESPACE}` : ''}/${resource.resource}`;
    // Some kinds share their storage, such as the two kinds of Event, so their object names get a prefix.
    const objectFor = objectsOf(
      apiVersion,
      kind,
      sample,
      /^(events\.|horizontal)/.test(name) ? `${resource.version}-` : '',
    );
    const quotas = { collection: QUOTAS, last: quota('last-quota') };
    const watches = { pods: podWatches(collection, objectFor), podtemplates: { quotas } }[name] ?? {};
    return [
      [
        `${name}/${resource.version}`,
        {
          collection,
          objectFor,
          watches,
          cases: { ...ANY_KIND, ...OWN_CASES[name] },
          ignoresStatus: UNSTABLE_STATUS.test(name),
        },
      ],
    ];
  });
}

const SCHEMA = {
  openAPIV3Schema: {
    type: 'object',
    properties: {
      spec: {
        type: 'object',
        properties: { replicas: { type: 'integer', default: 1 }, color: { type: 'string' } },
      },
      status: { type: 'object', properties: { replicas: { type: 'integer' } } },
    },
  },
};
const SUBRESOURCES = {
  status: {},
  scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' },
};

function crd(kind: string, group: string, version: object = {}): Subject['object'] {
  const versions = [{ name: 'v1', served: true, storage: true, schema: SCHEMA, ...version }];
  return { ...CRD_TYPE, ...definition(kind, group, { versions }) };
}

/** The CRDs that `customGroups` needs. */
const DEFINITIONS = [
  crd('Widget', 'example.com', {
    subresources: SUBRESOURCES,
    selectableFields: [{ jsonPath: '.spec.color' }],
  }),
  crd('Gadget', 'example.com'),
  mergePatch(crd('Gizmo', 'example.com'), {
    spec: {
      versions: ['v2', 'v1'].map((name) => ({ name, served: true, storage: name === 'v2', schema: SCHEMA })),
    },
  }),
];

const established = until(({ body }: Answer) => JSON.stringify(body.status).includes('InitialNamesAccepted'));
const gone = until(({ code }) => code === 404);
const cleanedUp = until(({ body }) => !JSON.stringify(body.metadata).includes('customresourcecleanup'));
const instance = (...steps: Step[]) =>
  onOther(
    ({ object }) => {
      const apiVersion = `${object.metadata.name.replace('things.', '')}/v1`;
      return {
        collection: `/apis/${apiVersion}/namespaces/${NAMESPACE}/things`,
        object: { apiVersion, kind: 'Thing', metadata: { name: 'a' } },
      };
    },
    ...steps,
  );
const marked = until(({ body }) => body.metadata.deletionTimestamp !== undefined);

const DEFINITION_CASES: Cases = {
  plain: [
    create(),
    established,
    patch({}),
    patch(labels({ a: 'b' })),
    patch({ spec: { names: { shortNames: ['th'] } } }),
    remove({}, DRY),
    remove(),
    gone,
  ],
  held: [create(HELD), established, remove(), cleanedUp, create(), remove(), release],
  status: [create(), established, patch(labels({ a: 'b' }), '/status')],
  foreground: [create(), established, remove(policy('Foreground')), gone],
  collection: [create(), established, removeAll(), gone],
  'with-objects': [
    create(),
    established,
    instance(create(HELD)),
    remove(),
    instance(marked),
    remove(),
    instance(release),
    gone,
  ],
};

export function customGroups(): [string, Group][] {
  const color = (name: string) => patch({ spec: { color: name } });
  const cases = {
    ...ANY_KIND,
    ...SHARED,
    ...SCALE,
    fields: [
      create(),
      color('blue'),
      color('red'),
      patch({ spec: { unknown: 1 } }),
      patch({ spec: { replicas: null } }),
      patch({ status: {} }),
      patch({ status: {} }, '/status'),
      remove(),
    ],
  };
  const groupOf = (kind: string): Group => ({
    collection: `/apis/example.com/v1/namespaces/${NAMESPACE}/${kind.toLowerCase()}s`,
    objectFor: objectsOf('example.com/v1', kind, { spec: { color: 'red' } }),
    cases,
  });
  const widgets = groupOf('Widget');
  const red = {
    collection: widgets.collection,
    query: 'fieldSelector=spec.color%3Dred',
  };
  const definitionFor = (name: string) => {
    const object = crd('Thing', `${name}.example.com`);
    return { ...object, metadata: { ...object.metadata, labels: { watched: 'yes' } } };
  };
  const serviceFor = (name: string) => {
    const spec = {
      group: `${name}.services.example.com`,
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 10,
    };
    return objectsOf('apiregistration.k8s.io/v1', 'APIService', { spec })(`v1.${spec.group}`);
  };
  return [
    [
      'apiservices',
      {
        collection: '/apis/apiregistration.k8s.io/v1/apiservices',
        objectFor: serviceFor,
        cases: ANY_KIND,
        ignoresStatus: true,
      },
    ],
    ['custom resources with subresources', { ...widgets, watches: { red } }],
    ['custom resources without subresources', groupOf('Gadget')],
    ['custom resources that are stored in another version', groupOf('Gizmo')],
    [
      'customresourcedefinitions',
      { collection: CRDS, objectFor: definitionFor, cases: DEFINITION_CASES, ignoresStatus: true },
    ],
  ];
}

/** Creates the namespace and the CRDs that the test groups need. */
export async function prepare(api: Connection): Promise<void> {
  await api.ask({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: NAMESPACE } } });
  for (const object of DEFINITIONS)
    for (const step of [create(), established])
      await step({ api, collection: CRDS, object, path: `${CRDS}/${object.metadata.name}` });
}
