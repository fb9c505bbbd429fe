/**
 * Validates CertificateSigningRequests, their approval, and the issued certificate
 * (`pkg/apis/certificates/validation`).
 */
import { attempt, errorMessage } from '@kubelab/component-base';
import {
  duplicate,
  forbidden,
  ifEnabled,
  invalid,
  required,
  unique,
  unlessEnabled,
  withPaths,
} from '../../../field-errors.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { type CertificateRequest, certificateRequestOfPem } from '../../../x509/certificate-request.ts';
import { certificateOfDer } from '../../../x509/certificate.ts';
import { pemBlocks } from '../../../x509/pem.ts';
import { isMlDsa } from '../../../x509/public-key.ts';
import { type Errors, oneOf, optionalOneOf } from '../../shared/checks.ts';
import { validateSignerName } from '../../shared/signer-names.ts';

const EXPIRATION_SECONDS_MIN = 600;
const LEGACY_SIGNER = 'kubernetes.io/legacy-unknown';
const DECISIONS = ['Approved', 'Denied'];
/** Condition types whose status must be `True`. */
const ONLY_TRUE = [...DECISIONS, 'Failed'];
const STATUSES = ['False', 'True', 'Unknown'];
const USAGES = [
  'any',
  'cert sign',
  'client auth',
  'code signing',
  'content commitment',
  'crl sign',
  'data encipherment',
  'decipher only',
  'digital signature',
  'email protection',
  'encipher only',
  'ipsec end system',
  'ipsec tunnel',
  'ipsec user',
  'key agreement',
  'key encipherment',
  'microsoft sgc',
  'netscape sgc',
  'ocsp signing',
  's/mime',
  'server auth',
  'signing',
  'timestamping',
];
/** An ML-DSA key can only sign. */
const ML_DSA_FORBIDDEN = [
  'data encipherment',
  'decipher only',
  'encipher only',
  'key agreement',
  'key encipherment',
];
const ML_DSA_ONE_OF = ['cert sign', 'content commitment', 'crl sign', 'digital signature'];

export function* validateCertificateSigningRequest(
  csr: CertificateSigningRequest,
  old?: CertificateSigningRequest,
  subresource?: string,
): Errors {
  // The spec is immutable, so an update only needs its status checked.
  if (old === undefined) yield* validateSpec(csr.spec);
  else {
    yield* validateConditions(csr, old);
    yield* validateCertificate(csr, old, subresource);
  }
}

function* validateSpec(spec: CertificateSigningRequest['spec']): Errors {
  const { request, problem } = readRequest(spec.request ?? '');
  if (problem !== undefined) yield invalid('spec.request', spec.request, problem);
  const usages = spec.usages ?? [];
  if (usages.length === 0) yield required('spec.usages');
  for (const [usage, at] of withPaths(usages, 'spec.usages')) yield* optionalOneOf(at, usage, USAGES);
  const seen = new Set<string>();
  for (const [usage, at] of withPaths(usages, 'spec.usages')) yield* unique(at, usage, seen);
  if (problem === undefined && isMlDsa(request?.publicKey)) {
    const unsupported = invalid('spec.request', spec.request, 'ML-DSA keys cannot be used for requests');
    yield* unlessEnabled('CertificateSigningRequestMLDSA', [unsupported]);
    yield* ifEnabled('CertificateSigningRequestMLDSA', validateMlDsaUsages(usages));
  }
  if (spec.signerName === LEGACY_SIGNER) {
    const why = 'the legacy signerName is not allowed via this API version';
    yield invalid('spec.signerName', spec.signerName, why);
  } else yield* validateSignerName('spec.signerName', spec.signerName);
  if (spec.expirationSeconds !== undefined && spec.expirationSeconds < EXPIRATION_SECONDS_MIN) {
    const why = 'may not specify a duration less than 600 seconds (10 minutes)';
    yield invalid('spec.expirationSeconds', spec.expirationSeconds, why);
  }
}

function readRequest(base64: string): { request?: CertificateRequest; problem: string | undefined } {
  try {
    const request = certificateRequestOfPem(Buffer.from(base64, 'base64').toString('latin1'));
    return { request, problem: request.signatureProblem() };
  } catch (error) {
    return { problem: errorMessage(error) };
  }
}

function* validateMlDsaUsages(usages: readonly string[]): Errors {
  const when = 'When using ML-DSA keys';
  for (const [usage, at] of withPaths(usages, 'spec.usages'))
    if (ML_DSA_FORBIDDEN.includes(usage))
      yield invalid(at, usage, `${when}, the usages [${ML_DSA_FORBIDDEN.join(' ')}] are not allowed`);
  if (!usages.some((usage) => ML_DSA_ONE_OF.includes(usage)))
    yield invalid(
      'spec.usages',
      usages,
      `${when}, at least one of [${ML_DSA_ONE_OF.join(' ')}] usages are required`,
    );
}

type Conditions = readonly CertificateSigningRequestCondition[];

function ofType(conditions: Conditions, type: string): Conditions {
  return conditions.filter((condition) => condition.type === type);
}

/** Validates the status conditions, tolerating errors that the stored object already has. */
function* validateConditions(csr: CertificateSigningRequest, old: CertificateSigningRequest): Errors {
  const field = 'status.conditions';
  const conditions = csr.status?.conditions ?? [];
  const before = old.status?.conditions ?? [];
  const typesBefore = new Set(before.map(({ type }) => type));
  const hadDuplicates = typesBefore.size < before.length;
  const seen = new Set<string>();
  for (const [{ type, status }, at] of withPaths(conditions, field)) {
    if (!type && !typesBefore.has('')) yield required(`${at}.type`);
    yield* oneOf(`${at}.status`, status, ONLY_TRUE.includes(type) ? ['True'] : STATUSES);
    if (seen.has(type) && !hadDuplicates) yield duplicate(`${at}.type`, type);
    seen.add(type);
  }
  if (DECISIONS.every((type) => seen.has(type)) && !DECISIONS.every((type) => typesBefore.has(type))) {
    const both = DECISIONS.map((type) => `conditions[{"type": "${type}"}]`);
    const names = both.map((name) => `\`${name}\``).join(', ');
    yield invalid(field, `{${both.join(', ')}}`, `must specify at most one of: ${names}`);
  }
  for (const type of ONLY_TRUE)
    if (ofType(conditions, type).length < ofType(before, type).length)
      yield forbidden(field, `updates may not remove a condition of type "${type}"`);
}

/**
 * Checks that a request is approved or denied only through the `approval` subresource. Also checks that the
 * certificate is set only through the `status` subresource, and never changes once it is set.
 */
function* validateCertificate(
  csr: CertificateSigningRequest,
  old: CertificateSigningRequest,
  subresource: string | undefined,
): Errors {
  if (subresource !== 'approval') {
    for (const type of DECISIONS) {
      const now = ofType(csr.status?.conditions ?? [], type);
      const before = ofType(old.status?.conditions ?? [], type);
      if (now.length > before.length)
        yield forbidden('status.conditions', `updates may not add a condition of type "${type}"`);
      else if (now.length === before.length && !semanticEqual(now, before))
        yield forbidden('status.conditions', `updates may not modify a condition of type "${type}"`);
    }
  }
  const certificate = csr.status?.certificate ?? '';
  const before = old.status?.certificate ?? '';
  if (certificate === before) return;
  const problem = certificateProblem(certificate);
  if (problem !== undefined && certificateProblem(before) === undefined)
    yield invalid('status.certificate', '<certificate data>', problem);
  if (subresource !== 'status')
    yield forbidden('status.certificate', 'updates may not set certificate content');
  else if (before !== '')
    yield forbidden('status.certificate', 'updates may not modify existing certificate content');
}

function certificateProblem(base64: string): string | undefined {
  if (base64 === '') return undefined;
  const blocks = [...pemBlocks(Buffer.from(base64, 'base64').toString('latin1'))];
  for (const { type, hasHeaders, bytes } of blocks) {
    if (type !== 'CERTIFICATE')
      return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(type)}`;
    if (hasHeaders) return 'no PEM block headers are permitted';
    if (bytes.length === 0) return 'found CERTIFICATE PEM block containing 0 certificates';
    if (attempt(() => certificateOfDer(bytes)) === undefined) return 'x509: malformed certificate';
  }
  return blocks.length === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined;
}
