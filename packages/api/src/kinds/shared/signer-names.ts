/**
 * Validates signer names and ClusterTrustBundle names. Used by the `certificates.k8s.io` kinds and by
 * projected volumes.
 */
import { invalid, required, tooLong } from '../../field-errors.ts';
import { dns1123LabelErrors, dns1123SubdomainErrors } from '../../names.ts';
import type { Errors } from './checks.ts';

const DOMAIN_BYTES_MAX = 253;
/** The maximum length of a signer name: a domain, a slash, a namespace, a dot and an object name. */
const SIGNER_NAME_BYTES_MAX = DOMAIN_BYTES_MAX + 1 + 63 + 1 + 253;

/** Validates a signer name, which is a domain followed by one path segment, such as `example.com/signer`. */
export function* validateSignerName(field: string, name: string | undefined): Errors {
  if (!name) {
    yield required(field);
    return;
  }
  const [domain = '', path, ...rest] = name.split('/');
  if (path === undefined || rest.length > 0) {
    const form = "must be a fully qualified domain and path of the form 'example.com/signer-name'";
    yield invalid(field, name, form);
    return;
  }
  if (domain.length > DOMAIN_BYTES_MAX) yield tooLong(field, DOMAIN_BYTES_MAX);
  yield* validateLabels(field, domain, dns1123LabelErrors);
  if (!domain.includes('.'))
    yield invalid(field, domain, 'should be a domain with at least two segments separated by dots');
  yield* validateLabels(field, path, dns1123SubdomainErrors);
  if (name.length > SIGNER_NAME_BYTES_MAX) yield tooLong(field, SIGNER_NAME_BYTES_MAX);
}

/**
 * Validates the dot-separated labels of a name. Only the first invalid label is reported, to avoid repeating
 * the same messages.
 */
function* validateLabels(field: string, name: string, errorsOf: (label: string) => string[]): Errors {
  for (const label of name.split('.')) {
    const errors = errorsOf(label);
    for (const error of errors) yield invalid(field, name, `validating label "${label}": ${error}`);
    if (errors.length > 0) return;
  }
}

/**
 * Validates the name of a ClusterTrustBundle. If the bundle has a signer, its name must begin with the
 * signer's name.
 */
export function trustBundleNameErrors(name: string, signer: string | undefined): string[] {
  if (!signer) {
    if (name.includes(':')) return ['ClusterTrustBundle without signer name must not have ":" in its name'];
    return dns1123SubdomainErrors(name);
  }
  const prefix = `${signer.replaceAll('/', ':')}:`;
  if (!name.startsWith(prefix))
    return [`ClusterTrustBundle for signerName ${signer} must be named with prefix ${prefix}`];
  return dns1123SubdomainErrors(name.slice(prefix.length));
}
