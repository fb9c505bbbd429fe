/** Validates the status that a signer writes to a PodCertificateRequest. */
import type { KeyObject, X509Certificate } from 'node:crypto';
import { attempt } from '@kubelab/component-base';
import { type FieldError, invalid, notSupported, OMITTED, tooLong } from '../../../field-errors.ts';
import type {
  CertificatesV1beta1PodCertificateRequestSpec as PodCertificateRequestSpec,
  PodCertificateRequest,
  PodCertificateRequestStatus,
} from '../../../generated/types.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { certificateRequestOfDer } from '../../../x509/certificate-request.ts';
import { certificateOfDer, namesOfCertificate } from '../../../x509/certificate.ts';
import { isEmailAddress } from '../../../x509/email-address.ts';
import { pemBlocks } from '../../../x509/pem.ts';
import { publicKeyOf } from '../../../x509/public-key.ts';
import { type Errors, present } from '../../shared/checks.ts';
import { validateConditions } from '../../shared/conditions.ts';

const CHAIN_BYTES_MAX = 100 * 1024;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const OUTCOMES = ['Issued', 'Denied', 'Failed'];
const CHAIN = 'status.certificateChain';

/**
 * Validates the outcome in the status (Issued, Denied or Failed). Once a request has an outcome, its status
 * is immutable.
 */
export function* validatePodCertificateOutcome(
  { status = {} }: PodCertificateRequest,
  old: PodCertificateRequest,
  nowMs: number | undefined,
): Errors {
  const wrong = [...validateVerdicts(status)];
  yield* wrong;
  if (wrong.length > 0) return;
  const outcome = outcomeOf(status);
  const unlessEqual = (wanted: PodCertificateRequestStatus, why: string) =>
    semanticEqual(status, wanted) ? [] : [invalid('status', OMITTED, why)];
  if (outcomeOf(old.status) !== undefined) {
    const why = 'immutable after PodCertificateRequest is issued, denied, or failed';
    yield* unlessEqual(old.status ?? {}, why);
  } else if (outcome === 'Issued') {
    // The checks build on one another, so only the first problem is reported.
    yield* issuedProblem(status, old.spec, nowMs);
  } else if (outcome !== undefined) {
    const why = 'non-condition status fields must be empty when denying or failing the PodCertificateRequest';
    yield* unlessEqual({ conditions: status.conditions }, why);
  } else {
    const why = 'status is immutable unless transitioning to "Issued", "Denied", or "Failed"';
    yield* unlessEqual(old.status ?? {}, why);
  }
}

function outcomeOf(status: PodCertificateRequestStatus | undefined): string | undefined {
  return status?.conditions?.find(({ type }) => OUTCOMES.includes(type))?.type;
}

function* validateVerdicts({ conditions = [] }: PodCertificateRequestStatus): Errors {
  let outcomeCount = 0;
  for (const [index, { type, status }] of conditions.entries()) {
    const at = `status.conditions[${index}]`;
    if (!OUTCOMES.includes(type)) {
      yield notSupported(`${at}.type`, type, OUTCOMES);
      continue;
    }
    outcomeCount += 1;
    if (outcomeCount > 1) {
      const why = 'There may be at most one condition with type "Issued", "Denied", or "Failed"';
      yield invalid(`${at}.type`, type, why);
    }
    if (status !== 'True') yield notSupported(`${at}.status`, status, ['True']);
  }
  yield* validateConditions(conditions, 'status.conditions');
}

function issuedProblem(
  status: PodCertificateRequestStatus,
  spec: PodCertificateRequestSpec,
  nowMs: number | undefined,
): readonly FieldError[] {
  const chain = status.certificateChain ?? '';
  if (Buffer.byteLength(chain) > CHAIN_BYTES_MAX) return [tooLong(CHAIN, CHAIN_BYTES_MAX)];
  const [first, ...others] = pemBlocks(chain);
  const wrong = (why: string) => [invalid(CHAIN, chain, why)];
  if (first === undefined) return wrong('issued certificate chain must contain at least one certificate');
  if ([first, ...others].some(({ type }) => type !== 'CERTIFICATE'))
    return wrong('issued certificate chain must consist entirely of CERTIFICATE PEM blocks');
  const leaf = attempt(() => certificateOfDer(first.bytes));
  if (leaf === undefined) return wrong('leaf certificate does not parse as valid X.509');
  const names = [...nameProblems(leaf)];
  if (requestedKey(spec)?.equals(leaf.publicKey) !== true)
    return [...names, ...wrong('leaf certificate was not issued to the requested public key')];
  const times = timeProblems(status, leaf, spec.maxExpirationSeconds ?? 0, nowMs);
  if (times.length > 0) return [...names, ...times];
  if (others.some(({ bytes }) => attempt(() => certificateOfDer(bytes)) === undefined))
    return [...names, ...wrong('intermediate certificate does not parse as valid X.509')];
  return names;
}

/**
 * Validates the leaf certificate's DNS names and email addresses, because clients reject certificates with
 * malformed names.
 */
function* nameProblems(leaf: X509Certificate): Errors {
  const { dnsNames, emailAddresses } = namesOfCertificate(leaf);
  for (const name of dnsNames) {
    if (name === '') yield invalid(CHAIN, name, 'leaf certificate should not contain empty DNSName');
    if (name.includes('..')) yield invalid(CHAIN, name, "leaf certificate's DNSName should not contain '..'");
    if (name.startsWith('.') || name.endsWith('.'))
      yield invalid(CHAIN, name, "leaf certificate's DNSName should not start or end with '.'");
  }
  for (const address of emailAddresses)
    if (!isEmailAddress(address))
      yield invalid(CHAIN, address, 'leaf certificate should not contain invalid EmailAddress');
}

function requestedKey({
  stubPKCS10Request,
  pkixPublicKey,
}: PodCertificateRequestSpec): KeyObject | undefined {
  return attempt(() =>
    stubPKCS10Request
      ? certificateRequestOfDer(Buffer.from(stubPKCS10Request, 'base64')).publicKey
      : publicKeyOf(Buffer.from(pkixPublicKey ?? '', 'base64')),
  );
}

function timeProblems(
  { notBefore, notAfter, beginRefreshAt }: PodCertificateRequestStatus,
  leaf: X509Certificate,
  secondsMax: number,
  nowMs: number | undefined,
): readonly FieldError[] {
  const agree = 'must be present and consistent with the issued certificate';
  const missing = [
    ...present('status.notBefore', notBefore, agree),
    ...present('status.notAfter', notAfter, agree),
    ...present(
      'status.beginRefreshAt',
      beginRefreshAt,
      'must be present and in the range [notbefore+10min, notafter-10min]',
    ),
  ];
  if (!notBefore || !notAfter || !beginRefreshAt) return missing;
  const [beginMs, endMs, refreshMs] = [notBefore, notAfter, beginRefreshAt].map((time) =>
    Date.parse(time),
  ) as [number, number, number];
  if (beginMs !== leaf.validFromDate.getTime()) {
    const why = 'must be set to the NotBefore time encoded in the leaf certificate';
    return [invalid('status.notBefore', notBefore, why)];
  }
  if (nowMs !== undefined && Math.abs(beginMs - nowMs) >= 5 * MINUTE_MS) {
    const why = "must be set to within 5 minutes of kube-apiserver's current time";
    return [invalid('status.notBefore', notBefore, why)];
  }
  if (endMs !== leaf.validToDate.getTime()) {
    const why = 'must be set to the NotAfter time encoded in the leaf certificate';
    return [invalid('status.notAfter', notAfter, why)];
  }
  // Report the lifetime in nanoseconds, as upstream's error messages do.
  const lifetime = (endMs - beginMs) * 1e6;
  if (endMs - beginMs < HOUR_MS)
    return [invalid(CHAIN, lifetime, 'leaf certificate lifetime must be >= 1 hour')];
  if (endMs - beginMs > secondsMax * 1000) {
    const why = `leaf certificate lifetime must be <= spec.maxExpirationSeconds (${secondsMax})`;
    return [invalid(CHAIN, lifetime, why)];
  }
  const wrongRefresh = (why: string) => [invalid('status.beginRefreshAt', beginRefreshAt, why)];
  if (refreshMs < beginMs + 10 * MINUTE_MS)
    return wrongRefresh('must be at least 10 minutes after status.notBefore');
  if (refreshMs > endMs - 10 * MINUTE_MS)
    return wrongRefresh('must be at least 10 minutes before status.notAfter');
  return [];
}
