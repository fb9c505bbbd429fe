import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { CertificateSigningRequest, getCondition, Node, type SubjectAccessReview } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { must, silentLogger } from '@kubelab/component-base';
import { createAuthority } from '@kubelab/pki';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { startHarness } from '../testing/harness.ts';
import { approvingController } from './approving.ts';
import { certificateCleaner } from './cleaner.ts';
import { signers } from './signers.ts';
import { signingController } from './signing.ts';

const NODE = 'system:node:n1';
const request = async (name: string, signer: string, wanted: object, usage: string) => {
  const asked = { commonName: NODE, organizations: ['system:nodes'], ...wanted };
  const pem = (await createCertificateRequest(asked)).request;
  return {
    metadata: { name },
    spec: {
      request: Buffer.from(pem).toString('base64'),
      signerName: `kubernetes.io/${signer}`,
      usages: ['digital signature', usage],
      username: NODE,
      groups: ['system:nodes'],
    },
  };
};

/** Wraps the client, so that `isAllowed` answers its SubjectAccessReviews. */
function reviewingWith(
  client: KubeClient,
  isAllowed: (spec: SubjectAccessReview['spec']) => boolean,
): KubeClient {
  const raw = (_verb: string, _path: string, { spec }: SubjectAccessReview) =>
    Promise.resolve({ status: { allowed: isAllowed(spec) } });
  return new Proxy(client, {
    get(target, key: keyof KubeClient) {
      const method: unknown = target[key];
      return key === 'raw' ? raw : typeof method === 'function' ? method.bind(target) : method;
    },
  });
}

test('valid kubelet CSRs are approved and signed, other CSRs wait for manual approval, and old CSRs are deleted', async (t) => {
  const client = await request('client', 'kube-apiserver-client-kubelet', {}, 'client auth');
  const serving = { dnsNames: ['n1'], ipAddresses: ['10.0.0.9'] };
  const own = await request('serving', 'kubelet-serving', serving, 'server auth');
  const foreign = await request('foreign', 'kubelet-serving', { ipAddresses: ['10.0.0.1'] }, 'server auth');
  const wrong = await request('wrong', 'kubelet-serving', {}, 'server auth');
  const reviewed: unknown[] = [];
  const authority = await createAuthority('kubernetes', Date.now());
  const harness = await startHarness(
    (deps) => {
      const reviewing = reviewingWith(deps.client, ({ resourceAttributes }) => {
        reviewed.push(resourceAttributes?.subresource);
        return true;
      });
      return [
        approvingController({ ...deps, client: reviewing }, { 'approve-kubelet-serving-certificates': true }),
        signingController(deps, { 'cluster-signing-duration': 24 * 3_600_000 }, authority),
        certificateCleaner(deps),
      ];
    },
    {
      prepare(fake) {
        const status = { addresses: [{ type: 'InternalIP', address: '10.0.0.9' }] };
        fake.seed(Node, { metadata: { name: 'n1' }, spec: {}, status });
        const approved = { conditions: [{ type: 'Approved', status: 'True' }] };
        fake.seed(CertificateSigningRequest, client, own, foreign, { ...wrong, status: approved });
      },
    },
  );
  t.after(harness.stop);
  const found = (name: string) =>
    harness.client.objects(CertificateSigningRequest).find(({ metadata }) => metadata.name === name);
  // Poll in real time, because signing is asynchronous and does not follow the fake clock.
  const isSigned = () =>
    Boolean(found('client')?.status?.certificate && found('serving')?.status?.certificate);
  for (let tries = 0; tries < 200 && !isSigned(); tries++) {
    await new Promise((resolve) => setTimeout(resolve, 10));
    await harness.quiet();
  }
  const certificate = new X509Certificate(Buffer.from(found('serving')?.status?.certificate ?? '', 'base64'));
  assert.match(certificate.subject, /O=system:nodes\nCN=system:node:n1/);
  assert.ok(
    certificate.checkIP('10.0.0.9') && certificate.verify(new X509Certificate(authority.cert).publicKey),
  );
  assert.equal(certificate.validToDate.getTime() - certificate.validFromDate.getTime(), 24 * 3_600_000);
  assert.deepEqual(reviewed, ['selfnodeclient']);
  assert.equal(found('foreign')?.status?.conditions, undefined);
  const failed = getCondition(found('wrong')?.status?.conditions, 'Failed');
  assert.equal(failed?.message, 'DNS or IP subjectAltName is required');
  await harness.pass(25 * 3_600_000);
  assert.equal(harness.client.objects(CertificateSigningRequest).length, 0);
});

test("a kubelet's client certificate is approved only if it is well-formed and its sender has the right permission", async (t) => {
  const from = async (name: string, username: string, wanted: object = {}, usage = 'client auth') => {
    const { metadata, spec } = await request(name, 'kube-apiserver-client-kubelet', wanted, usage);
    return { metadata, spec: { ...spec, username } };
  };
  const unreadable = await from('unreadable', 'joiner');
  const requests = [
    await from('joining', 'joiner'),
    await from('renewal', NODE),
    await from('stranger', 'stranger'),
    await from('other-node', 'system:node:n2'),
    await from('masters', 'joiner', { organizations: ['system:nodes', 'system:masters'] }),
    await from('no-node', 'joiner', { commonName: 'admin' }),
    await from('with-name', 'joiner', { dnsNames: ['n1'] }),
    await from('with-address', 'joiner', { ipAddresses: ['10.0.0.9'] }),
    await from('as-server', 'joiner', {}, 'server auth'),
    { ...unreadable, spec: { ...unreadable.spec, request: '' } },
  ];
  const harness = await startHarness(
    (deps) => {
      const client = reviewingWith(deps.client, ({ user = '', resourceAttributes }) =>
        resourceAttributes?.subresource === 'nodeclient'
          ? user === 'joiner'
          : user.startsWith('system:node:'),
      );
      return [approvingController({ ...deps, client }, { 'approve-kubelet-serving-certificates': false })];
    },
    { prepare: (fake) => fake.seed(CertificateSigningRequest, ...requests) },
  );
  t.after(harness.stop);
  const approved = harness.client
    .objects(CertificateSigningRequest)
    .filter(({ status }) => getCondition(status?.conditions, 'Approved'));
  assert.deepEqual(
    approved.map(({ metadata }) => metadata.name),
    ['joining', 'renewal'],
  );
});

test('the client signer issues only client certificates, and the serving signer only certificates of nodes', () => {
  const node = {
    commonName: NODE,
    organizations: ['system:nodes'],
    dnsNames: ['n1'],
    ipAddresses: [],
    emailAddresses: [],
    uris: [],
  };
  const serving = ['digital signature', 'server auth'];
  const cases = [
    ['kube-apiserver-client', {}, ['client auth'], /^signed$/],
    ['kube-apiserver-client', {}, ['client auth', 'server auth'], /invalid usage/],
    ['kube-apiserver-client', {}, ['digital signature'], /missing required usage/],
    ['kubelet-serving', {}, serving, /^signed$/],
    ['kubelet-serving', { organizations: [] }, serving, /organization is not/],
    ['kubelet-serving', { commonName: 'web' }, serving, /common name does not/],
    ['kubelet-serving', { uris: ['spiffe://a'] }, serving, /^URI/],
    ['kubelet-serving', { emailAddresses: ['a@example.com'] }, serving, /^Email/],
  ] as const;
  for (const [signer, change, usages, expected] of cases) {
    const rules = must(signers.find(({ name }) => name === `kubernetes.io/${signer}`));
    assert.match(rules.refusal({ ...node, ...change }, usages) ?? 'signed', expected);
  }
});

test('a CA with the wrong key is an error of the signer, and does not fail the request', async (t) => {
  const csr = await request('client', 'kube-apiserver-client-kubelet', {}, 'client auth');
  const status = { conditions: [{ type: 'Approved', status: 'True' }] };
  const [{ cert }, { key }] = await Promise.all([createAuthority('a', 0), createAuthority('b', 0)]);
  let signer: ReturnType<typeof signingController> | undefined;
  const { client, stop } = await startHarness(
    (deps) => {
      signer = signingController(deps, { 'cluster-signing-duration': 3_600_000 }, { cert, key });
      return [{ ...signer, watch: () => undefined }];
    },
    { prepare: (fake) => void fake.seed(CertificateSigningRequest, { ...csr, status }) },
  );
  t.after(stop);
  await assert.rejects(
    must(signer).reconcile('client', { signal: t.signal, log: silentLogger }),
    /private key does not match/,
  );
  assert.deepEqual(client.find(CertificateSigningRequest, 'client')?.status, status);
});
