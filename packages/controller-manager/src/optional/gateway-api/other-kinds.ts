/** The spec schemas of the kinds other than Gateway and HTTPRoute. */
import {
  backendFields,
  filterWith,
  hostnames,
  localReference,
  needsPort,
  parentRefs,
  valueMatch,
  weight,
} from './http-route.ts';
import {
  described,
  hostname,
  integer,
  list,
  map,
  nonEmpty,
  object,
  oneOf,
  rule,
  rules,
  type Schema,
  sectionName,
  text,
} from './schema.ts';

const filter = filterWith({
  requestMirror: object({ 'backendRef!': object(backendFields, needsPort), percent: integer(0, 100) }),
});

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
  hostnames,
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
    nonEmpty(list(object({ ...backendFields, weight }, needsPort), 16)),
  ),
});
const streamRules = nonEmpty(list(streamRule, 1));

/** The spec of both TCPRoute and UDPRoute. */
export const streamRouteSpec: Schema = object({ parentRefs, 'rules!': streamRules });

export const tlsRouteSpec: Schema = object({
  parentRefs,
  'hostnames!': described('Names that clients ask for in their first message.', nonEmpty(list(hostname, 16))),
  'rules!': streamRules,
});

export const backendTlsPolicySpec: Schema = object({
  'targetRefs!': described(
    'Services, or one port of them by its name.',
    nonEmpty(list(object({ ...localReference, sectionName }), 16)),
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
