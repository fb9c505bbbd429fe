import { attempt } from '@kubelab/component-base';
import { invalid, tooLong } from '../../field-errors.ts';
import type { ClusterTrustBundle } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { pathSegmentErrors } from '../../names.ts';
import { certificateOfDer, hasCaBit } from '../../x509/certificate.ts';
import { type PemBlock, pemBlocks } from '../../x509/pem.ts';
import { because, type Errors, unchanged } from '../shared/checks.ts';
import { trustBundleNameErrors, validateSignerName } from '../shared/signer-names.ts';
import { columns, NONE } from '../shared/table.ts';
import { signerFields } from './fields.ts';

const TRUST_BUNDLE_BYTES_MAX = 1024 * 1024;

export const clusterTrustBundleRules: KindRules<ClusterTrustBundle> = {
  // Only check that the name is a valid path segment. `trustBundleNameErrors` checks the rest, which depends
  // on the signer.
  nameErrors: pathSegmentErrors,
  allowsUnconditionalUpdate: false,
  desiredState: ({ spec }) => spec,
  validate: validateClusterTrustBundle,
  fields: signerFields,
  printer: {
    columns: columns('Name', 'SignerName'),
    cells: ({ metadata, spec }) => [metadata.name, spec.signerName || NONE],
  },
};

function* validateClusterTrustBundle(
  { metadata, spec }: ClusterTrustBundle,
  old?: ClusterTrustBundle,
): Errors {
  yield* because('metadata.name', metadata.name, trustBundleNameErrors(metadata.name, spec.signerName));
  if (spec.signerName) yield* validateSignerName('spec.signerName', spec.signerName);
  if (spec.trustBundle !== old?.spec.trustBundle) yield* validateTrustBundle(spec.trustBundle);
  if (old !== undefined) yield* unchanged('spec.signerName', spec.signerName, old.spec.signerName);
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
  return hasCaBit(certificate) ? undefined : 'does not have the CA bit set';
}
