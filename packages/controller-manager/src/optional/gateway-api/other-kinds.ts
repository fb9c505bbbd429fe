/** Specs of the kinds beside Gateway and HTTPRoute. */
import {
  backendFields,
  headerModifier,
  isFor,
  needsPort,
  parentReference,
  valueMatch,
} from './http-route.ts';
import {
  described,
  group,
  hostname,
  integer,
  kind,
  list,
  map,
  object,
  objectName,
  oneOf,
  rule,
  rules,
  type Schema,
  sectionName,
  text,
} from './schema.ts';

const parentRefs = described(
  'Gateways, or listeners of them, that the route is for.',
  list(parentReference, 32),
);
const weight = integer(0, 1_000_000, { default: 1 });

/** The field that belongs to each type of a GRPCRoute's filters. */
const FILTER_FIELDS: Readonly<Record<string, string>> = {
  RequestHeaderModifier: 'requestHeaderModifier',
  ResponseHeaderModifier: 'responseHeaderModifier',
  RequestMirror: 'requestMirror',
  ExtensionRef: 'extensionRef',
};

const filter = object(
  {
    'type!': oneOf(Object.keys(FILTER_FIELDS)),
    requestHeaderModifier: headerModifier,
    responseHeaderModifier: headerModifier,
    requestMirror: object({ 'backendRef!': object(backendFields, needsPort), percent: integer(0, 100) }),
    extensionRef: object({ 'group!': group, 'kind!': kind, 'name!': objectName }),
  },
  rules(
    ...Object.entries(FILTER_FIELDS).map(([type, field]) =>
      rule(isFor(field, type), `${field} belongs to the type ${type}, and to no other`),
    ),
  ),
);

const grpcMatch = object({
  method: object(
    {
      type: oneOf(['Exact', 'RegularExpression'], 'Exact'),
      service: described('The full name, as shop.Cart.', text(1024)),
      method: text(1024),
    },
    rules(rule('has(self.service) || has(self.method)', 'a match names a service, a method or both')),
  ),
  headers: list(valueMatch(4096), 16, ['name']),
});

export const grpcRouteSpec: Schema = object({
  parentRefs,
  hostnames: described('Names that the route is for; none: all of the listener.', list(hostname, 16)),
  rules: list(
    object({
      name: sectionName,
      matches: described('Any of them leads here; none: every call does.', list(grpcMatch, 64)),
      filters: list(filter, 16),
      backendRefs: list(object({ ...backendFields, weight, filters: list(filter, 16) }, needsPort), 16),
    }),
    16,
  ),
});

const streamRule = object({
  name: sectionName,
  'backendRefs!': described(
    'Services that share the connections by weight.',
    list(object({ ...backendFields, weight }, needsPort), 16, [], { minItems: 1 }),
  ),
});
const streamRules = list(streamRule, 1, [], { minItems: 1 });

/** Of a TCPRoute and a UDPRoute. */
export const streamRouteSpec: Schema = object({ parentRefs, 'rules!': streamRules });

export const tlsRouteSpec: Schema = object({
  parentRefs,
  'hostnames!': described(
    'Names that clients ask for in their first message.',
    list(hostname, 16, [], { minItems: 1 }),
  ),
  'rules!': streamRules,
});

const localReference = { 'group!': group, 'kind!': kind, 'name!': objectName };

export const backendTlsPolicySpec: Schema = object({
  'targetRefs!': described(
    'Services, or one port of them by its name.',
    list(object({ ...localReference, sectionName }), 16, [], { minItems: 1 }),
  ),
  'validation!': object(
    {
      caCertificateRefs: described(
        'ConfigMaps with the certificates to trust in ca.crt.',
        list(object(localReference), 8),
      ),
      wellKnownCACertificates: oneOf(['System']),
      'hostname!': described('Asked for, and expected in the certificate.', hostname),
      subjectAltNames: list(object({ 'type!': oneOf(['Hostname', 'URI']), hostname, uri: text(253) }), 5),
    },
    rules(
      rule(
        '(has(self.caCertificateRefs) && size(self.caCertificateRefs) > 0) != has(self.wellKnownCACertificates)',
        'either caCertificateRefs or wellKnownCACertificates says whom to trust',
      ),
    ),
  ),
  options: map(text(4096), 16),
});
