/** Validates names of signers, and their trust bundles. */
import { invalid, required, tooLong } from '../field-errors.ts';
import type { ClusterTrustBundle } from '../generated/types.ts';
import { because, type Errors, immutable } from '../kinds/shared/checks.ts';
import { dns1123LabelErrors, dns1123SubdomainErrors } from '../names.ts';
import { attempt } from '../x509/attempt.ts';
import { certificateOfDer } from '../x509/certificate.ts';
import { type PemBlock, pemBlocks } from '../x509/pem.ts';

const TRUST_BUNDLE_BYTES_MAX = 1024 * 1024;
const DOMAIN_BYTES_MAX = 253;
/** Longest domain, a slash, a namespace, a dot and a name. */
const SIGNER_NAME_BYTES_MAX = DOMAIN_BYTES_MAX + 1 + 63 + 1 + 253;

/** `example.com/signer`: a domain and one more segment. */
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

/** Only reports the first wrong label, because the messages for others would be the same. */
function* validateLabels(field: string, name: string, errorsOf: (label: string) => string[]): Errors {
  for (const label of name.split('.')) {
    const errors = errorsOf(label);
    for (const error of errors) yield invalid(field, name, `validating label "${label}": ${error}`);
    if (errors.length > 0) return;
  }
}

export function* validateClusterTrustBundle(
  { metadata, spec }: ClusterTrustBundle,
  old?: ClusterTrustBundle,
): Errors {
  yield* because('metadata.name', metadata.name, trustBundleNameErrors(metadata.name, spec.signerName));
  if (spec.signerName) yield* validateSignerName('spec.signerName', spec.signerName);
  if (spec.trustBundle !== old?.spec.trustBundle) yield* validateTrustBundle(spec.trustBundle);
  if (old !== undefined) yield* immutable('spec.signerName', spec.signerName, old.spec.signerName);
}

/** The name of a signer's bundle begins with the signer's name. */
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

function* validateTrustBundle(text = ''): Errors {
  const field = 'spec.trustBundle';
  if (text.length > TRUST_BUNDLE_BYTES_MAX) {
    yield tooLong(field, TRUST_BUNDLE_BYTES_MAX);
    return;
  }
  const wrong = (why: string) => invalid(field, '<value omitted>', why);
  const anchors = new Map<string, number[]>();
  let isWrong = false;
  for (const [index, block] of [...pemBlocks(text)].entries()) {
    const why = anchorProblem(block);
    if (why !== undefined) {
      isWrong = true;
      yield wrong(`entry ${index} ${why}`);
    }
    const key = block.bytes.toString('latin1');
    anchors.set(key, [...(anchors.get(key) ?? []), index]);
  }
  if (isWrong) return;
  if (anchors.size === 0) yield wrong('at least one trust anchor must be provided');
  for (const indices of anchors.values())
    if (indices.length > 1) yield wrong(`duplicate trust anchor (indices [${indices.join(' ')}])`);
}

function anchorProblem({ type, hasHeaders, bytes }: PemBlock): string | undefined {
  if (type !== 'CERTIFICATE') return `has bad block type: ${type}`;
  if (hasHeaders) return 'has PEM block headers';
  const certificate = attempt(() => certificateOfDer(bytes));
  if (certificate === undefined) return 'does not parse as X.509';
  return certificate.ca ? undefined : 'does not have the CA bit set';
}
