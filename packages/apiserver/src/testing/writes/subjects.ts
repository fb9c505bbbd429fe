/** The kinds that generated writes are sent to, each with a valid object to start from. */
import { resources } from '@kubelab/api/server';
import { must } from '@kubelab/component-base';
import { createAuthority } from '@kubelab/pki';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { SAMPLES } from '../samples.ts';
import type { Json, Schema } from './edits.ts';

/** The namespace of the samples. */
export const NAMESPACE = 'surface';

export interface Subject {
  readonly apiVersion: string;
  readonly kind: string;
  /** The path of the collection. */
  readonly path: string;
  readonly schema: Schema;
  /** The subresources that can be updated. */
  readonly subresources: readonly string[];
  /** Returns a valid object whose name is not used by any other sequence. */
  sample(index: number): Json;
}

/** The API server's own controllers write the status of these kinds, at times that a test cannot predict. */
export const STATUS_BY_SERVER: ReadonlySet<string> = new Set([
  'APIService',
  'CustomResourceDefinition',
  'FlowSchema',
  'ValidatingAdmissionPolicy',
]);

const text = { type: 'string' };
const integer = { type: 'integer' };
const free = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const objectOf = (properties: object, more = {}) => ({ type: 'object', properties, ...more });
const listOf = (items: object, more = {}) => ({ type: 'array', items, ...more });
const port = objectOf(
  {
    port: integer,
    protocol: { ...text, default: 'TCP' },
    name: text,
    labels: { type: 'object', additionalProperties: text },
  },
  { required: ['port'] },
);
const PARTS = objectOf({
  replicas: { ...integer, minimum: 0, default: 1 },
  mode: { ...text, enum: ['Fast', 'Slow'] },
  size: { 'x-kubernetes-int-or-string': true },
  args: listOf(text),
  tags: listOf(text, { 'x-kubernetes-list-type': 'set' }),
  ports: listOf(port, {
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['port', 'protocol'],
  }),
  options: objectOf({ isOn: { type: 'boolean' }, level: { ...integer, maximum: 100 } }),
  target: objectOf({ name: text, level: integer }, { 'x-kubernetes-map-type': 'atomic' }),
  byName: { type: 'object', additionalProperties: objectOf({ name: text, level: integer }) },
  config: { 'x-kubernetes-preserve-unknown-fields': true },
});
const SCALE = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };

function definition(kind: string, openAPIV3Schema: object, subresources: object) {
  const plural = `${kind.toLowerCase()}s`;
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema }, subresources }];
  const spec = { group: 'writes.example.com', scope: 'Namespaced', names: { kind, plural }, versions };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${spec.group}` },
    spec,
  };
}

/** The custom resources among the subjects. They have to be created first. */
export const DEFINITIONS = [
  definition('Widget', objectOf({ spec: PARTS, status: PARTS }), { status: {}, scale: SCALE }),
  definition('Gadget', objectOf({ spec: PARTS, status: PARTS }), {}),
  definition('Blob', free, { status: {} }),
];

const ROLE = { rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] };

/**
 * For the kinds whose names have a particular form: the name, and the fields of the spec that must agree with
 * it.
 */
const NAMED: Readonly<Record<string, (index: number) => readonly [name: string, spec?: Json]>> = {
  APIService: (index) => [`v1.g${index}.example.com`, { group: `g${index}.example.com` }],
  CustomResourceDefinition: (index) => [`samples.g${index}.example.com`, { group: `g${index}.example.com` }],
  IPAddress: (index) => [`10.201.${(index >> 8) & 255}.${index & 255}`],
};

/** Returns a subject for each stored kind that the OpenAPI document describes. */
export async function subjectsOf(definitions: Readonly<Record<string, Schema>>): Promise<Subject[]> {
  const samples: Record<string, object> = {
    ...SAMPLES,
    'clusterroles.rbac.authorization.k8s.io': ROLE,
    'roles.rbac.authorization.k8s.io': ROLE,
    ...(await certificateSamples()),
  };
  const builtIn = resources
    .filter(({ verbs }) => verbs.includes('update'))
    .map((resource) => ({
      ...resource,
      sample: must(samples[[resource.resource, resource.group].filter(Boolean).join('.')], resource.kind),
      subresources: resource.subresources
        .filter(({ name, verbs }) => verbs.includes('update') && name !== 'proxy')
        .map(({ name }) => name),
    }));
  const custom = DEFINITIONS.map(({ spec: { group, names, versions } }) => ({
    group,
    version: 'v1',
    apiVersion: `${group}/v1`,
    kind: names.kind,
    resource: names.plural,
    namespaced: true,
    sample: { spec: { ports: [{ port: 80 }], tags: ['a'], options: { level: 1 } } },
    subresources: Object.keys(versions[0]?.subresources ?? {}),
  }));
  // Custom resources count three times, because operators write them more than any built-in kind.
  return [...builtIn, ...custom, ...custom, ...custom].flatMap((resource): Subject[] => {
    const { group, version, apiVersion, kind, namespaced } = resource;
    const schema = Object.values(definitions).find((each) =>
      each['x-kubernetes-group-version-kind']?.some(
        (is) => is.group === group && is.version === version && is.kind === kind,
      ),
    );
    if (schema === undefined) return [];
    const path = `/${group === '' ? 'api' : 'apis'}/${apiVersion}/${namespaced ? `namespaces/${NAMESPACE}/` : ''}${resource.resource}`;
    const subresources = STATUS_BY_SERVER.has(kind) ? [] : resource.subresources;
    const sample = (index: number): Json => {
      const [name, named] = NAMED[kind]?.(index) ?? [`w${index}`];
      const { spec } = resource.sample as { spec?: Json };
      return {
        apiVersion,
        kind,
        metadata: { name },
        ...resource.sample,
        ...(named && { spec: { ...spec, ...named } }),
      };
    };
    return [{ apiVersion, kind, path, schema, subresources, sample }];
  });
}

async function certificateSamples(): Promise<Record<string, object>> {
  const { request } = await createCertificateRequest({ commonName: 'a' });
  const { cert } = await createAuthority('a', Date.now());
  const signerName = 'example.com/a';
  const owners = {
    podName: 'p',
    podUID: '1',
    serviceAccountName: 's',
    serviceAccountUID: '2',
    nodeName: 'n',
    nodeUID: '3',
  };
  const stubPKCS10Request = request.replaceAll(/-----.*-----|\s/g, '');
  return {
    'certificatesigningrequests.certificates.k8s.io': {
      spec: { request: Buffer.from(request).toString('base64'), signerName, usages: ['client auth'] },
    },
    'clustertrustbundles.certificates.k8s.io': { spec: { trustBundle: cert } },
    'podcertificaterequests.certificates.k8s.io': { spec: { signerName, ...owners, stubPKCS10Request } },
  };
}
