import type { CustomResourceDefinition, NewObject } from '@kubelab/api';
import { httpRouteSpec, localReference, parentReference, referenceTo } from './http-route.ts';
import { backendTlsPolicySpec, grpcRouteSpec, streamRouteSpec, tlsRouteSpec } from './other-kinds.ts';
import { APPROVED, APPROVED_AT } from './ownership.ts';
import {
  conditions,
  controllerName,
  described,
  GROUP,
  group,
  hostname,
  kind,
  labelSelector,
  list,
  map,
  namespace,
  object,
  objectName,
  oneOf,
  pendingConditions,
  port,
  rule,
  rules,
  type Schema,
  sectionName,
  text,
} from './schema.ts';

interface Kind {
  /** The edition (the version of kubelab's set of CRDs) that introduced this kind. */
  readonly edition?: number;
  readonly kind: string;
  readonly plural: string;
  readonly shortNames?: readonly string[];
  /** Default: `Namespaced`. */
  readonly scope?: 'Cluster';
  /**
   * The first version is the storage version. It is one that all of upstream's releases list, because a CRD
   * can only be replaced by one that still has its stored versions.
   */
  readonly versions: readonly string[];
  readonly spec: Schema;
  readonly status?: Schema;
  /**
   * Maps each `kubectl get` column to its JSON path, in display order. The Age column is added at the end.
   */
  readonly columns?: Readonly<Record<string, string>>;
}

const routeKind = object({ group: { ...group, default: GROUP }, 'kind!': kind });
const parameters = object({ ...localReference, namespace });
const count: Schema = { type: 'integer', format: 'int32' };
const address = (isFound: boolean) =>
  object({ type: text(253, { default: 'IPAddress' }), [isFound ? 'value!' : 'value']: text(253) });
const statusOf = (condition: string) => `.status.conditions[?(@.type=="${condition}")].status`;
/**
 * Builds the schema of a namespace selection. Its `from` field must be one of `ways`, and defaults to
 * `usual`.
 */
const namespacesFrom = (ways: readonly string[], usual: string) =>
  object({ from: oneOf(ways, usual), selector: labelSelector }, { default: { from: usual } });

const gatewayClass: Kind = {
  kind: 'GatewayClass',
  plural: 'gatewayclasses',
  shortNames: ['gc'],
  scope: 'Cluster',
  versions: ['v1', 'v1beta1'],
  spec: object({
    'controllerName!': {
      ...described('The program that serves Gateways of this class.', controllerName),
      ...rules(rule('self == oldSelf', 'the controller cannot be changed')),
    },
    parametersRef: parameters,
    description: text(64),
  }),
  status: object({
    conditions: pendingConditions('Accepted'),
    supportedFeatures: list(object({ 'name!': { type: 'string' } }), 64, ['name']),
  }),
  columns: { Controller: '.spec.controllerName', Accepted: statusOf('Accepted') },
};

const listener = object({
  'name!': sectionName,
  hostname: described('The names that are served; none: all.', hostname),
  'port!': port,
  'protocol!': described('HTTP, HTTPS, TLS, TCP or UDP.', text(255, { minLength: 1 })),
  tls: object({
    mode: oneOf(['Terminate', 'Passthrough'], 'Terminate'),
    certificateRefs: described(
      'Secrets of the type kubernetes.io/tls.',
      list(object(referenceTo('', 'Secret')), 64),
    ),
    options: map(text(4096), 16),
  }),
  allowedRoutes: object(
    { namespaces: namespacesFrom(['All', 'Selector', 'Same'], 'Same'), kinds: list(routeKind, 8) },
    { default: { namespaces: { from: 'Same' } } },
  ),
});

const listeners: Schema = {
  ...list(listener, 64, ['name']),
  minItems: 1,
  ...rules(
    rule("self.all(l, l.protocol != 'HTTP' || !has(l.tls))", 'a listener for plain HTTP has no certificates'),
  ),
};

const listenerStatus = list(
  object({
    'name!': sectionName,
    supportedKinds: list(routeKind, 8),
    'attachedRoutes!': count,
    'conditions!': conditions,
  }),
  64,
  ['name'],
);

const frontendTls = object({
  validation: object({
    'caCertificateRefs!': described(
      'ConfigMaps whose ca.crt has the authorities that issue certificates to clients.',
      { ...list(parameters, 16), minItems: 1 },
    ),
    mode: oneOf(['AllowValidOnly', 'AllowInsecureFallback'], 'AllowValidOnly'),
  }),
});

const gateway: Kind = {
  kind: 'Gateway',
  plural: 'gateways',
  shortNames: ['gtw'],
  versions: ['v1', 'v1beta1'],
  spec: object({
    'gatewayClassName!': objectName,
    'listeners!': listeners,
    addresses: list(address(false), 16),
    tls: object({
      frontend: object({
        'default!': frontendTls,
        perPort: list(object({ 'port!': port, 'tls!': frontendTls }), 64, ['port']),
      }),
    }),
    allowedListeners: object({
      namespaces: described(
        'Whose ListenerSets may add listeners.',
        namespacesFrom(['All', 'Selector', 'Same', 'None'], 'None'),
      ),
    }),
    infrastructure: object({
      labels: map(text(63), 8),
      annotations: map(text(4096), 16),
      parametersRef: object(localReference),
    }),
  }),
  status: object({
    addresses: list(address(true), 16),
    conditions: pendingConditions('Accepted', 'Programmed'),
    attachedListenerSets: count,
    listeners: listenerStatus,
  }),
  columns: {
    Class: '.spec.gatewayClassName',
    Address: '.status.addresses[*].value',
    Programmed: statusOf('Programmed'),
  },
};

const listenerSet: Kind = {
  edition: 3,
  kind: 'ListenerSet',
  plural: 'listenersets',
  shortNames: ['lset'],
  versions: ['v1'],
  spec: object({
    'parentRef!': described('The Gateway that serves the listeners.', object(referenceTo(GROUP, 'Gateway'))),
    'listeners!': listeners,
  }),
  status: object({ conditions: pendingConditions('Accepted', 'Programmed'), listeners: listenerStatus }),
  columns: { Accepted: statusOf('Accepted'), Programmed: statusOf('Programmed') },
};

/** The schema of the status that one controller reports for an object. */
const verdict = { 'controllerName!': controllerName, 'conditions!': conditions };
const routeStatus = object({ 'parents!': list(object({ 'parentRef!': parentReference, ...verdict }), 32) });

const route = (name: string, edition: number, versions: readonly string[], spec: Schema): Kind => ({
  edition,
  kind: name,
  plural: `${name.toLowerCase()}s`,
  versions,
  spec,
  status: routeStatus,
});
const withHostnames = (each: Kind): Kind => ({ ...each, columns: { Hostnames: '.spec.hostnames' } });

const referenceGrant: Kind = {
  kind: 'ReferenceGrant',
  plural: 'referencegrants',
  shortNames: ['refgrant'],
  versions: ['v1beta1', 'v1'],
  spec: object({
    'from!': described(
      'Who may refer to objects of this namespace.',
      list(object({ 'group!': group, 'kind!': kind, 'namespace!': namespace }), 16),
    ),
    'to!': described(
      'What they may refer to; without a name to all of the kind.',
      list(object({ 'group!': group, 'kind!': kind, name: objectName }), 16),
    ),
  }),
};

const backendTlsPolicy: Kind = {
  edition: 2,
  kind: 'BackendTLSPolicy',
  plural: 'backendtlspolicies',
  shortNames: ['btlspolicy'],
  versions: ['v1alpha3', 'v1'],
  spec: backendTlsPolicySpec,
  status: object({ 'ancestors!': list(object({ 'ancestorRef!': parentReference, ...verdict }), 16) }),
};

/**
 * The annotation that names the Gateway API release from whose standard channel these CRDs are taken. Other
 * controllers require it.
 */
const BUNDLE_VERSION = 'gateway.networking.k8s.io/bundle-version';

/**
 * kubelab's own CRDs for the Gateway API. They can be replaced with the upstream CRDs, which have more kinds
 * and all fields.
 */
export const definitions = [
  gatewayClass,
  gateway,
  listenerSet,
  withHostnames(route('HTTPRoute', 1, ['v1', 'v1beta1'], httpRouteSpec)),
  referenceGrant,
  withHostnames(route('GRPCRoute', 2, ['v1'], grpcRouteSpec)),
  route('TLSRoute', 2, ['v1alpha2', 'v1'], tlsRouteSpec),
  route('TCPRoute', 2, ['v1alpha2', 'v1'], streamRouteSpec),
  route('UDPRoute', 2, ['v1alpha2', 'v1'], streamRouteSpec),
  backendTlsPolicy,
].map((each) => ({ edition: each.edition ?? 1, definition: define(each) }));

function define(each: Kind): NewObject<CustomResourceDefinition> {
  const { plural, scope = 'Namespaced', versions, spec, status } = each;
  const columns = { ...each.columns, Age: '.metadata.creationTimestamp' };
  const text = { type: 'string' };
  const fields = { apiVersion: text, kind: text, metadata: { type: 'object' }, 'spec!': spec };
  return {
    metadata: {
      name: `${plural}.${GROUP}`,
      annotations: {
        [APPROVED]: APPROVED_AT,
        [BUNDLE_VERSION]: 'v1.6.1',
        'gateway.networking.k8s.io/channel': 'standard',
      },
    },
    spec: {
      group: GROUP,
      scope,
      names: {
        kind: each.kind,
        listKind: `${each.kind}List`,
        plural,
        singular: each.kind.toLowerCase(),
        shortNames: [...(each.shortNames ?? [])],
        categories: ['gateway-api'],
      },
      versions: versions.map((name, index) => ({
        name,
        served: true,
        storage: index === 0,
        schema: { openAPIV3Schema: object(status === undefined ? fields : { ...fields, status }) },
        ...(status === undefined ? {} : { subresources: { status: {} } }),
        additionalPrinterColumns: Object.entries(columns).map(([column, jsonPath]) => ({
          name: column,
          jsonPath,
          type: column === 'Age' ? 'date' : 'string',
        })),
      })),
    },
  };
}
