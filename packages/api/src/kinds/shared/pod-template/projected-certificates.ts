/**
 * Validates the certificates that a projected volume may contain: a signer's trust anchors, and a certificate
 * for the pod itself.
 */
import {
  ifEnabled,
  invalid,
  notSupported,
  ratcheted,
  required,
  unlessEnabled,
} from '../../../field-errors.ts';
import type { ClusterTrustBundleProjection, PodCertificateProjection } from '../../../generated/types.ts';
import { type Errors, userId } from '../checks.ts';
import { validateLabelSelector, validateUserAnnotations } from '../labels.ts';
import { trustBundleNameErrors, validateSignerName } from '../signer-names.ts';
import { unreservedPath } from './file-paths.ts';

export function* validateTrustBundleSource(source: ClusterTrustBundleProjection, path: string): Errors {
  const { name, signerName, labelSelector, path: file } = source;
  if (name !== undefined && signerName !== undefined)
    yield invalid(path, source, 'only one of name and signerName may be used');
  else if (name !== undefined) {
    if (name === '') yield required(`${path}.name`, 'must be a valid object name');
    const end = name.lastIndexOf(':');
    const signer = end < 0 ? undefined : name.slice(0, end).replaceAll(':', '/');
    for (const why of trustBundleNameErrors(name, signer))
      yield invalid(`${path}.name`, name, `not a valid clustertrustbundlename: ${why}`);
    if (labelSelector !== undefined) {
      const why = 'labelSelector must be unset if name is specified';
      yield invalid(`${path}.labelSelector`, labelSelector, why);
    }
  } else if (signerName !== undefined) {
    if (signerName === '') yield required(`${path}.signerName`, 'must be a valid signer name');
    yield* validateSignerName(`${path}.signerName`, signerName);
    yield* validateLabelSelector(labelSelector, `${path}.labelSelector`);
  } else yield required(path, 'either name or signerName must be specified');
  if (!file) yield required(`${path}.path`);
  else yield* unreservedPath(file, `${path}.path`);
  yield* userId(`${path}.user`, source.user);
}

const KEY_TYPES = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519'];
const ML_DSA_KEY_TYPES = ['MLDSA44', 'MLDSA65', 'MLDSA87'];
const HOUR_SECONDS = 3600;
const DAY_SECONDS = 24 * HOUR_SECONDS;
const EXPIRATION_DAYS_MAX = 91;

function* validateKeyType(type: string, path: string): Errors {
  if (KEY_TYPES.includes(type)) return;
  const withoutMlDsa = unlessEnabled('PodCertificateMLDSA', [notSupported(path, type, KEY_TYPES)]);
  if (ML_DSA_KEY_TYPES.includes(type)) return yield* ratcheted(withoutMlDsa);
  yield* withoutMlDsa;
  yield* ifEnabled('PodCertificateMLDSA', [notSupported(path, type, [...KEY_TYPES, ...ML_DSA_KEY_TYPES])]);
}

export function* validatePodCertificateSource(source: PodCertificateProjection, path: string): Errors {
  const { signerName, keyType, maxExpirationSeconds: seconds } = source;
  yield* validateSignerName(`${path}.signerName`, signerName);
  yield* ratcheted(validateUserAnnotations(source.userAnnotations, `${path}.userAnnotations`));
  yield* userId(`${path}.user`, source.user);
  yield* validateKeyType(keyType, `${path}.keyType`);
  const at = `${path}.maxExpirationSeconds`;
  // Signers in the `kubernetes.io` domain issue certificates that are valid for at most one day.
  const isOwn = /^([^/]+\.)?kubernetes\.io\//.test(signerName);
  const secondsMax = isOwn ? DAY_SECONDS : EXPIRATION_DAYS_MAX * DAY_SECONDS;
  if (seconds !== undefined && seconds < HOUR_SECONDS)
    yield invalid(at, seconds, `if provided, maxExpirationSeconds must be >= ${HOUR_SECONDS}`);
  if (seconds !== undefined && seconds > secondsMax)
    yield invalid(at, seconds, `if provided, maxExpirationSeconds must be <= ${secondsMax}`);
  const fields = ['credentialBundlePath', 'keyPath', 'certificateChainPath'] as const;
  for (const field of fields) if (source[field]) yield* unreservedPath(source[field], `${path}.${field}`);
  if (fields.every((field) => !source[field]))
    yield required(path, 'specify at least one of credentialBundlePath, keyPath, and certificateChainPath');
}
