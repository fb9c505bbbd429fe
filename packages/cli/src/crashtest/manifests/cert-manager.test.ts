import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { createAuthority } from '@kubelab/pki';
import { issueCertificates } from './cert-manager.ts';

const named = (name: string) => ({ name, uid: '', resourceVersion: '', creationTimestamp: '' });
const object = (kind: string, name: string, spec: object) =>
  ({ apiVersion: 'cert-manager.io/v1', kind, metadata: named(name), spec }) as KubeObject;
const certificate = (name: string, spec: object) =>
  object('Certificate', name, { secretName: name, ...spec });
const ECDSA = { privateKey: { algorithm: 'ECDSA' } };

async function issue(...objects: KubeObject[]) {
  const [nowMs, warnings] = [Date.now(), [] as string[]];
  const authority = await createAuthority('kubelab', nowMs);
  const warn = (line: string) => void warnings.push(line);
  const secrets = await issueCertificates(objects, { namespace: 'ops', authority, nowMs, warn });
  const get = (name: string) => {
    const { metadata, data } = secrets.get(`ops/${name}`) ?? {};
    const [chain = '', key = '', ca = ''] = ['tls.crt', 'tls.key', 'ca.crt'].map((file) =>
      atob(data?.[file] ?? ''),
    );
    return { metadata, chain, key, cert: new X509Certificate(chain), ca: new X509Certificate(ca) };
  };
  return { get, warnings };
}

test("a Certificate's names, subject and secretTemplate take effect, and its key is RSA by default", async () => {
  const secretTemplate = { labels: { app: 'op' }, annotations: { note: 'x' } };
  const { get, warnings } = await issue(
    certificate('a', {
      secretTemplate,
      commonName: 'op',
      subject: { organizations: ['example'], countries: ['DE'] },
      dnsNames: ['op.ops.svc'],
      ipAddresses: ['10.0.0.1'],
      uris: ['spiffe://cluster.local/op'],
      duration: '2160h',
    }),
  );
  const { metadata, cert, key, ca } = get('a');
  assert.deepEqual(metadata, { ...secretTemplate, name: 'a', namespace: 'ops' });
  assert.equal(cert.subject, 'C=DE\nO=example\nCN=op');
  assert.equal(cert.subjectAltName, 'DNS:op.ops.svc, IP Address:10.0.0.1, URI:spiffe://cluster.local/op');
  assert.match(key, /BEGIN RSA PRIVATE KEY/);
  assert.ok(
    !cert.ca &&
      cert.checkIssued(ca) &&
      cert.verify(ca.publicKey) &&
      cert.checkPrivateKey(createPrivateKey(key)),
  );
  assert.deepEqual(warnings, []);
});

test('a CA Certificate signs the Certificates of its Issuer, with any type of key', async () => {
  const { get } = await issue(
    certificate('leaf', {
      issuerRef: { name: 'second' },
      privateKey: { algorithm: 'ECDSA', encoding: 'PKCS8' },
    }),
    object('Issuer', 'second', { ca: { secretName: 'middle' } }),
    certificate('middle', {
      isCA: true,
      issuerRef: { name: 'first', kind: 'ClusterIssuer' },
      privateKey: { algorithm: 'ECDSA', size: 384 },
    }),
    object('ClusterIssuer', 'first', { ca: { secretName: 'root' } }),
    certificate('root', { isCA: true, privateKey: { algorithm: 'Ed25519' } }),
    certificate('rsa', { isCA: true }),
  );
  const [leaf, middle, root, rsa] = [get('leaf'), get('middle'), get('root'), get('rsa')];
  for (const [{ cert }, signer] of [
    [leaf, middle],
    [middle, root],
    [root, root],
    [rsa, rsa],
  ] as const)
    assert.ok(
      signer.cert.ca && cert.checkIssued(signer.cert) && cert.verify(signer.cert.publicKey),
      cert.subject,
    );
  assert.equal(leaf.ca.fingerprint, root.cert.fingerprint);
  assert.ok(leaf.chain.endsWith(middle.chain));
  assert.equal(middle.cert.publicKey.asymmetricKeyDetails?.namedCurve, 'secp384r1');
  assert.match(leaf.key + middle.key, /BEGIN PRIVATE KEY.*BEGIN EC PRIVATE KEY/s);
});

test("an Issuer's CA can be a Secret of the manifests", async () => {
  const { cert, key } = await createAuthority('own', Date.now());
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: named('ca'),
    stringData: { 'tls.crt': cert, 'tls.key': key },
  };
  const { get } = await issue(
    secret,
    object('Issuer', 'own', { ca: { secretName: 'ca' } }),
    certificate('a', { ...ECDSA, issuerRef: { name: 'own' } }),
  );
  assert.ok(get('a').cert.verify(new X509Certificate(cert).publicKey));
  assert.equal(get('a').ca.subject, 'CN=own');
});

test('unsupported fields and issuers give warnings, and an invalid key is an error', async () => {
  const { warnings } = await issue(
    certificate('a', { ...ECDSA, keystores: {}, issuerRef: { name: 'cycle' } }),
    object('Issuer', 'cycle', { ca: { secretName: 'a' } }),
  );
  assert.deepEqual(
    warnings.map((line) => line.split(' is ignored')[0]),
    ['spec.keystores of Certificate a', 'Issuer cycle'],
  );
  await assert.rejects(
    issue(certificate('a', { privateKey: { algorithm: 'DSA' } })),
    /cannot issue Certificate a: .*"DSA"/,
  );
});
