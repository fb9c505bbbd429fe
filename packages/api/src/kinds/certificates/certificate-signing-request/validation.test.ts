import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { fieldErrorMessage } from '../../../field-errors.ts';
import type { CertificateSigningRequest, CertificateSigningRequestStatus } from '../../../generated/types.ts';
import { validateCertificateSigningRequest } from './validation.ts';

const metadata = { name: 'x', uid: 'u', resourceVersion: '1', creationTimestamp: 't' };
const base64 = (text: string) => Buffer.from(text).toString('base64');
const { request } = await createCertificateRequest({ commonName: 'jane' });

function csr(more: object = {}, status?: CertificateSigningRequestStatus): CertificateSigningRequest {
  const spec = { request: base64(request), signerName: 'example.com/a', usages: ['client auth'], ...more };
  return { metadata, spec, ...(status !== undefined && { status }) };
}

suite('CertificateSigningRequest spec', () => {
  const of = (more: object) =>
    [...validateCertificateSigningRequest(csr(more))].map(fieldErrorMessage).join('\n');

  test('the request must have a valid signature and known usages', () => {
    assert.equal(of({}), '');
    assert.match(of({ request: base64('a') }), /PEM block type must be CERTIFICATE REQUEST$/);
    assert.equal(of({ usages: [] }), 'spec.usages: Required value');
    assert.match(of({ usages: ['client auth', 'flying'] }), /^spec.usages\[1\]: Unsupported value: "flying"/);
    assert.equal(of({ usages: ['any', 'any'] }), 'spec.usages[1]: Duplicate value: "any"');
    assert.match(of({ signerName: 'kubernetes.io/legacy-unknown' }), /legacy signerName is not allowed/);
    assert.match(of({ expirationSeconds: 599 }), /may not specify a duration less than 600 seconds/);
  });

  test('a signerName with several invalid DNS labels causes only one validation error', () => {
    assert.equal(of({ signerName: 'A.B/c' }).split('\n').length, 1);
  });
});

suite('CertificateSigningRequest status', async () => {
  const certificate = base64((await createAuthority('a', Date.now())).cert);
  const is = (...types: string[]) => types.map((type) => ({ type, status: 'True' }));
  const of = (
    subresource: string | undefined,
    status: CertificateSigningRequestStatus,
    old: CertificateSigningRequestStatus = {},
  ) =>
    [...validateCertificateSigningRequest(csr({}, status), csr({}, old), subresource)]
      .map(fieldErrorMessage)
      .join('\n');

  test('only approvers can approve or deny, and the decision is final', () => {
    assert.equal(of('approval', { conditions: is('Approved') }), '');
    const added = 'status.conditions: Forbidden: updates may not add a condition of type "Approved"';
    assert.equal(of('status', { conditions: is('Approved') }), added);
    assert.equal(
      of('approval', { conditions: [] }, { conditions: is('Denied') }),
      'status.conditions: Forbidden: updates may not remove a condition of type "Denied"',
    );
    assert.equal(
      of('approval', { conditions: is('Approved', 'Denied') }),
      'status.conditions: Invalid value: "{conditions[{\\"type\\": \\"Approved\\"}], conditions[{\\"type\\": \\"Denied\\"}]}": ' +
        'must specify at most one of: `conditions[{"type": "Approved"}]`, `conditions[{"type": "Denied"}]`',
    );
    assert.equal(
      of('approval', { conditions: [{ type: 'Approved', status: 'False' }] }),
      'status.conditions[0].status: Unsupported value: "False": supported values: "True"',
    );
    assert.match(
      of('status', { conditions: is('Mine', 'Mine') }),
      /^status.conditions\[1\].type: Duplicate value/,
    );
  });

  test('only signers can set the certificate, and only once', () => {
    assert.equal(of('status', { certificate }), '');
    assert.match(of('approval', { certificate }), /updates may not set certificate content$/);
    const again = of('status', { certificate: base64(`\n${request}`) }, { certificate });
    assert.match(again, /only CERTIFICATE PEM blocks are allowed, found "CERTIFICATE REQUEST"/);
    assert.match(again, /updates may not modify existing certificate content/);
    assert.match(
      of('status', { certificate: base64('a') }),
      /must contain at least one CERTIFICATE PEM block/,
    );
  });

  test('a status update is accepted if its only validation errors were already in the stored CSR', () => {
    const stored = { conditions: is('Approved', 'Denied', 'Approved'), certificate: base64('a') };
    assert.equal(of('status', { ...stored, conditions: [...stored.conditions, ...is('Mine')] }, stored), '');
  });
});
