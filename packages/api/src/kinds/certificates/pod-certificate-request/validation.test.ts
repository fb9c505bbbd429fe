import assert from 'node:assert/strict';
import { createPrivateKey, createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import { suite, test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { signCertificateRequest } from '@kubelab/pki/certificate-request';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { fieldErrorMessage } from '../../../field-errors.ts';
import type { PodCertificateRequest, PodCertificateRequestStatus } from '../../../generated/types.ts';
import { pemBlocks } from '../../../x509/pem.ts';
import { validatePodCertificateRequest } from './validation.ts';

const NOW_MS = Date.parse('2026-05-01T10:00:00Z');
const HOUR_MS = 3_600_000;
/** The lab's certificate authority backdates certificates by this much. */
const SKEW_MS = 300_000;

const metadata = { name: 'x', namespace: 'ns', uid: 'u', resourceVersion: '1', creationTimestamp: 't' };

const stub = (pem: string) => [...pemBlocks(pem)][0]?.bytes.toString('base64') ?? '';
const { request, key } = await createCertificateRequest({ commonName: 'any' });

function withSpec(more: object, status?: PodCertificateRequestStatus): PodCertificateRequest {
  const spec = {
    signerName: 'kubernetes.io/kube-apiserver-client-pod',
    maxExpirationSeconds: 86_400,
    podName: 'p',
    podUID: '1',
    serviceAccountName: 's',
    serviceAccountUID: '2',
    nodeName: 'n',
    nodeUID: '3',
    stubPKCS10Request: stub(request),
    ...more,
  };
  return { metadata, spec, ...(status !== undefined && { status }) };
}

const messages = (errors: Iterable<Parameters<typeof fieldErrorMessage>[0]>) =>
  [...errors].map(fieldErrorMessage).join('\n');

suite('PodCertificateRequest spec', () => {
  const of = (more: object) => messages(validatePodCertificateRequest(withSpec(more)));

  test("the requester's identity and the certificate's lifetime are validated", () => {
    assert.equal(of({}), '');
    assert.match(of({ maxExpirationSeconds: 90_000 }), /must be in the range \[3600, 86400\]/);
    assert.equal(of({ signerName: 'example.com/a', maxExpirationSeconds: 90_000 }), '');
    assert.match(of({ podUID: '' }), /spec.podUID: Invalid value: "": must not be empty/);
    assert.match(of({ signerName: 'a' }), /must be a fully qualified domain and path/);
    assert.equal(of({ unverifiedUserAnnotations: { 'acme.io/a': 'any text' } }), '');
    assert.equal(
      of({ unverifiedUserAnnotations: { a: '' } }),
      'spec.unverifiedUserAnnotations: Invalid value: "a": must be a domain-prefixed key (such as "acme.io/foo")',
    );
    assert.match(
      of({ unverifiedUserAnnotations: { a: '', 'b c/d': '' } }),
      /domain-prefixed.*\n.*prefix part/,
    );
  });

  test('stubPKCS10Request must be a valid, self-signed PKCS#10 request', () => {
    const field = 'spec.stubPKCS10Request: ';
    assert.equal(of({ stubPKCS10Request: 'AAAA' }), `${field}Invalid value: must be a valid PKCS#10 CSR`);
    const long = Buffer.alloc(10 * 1024 + 1).toString('base64');
    assert.equal(of({ stubPKCS10Request: long }), `${field}Too long: may not be more than 10240 bytes`);
    const damaged = Buffer.from(stub(request), 'base64');
    damaged.writeUInt8(damaged.readUInt8(damaged.length - 1) ^ 1, damaged.length - 1);
    const wrong = of({ stubPKCS10Request: damaged.toString('base64') });
    assert.equal(wrong, `${field}Invalid value: invalid signature`);
  });

  test("older kubelets can send a public key and a signature of the pod's UID", () => {
    const keys = generateKeyPairSync('ed25519');
    const pkixPublicKey = keys.publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
    const proof = (text: string) => sign(null, Buffer.from(text), keys.privateKey).toString('base64');
    const old = { stubPKCS10Request: undefined, pkixPublicKey, proofOfPossession: proof('1') };
    assert.equal(of(old), '');
    assert.equal(
      of({ ...old, proofOfPossession: proof('2') }),
      'spec.proofOfPossession: Invalid value: could not verify proof-of-possession signature',
    );
    const both = /exactly one of \(stubPKCS10Request\) or \(pkixPublicKey, proofOfPossession\) must be set/;
    assert.match(of({ ...old, stubPKCS10Request: stub(request) }), both);
    assert.match(of({ stubPKCS10Request: undefined }), both);
    const p256 = createPublicKey(createPrivateKey(key)).export({ type: 'spki', format: 'der' });
    const ecProof = sign('sha256', Buffer.from('1'), createPrivateKey(key)).toString('base64');
    assert.equal(of({ ...old, pkixPublicKey: p256.toString('base64'), proofOfPossession: ecProof }), '');
  });

  test('the spec is immutable', () => {
    const changed = validatePodCertificateRequest(withSpec({ podName: 'q' }), withSpec({}));
    assert.match(messages(changed), /^spec: Invalid value: .*field is immutable$/);
  });
});

suite('PodCertificateRequest status', async () => {
  const authority = await createAuthority('signer', NOW_MS);
  const issue = (pem: string, hours: number) =>
    signCertificateRequest(authority, pem, {
      usages: ['client auth'],
      nowMs: NOW_MS + SKEW_MS,
      validMs: hours * HOUR_MS - SKEW_MS,
    });
  const timeText = (ms: number) => new Date(ms).toISOString().replace('.000', '');
  const condition = (type: string, more: object = {}) => ({
    type,
    status: 'True',
    reason: 'Any',
    message: '',
    lastTransitionTime: timeText(NOW_MS),
    ...more,
  });
  const chain = await issue(request, 24);
  const issued: PodCertificateRequestStatus = {
    conditions: [condition('Issued')],
    certificateChain: chain + authority.cert,
    notBefore: timeText(NOW_MS),
    notAfter: timeText(NOW_MS + 24 * HOUR_MS),
    beginRefreshAt: timeText(NOW_MS + 12 * HOUR_MS),
  };
  const of = (status: PodCertificateRequestStatus, old?: PodCertificateRequestStatus, spec: object = {}) => {
    const options = { nowMs: NOW_MS + 1000 };
    const found = validatePodCertificateRequest(
      withSpec(spec, status),
      withSpec(spec, old),
      'status',
      options,
    );
    return messages(found).replaceAll(/"-----BEGIN[^"]*"/g, '…');
  };

  test('a PodCertificateRequest can have only one of Issued, Denied and Failed, and its status is then immutable', () => {
    assert.equal(of(issued), '');
    assert.equal(of({ conditions: [condition('Denied')] }), '');
    assert.match(
      of({ conditions: [condition('Denied'), condition('Failed')] }),
      /^status\.conditions\[1\]\.type: Invalid value: "Failed": There may be at most one condition with type/,
    );
    assert.match(
      of({ conditions: [condition('Mine')] }),
      /Unsupported value: "Mine": supported values: "Issued"/,
    );
    assert.match(
      of({ conditions: [condition('Denied', { status: 'False' })] }),
      /Unsupported value: "False"/,
    );
    assert.match(
      of({ conditions: [condition('Denied', { reason: 'a b' })] }),
      /status\.conditions\[0\]\.reason: Invalid value: "a b": a condition reason must start with/,
    );
    const final = 'status: Invalid value: immutable after PodCertificateRequest is issued, denied, or failed';
    assert.equal(of({ conditions: [condition('Denied')] }, issued), final);
    assert.equal(of(issued, issued), '');
    assert.match(
      of({ ...issued, conditions: [condition('Failed')] }),
      /non-condition status fields must be empty/,
    );
    assert.match(of({ certificateChain: chain }), /status is immutable unless transitioning to "Issued"/);
  });

  test('status.certificateChain must be valid PEM and begin with a certificate for the requested public key', async () => {
    const chainOf = (certificateChain: string) => of({ ...issued, certificateChain });
    const at = 'status.certificateChain: Invalid value: ';
    assert.equal(chainOf(''), `${at}"": issued certificate chain must contain at least one certificate`);
    const other = await createCertificateRequest({ commonName: 'other' });
    assert.match(chainOf(await issue(other.request, 24)), /was not issued to the requested public key$/);
    assert.match(chainOf(chain + request), /must consist entirely of CERTIFICATE PEM blocks$/);
    const empty = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
    assert.match(chainOf(empty), /leaf certificate does not parse as valid X.509$/);
    assert.match(chainOf(chain + empty), /intermediate certificate does not parse as valid X.509$/);
    assert.match(chainOf(chain.repeat(200)), /Too long: may not be more than 102400 bytes/);
  });

  test('the timestamps in the status must match the certificate, and its lifetime must be at least an hour', async () => {
    assert.match(
      of({ ...issued, notBefore: timeText(NOW_MS + 1000) }),
      /^status.notBefore: .*encoded in the leaf/,
    );
    assert.match(of({ ...issued, notAfter: timeText(NOW_MS) }), /^status.notAfter: .*encoded in the leaf/);
    assert.match(
      of({ ...issued, beginRefreshAt: timeText(NOW_MS) }),
      /at least 10 minutes after status.notBefore/,
    );
    assert.match(
      of({ ...issued, beginRefreshAt: issued.notAfter }),
      /at least 10 minutes before status.notAfter/,
    );
    assert.match(
      of({ ...issued, beginRefreshAt: undefined }),
      /^status.beginRefreshAt: Required value: must be/,
    );
    const short = { certificateChain: await issue(request, 0.5), notAfter: timeText(NOW_MS + 0.5 * HOUR_MS) };
    assert.equal(
      of({ ...issued, ...short }),
      'status.certificateChain: Invalid value: 1800000000000: leaf certificate lifetime must be >= 1 hour',
    );
    assert.match(
      of(issued, undefined, { maxExpirationSeconds: 3600 }),
      /lifetime must be <= spec.maxExpirationSeconds \(3600\)/,
    );
  });
});
