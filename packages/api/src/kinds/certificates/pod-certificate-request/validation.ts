/** Validates the PodCertificateRequests that kubelets create. */
import { constants, type KeyObject, verify } from 'node:crypto';
import { attempt } from '@kubelab/component-base';
import { invalid, OMITTED, required, tooLong } from '../../../field-errors.ts';
import type {
  CertificatesV1beta1PodCertificateRequestSpec as PodCertificateRequestSpec,
  PodCertificateRequest,
} from '../../../generated/types.ts';
import type { ValidationOptions } from '../../../kind-rules.ts';
import { certificateRequestOfDer } from '../../../x509/certificate-request.ts';
import { publicKeyOf, weaknessOf } from '../../../x509/public-key.ts';
import { dnsSubdomain, type Errors, immutable } from '../../shared/checks.ts';
import { validateUserAnnotations } from '../../shared/labels.ts';
import { validateSignerName } from '../../shared/signer-names.ts';
import { validatePodCertificateOutcome } from './status.ts';

const UID_BYTES_MAX = 128;
const KEY_BYTES_MAX = 10 * 1024;
const HOUR_SECONDS = 3600;
const DAY_SECONDS = 24 * HOUR_SECONDS;

const REQUEST = 'spec.stubPKCS10Request';
const PUBLIC_KEY = 'spec.pkixPublicKey';
const PROOF = 'spec.proofOfPossession';

export function* validatePodCertificateRequest(
  request: PodCertificateRequest,
  old?: PodCertificateRequest,
  subresource?: string,
  { nowMs }: ValidationOptions = {},
): Errors {
  if (old === undefined) yield* validateSpec(request.spec);
  else if (subresource === 'status') yield* validatePodCertificateOutcome(request, old, nowMs);
  else yield* immutable('spec', request.spec, old.spec);
}

function* validateSpec(spec: PodCertificateRequestSpec): Errors {
  yield* validateSignerName('spec.signerName', spec.signerName);
  yield* validateUserAnnotations(spec.unverifiedUserAnnotations, 'spec.unverifiedUserAnnotations');
  for (const owner of ['pod', 'serviceAccount', 'node'] as const) {
    yield* dnsSubdomain(`spec.${owner}Name`, spec[`${owner}Name`] ?? '');
    const uid = spec[`${owner}UID`] ?? '';
    if (uid === '') yield invalid(`spec.${owner}UID`, uid, 'must not be empty');
    if (uid.length > UID_BYTES_MAX) yield tooLong(`spec.${owner}UID`, UID_BYTES_MAX);
  }
  const { maxExpirationSeconds: seconds, signerName } = spec;
  if (seconds === undefined) {
    yield required('spec.maxExpirationSeconds', 'must be set');
    return;
  }
  const isKubernetes = /^([^/]+\.)?kubernetes\.io\//.test(signerName);
  const secondsMax = isKubernetes ? DAY_SECONDS : 91 * DAY_SECONDS;
  if (seconds < HOUR_SECONDS || seconds > secondsMax)
    yield invalid(
      'spec.maxExpirationSeconds',
      seconds,
      `must be in the range [${HOUR_SECONDS}, ${secondsMax}]`,
    );
  yield* validateKey(spec);
}

/**
 * Validates the public key, which normally arrives in a self-signed PKCS #10 request. v1beta1 also accepts
 * the bare key, with a signature of the pod's UID.
 */
function* validateKey(spec: PodCertificateRequestSpec): Errors {
  const request = bytesOf(spec.stubPKCS10Request);
  const publicKey = bytesOf(spec.pkixPublicKey);
  const proof = bytesOf(spec.proofOfPossession);
  if (request.length > 0 && publicKey.length === 0 && proof.length === 0) yield* validateStub(request);
  else if (request.length === 0 && publicKey.length > 0 && proof.length > 0)
    yield* validateProof(publicKey, proof, spec.podUID);
  else {
    const why = 'exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set';
    yield invalid('spec', OMITTED, why);
  }
}

/** Validates the key and signature of a PKCS #10 request. Its subject is ignored. */
function* validateStub(der: Buffer): Errors {
  if (der.length > KEY_BYTES_MAX) {
    yield tooLong(REQUEST, KEY_BYTES_MAX);
    return;
  }
  const request = attempt(() => certificateRequestOfDer(der));
  if (request === undefined) {
    yield invalid(REQUEST, OMITTED, 'must be a valid PKCS#10 CSR');
    return;
  }
  const weakness = weaknessOf(request.publicKey, { allowsMlDsa: true });
  if (weakness !== undefined) yield invalid(REQUEST, weakness.value ?? OMITTED, weakness.why);
  else if (request.signatureProblem() !== undefined) yield invalid(REQUEST, OMITTED, 'invalid signature');
}

function* validateProof(publicKey: Buffer, proof: Buffer, podUID: string): Errors {
  for (const [field, bytes] of [
    [PUBLIC_KEY, publicKey],
    [PROOF, proof],
  ] as const) {
    if (bytes.length <= KEY_BYTES_MAX) continue;
    yield tooLong(field, KEY_BYTES_MAX);
    return;
  }
  const found = attempt(() => ({ key: publicKeyOf(publicKey) }));
  if (found?.key === undefined) {
    yield invalid(PUBLIC_KEY, publicKey.toString('base64'), 'must be a valid PKIX-serialized public key');
    return;
  }
  const weakness = weaknessOf(found.key, { allowsMlDsa: false });
  if (weakness !== undefined)
    yield invalid(PUBLIC_KEY, weakness.value ?? publicKey.toString('base64'), weakness.why);
  else if (!isSigned(podUID, found.key, proof))
    yield invalid(PROOF, OMITTED, 'could not verify proof-of-possession signature');
}

function isSigned(text: string, key: KeyObject, signature: Buffer): boolean {
  const isRsa = key.asymmetricKeyType === 'rsa';
  const padding = isRsa ? { padding: constants.RSA_PKCS1_PSS_PADDING } : {};
  const hash = key.asymmetricKeyType === 'ed25519' ? null : 'sha256';
  return attempt(() => verify(hash, Buffer.from(text), { key, ...padding }, signature)) === true;
}

function bytesOf(base64: string | undefined): Buffer {
  return Buffer.from(base64 ?? '', 'base64');
}
