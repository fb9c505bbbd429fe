import { invalid, notSupported, ratcheted, required, validateEach, withPaths } from '../../field-errors.ts';
import type {
  HTTPIngressPath,
  Ingress,
  IngressBackend,
  TypedLocalObjectReference,
} from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { dns1123SubdomainErrors, regexError, SUBDOMAIN_CHARACTERS_MAX } from '../../names.ts';
import { ipAddress, isAddress } from '../shared/addresses.ts';
import {
  because,
  dnsLabel,
  dnsSubdomain,
  type Errors,
  pathSegment,
  portNumber,
  portNumberOrName,
  requiredAs,
} from '../shared/checks.ts';
import { balancerAddresses, reportedAddresses, validateHostname } from '../shared/load-balancer.ts';
import { NONE, shortened, withNameAndAge } from '../shared/table.ts';
import { onCreate } from '../shared/warnings.ts';

const OLD_CLASS = 'kubernetes.io/ingress.class';

export const ingressRules: KindRules<Ingress> = {
  desiredState: ({ spec }) => spec,
  firstStatus: () => ({ loadBalancer: {} }),
  validate: (ingress, old) => ratcheted(validateIngress(ingress, old === undefined)),
  validateStatus: validateIngressStatus,
  warnings: onCreate(ingressWarnings),
  printer: withNameAndAge(['Name', 'Class', 'Hosts', 'Address', 'Ports', 'Age'], ({ spec, status }) => {
    const hosts = (spec?.rules ?? []).map(({ host }) => host).filter((host): host is string => Boolean(host));
    return [
      spec?.ingressClassName ?? NONE,
      hosts.length > 0 ? shortened(hosts, '') : '*',
      balancerAddresses(status).join(','),
      (spec?.tls ?? []).length > 0 ? '80, 443' : '80',
    ];
  }),
};

function* validateIngress({ metadata, spec }: Ingress, isNew: boolean): Errors {
  const { rules = [], defaultBackend, tls = [], ingressClassName } = spec ?? {};
  if (rules.length === 0 && defaultBackend === undefined)
    yield invalid('spec', rules, 'either `defaultBackend` or `rules` must be specified');
  if (defaultBackend !== undefined) yield* validateBackend(defaultBackend, 'spec.defaultBackend');
  for (const [{ host, http }, at] of withPaths(rules, 'spec.rules')) {
    if (host) yield* validateHost(host, `${at}.host`);
    if (http === undefined) continue;
    if (http.paths.length === 0) yield required(`${at}.http.paths`);
    yield* validateEach(http.paths, `${at}.http.paths`, validatePath);
  }
  for (const [{ hosts = [], secretName }, at] of withPaths(tls, 'spec.tls')) {
    yield* validateEach(hosts, `${at}.hosts`, validateHostName);
    if (secretName) yield* dnsSubdomain(`${at}.secretName`, secretName);
  }
  if (ingressClassName !== undefined) yield* dnsSubdomain('spec.ingressClassName', ingressClassName);
  const named = metadata.annotations?.[OLD_CLASS];
  const isOther = named !== undefined && ingressClassName !== undefined && named !== ingressClassName;
  if (isNew && isOther) {
    const why = 'must match `ingressClassName` when both are specified';
    yield invalid(`annotations.${OLD_CLASS}`, named, why);
  }
}

function* validateHost(host: string, path: string): Errors {
  if (isAddress(host)) yield invalid(path, host, 'must be a DNS name, not an IP address');
  yield* validateHostName(host, path);
}

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const WILDCARD = `\\*\\.${LABEL}(\\.${LABEL})*`;
const RE_WILDCARD = new RegExp(`^${WILDCARD}$`);
const WILDCARD_SENTENCE =
  "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of " +
  "lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character";

/**
 * Validates a host name, which may be a wildcard. The `*` in `*.example.com` matches exactly one DNS label.
 */
function* validateHostName(host: string, path: string): Errors {
  if (!host.includes('*')) yield* because(path, host, dns1123SubdomainErrors(host));
  else if (host.length > SUBDOMAIN_CHARACTERS_MAX)
    yield invalid(path, host, `must be no more than ${SUBDOMAIN_CHARACTERS_MAX} characters`);
  else if (!RE_WILDCARD.test(host))
    yield invalid(path, host, regexError(WILDCARD_SENTENCE, WILDCARD, '*.example.com'));
}

const PATH_TYPES = ['Exact', 'ImplementationSpecific', 'Prefix'];

function* validatePath(entry: HTTPIngressPath, path: string): Errors {
  const { pathType, path: prefix = '', backend } = entry;
  if (pathType === undefined) {
    yield required(`${path}.pathType`, 'pathType must be specified');
    return;
  }
  const isStrict = pathType === 'Exact' || pathType === 'Prefix';
  if (!PATH_TYPES.includes(pathType)) yield notSupported(`${path}.pathType`, pathType, PATH_TYPES);
  else if ((isStrict || prefix !== '') && !prefix.startsWith('/'))
    yield invalid(`${path}.path`, prefix, 'must be an absolute path');
  if (isStrict) {
    for (const bad of ['//', '/./', '/../', '%2f', '%2F'])
      if (prefix.includes(bad)) yield invalid(`${path}.path`, prefix, `must not contain '${bad}'`);
    for (const bad of ['/..', '/.'])
      if (prefix.endsWith(bad)) yield invalid(`${path}.path`, prefix, `cannot end with '${bad}'`);
  }
  yield* validateBackend(backend, `${path}.backend`);
}

function* validateBackend({ service, resource }: IngressBackend, path: string): Errors {
  if (service !== undefined && resource !== undefined)
    yield invalid(path, '', 'cannot set both resource and service backends');
  else if (resource !== undefined) yield* validateReference(resource, `${path}.resource`);
  else if (service !== undefined) {
    yield* requiredAs(dnsLabel, `${path}.service.name`, service.name);
    const { name, number } = service.port ?? {};
    if (name && number) yield invalid(path, '', 'cannot set both port name & port number');
    else if (name) yield* portNumberOrName(`${path}.service.port.name`, name);
    else if (number) yield* portNumber(`${path}.service.port.number`, number);
    else yield required(path, 'port name or number is required');
  } else yield invalid(path, '', 'resource or service backend is required');
}

export function* validateReference(reference: TypedLocalObjectReference, path: string): Errors {
  if (reference.apiGroup !== undefined) yield* dnsSubdomain(`${path}.apiGroup`, reference.apiGroup);
  for (const field of ['kind', 'name'] as const) {
    yield* requiredAs(pathSegment, `${path}.${field}`, reference[field]);
  }
}

function* validateIngressStatus({ status }: Ingress, old: Ingress): Errors {
  const known = reportedAddresses(old);
  for (const [{ ip, hostname }, at] of withPaths(
    status?.loadBalancer?.ingress,
    'status.loadBalancer.ingress',
  )) {
    if (ip) yield* ipAddress(`${at}.ip`, ip, known);
    yield* validateHostname(hostname, `${at}.hostname`);
  }
}

function* ingressWarnings({ metadata, spec }: Ingress): Iterable<string> {
  if (metadata.annotations?.[OLD_CLASS] !== undefined && spec?.ingressClassName === undefined)
    yield `annotation "${OLD_CLASS}" is deprecated, please use 'spec.ingressClassName' instead`;
}
