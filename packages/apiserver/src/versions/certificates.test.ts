import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { after, before, test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { Harness } from '../testing/harness.ts';
import { podRequestSpec } from '../testing/pod-request.ts';

const V1 = '/apis/certificates.k8s.io/v1';
const BETA = `${V1}beta1`;
const REQUESTS = 'namespaces/ns/podcertificaterequests';
const MERGE = 'application/merge-patch+json';

let api: Harness;
before(async () => {
  api = await Harness.start({ flags: { 'runtime-config': 'certificates.k8s.io/v1beta1=true' } });
  await api.namespace('ns');
});
after(() => api.stop());

test("a ClusterTrustBundle's generation counts the changes to its spec, in both versions", async () => {
  const [first, second] = await Promise.all(['a', 'b'].map((name) => createAuthority(name, Date.now())));
  const made = await api.make(`${BETA}/clustertrustbundles`, {
    metadata: { name: 'b' },
    spec: { trustBundle: first?.cert },
  });
  const patch = async (body: object) =>
    (await api.ask(`PATCH ${V1}/clustertrustbundles/b`, { type: MERGE, body })).json;
  const labelled = await patch({ metadata: { labels: { a: 'b' } } });
  const changed = await patch({ spec: { trustBundle: second?.cert } });
  assert.deepEqual(
    [made, labelled, changed].map(({ metadata }) => metadata.generation),
    [1, 1, 2],
  );
});

test('a PodCertificateRequest can have every type of key, and is selected by its pod', async () => {
  for (const keyType of ['ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519', 'MLDSA44', 'MLDSA65', 'MLDSA87']) {
    const name = keyType.toLowerCase();
    const spec = await podRequestSpec({ podName: name }, keyType);
    assert.equal((await api.make(`${V1}/${REQUESTS}`, { metadata: { name }, spec })).metadata.generation, 1);
  }
  const { items } = (await api.ask(`GET ${V1}/${REQUESTS}?fieldSelector=spec.podName=mldsa65`)).json;
  assert.deepEqual(
    items.map(({ metadata }: { metadata: { name: string } }) => metadata.name),
    ['mldsa65'],
  );
});

test('only v1beta1 accepts a bare public key, which survives a status update through v1', async () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const bareKey = {
    pkixPublicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
    proofOfPossession: sign(null, Buffer.from('1'), privateKey).toString('base64'),
  };
  const body = {
    metadata: { name: 'bare' },
    spec: await podRequestSpec({ ...bareKey, stubPKCS10Request: undefined }),
  };
  assert.match((await api.ask(`POST ${V1}/${REQUESTS}`, { body })).json.message, /exactly one of/);
  await api.make(`${BETA}/${REQUESTS}`, body);

  const denied = { type: 'Denied', status: 'True', reason: 'No', lastTransitionTime: '2026-01-01T00:00:00Z' };
  const patch = { type: MERGE, body: { status: { conditions: [denied] } } };
  assert.equal((await api.ask(`PATCH ${V1}/${REQUESTS}/bare/status`, patch)).code, 200);
  assert.partialDeepStrictEqual((await api.ask(`GET ${BETA}/${REQUESTS}/bare`)).json, {
    apiVersion: 'certificates.k8s.io/v1beta1',
    spec: bareKey,
    status: { conditions: [denied] },
  });
});

test('feature gates allow ML-DSA in CertificateSigningRequests, and turn ClusterTrustBundles off', async (t) => {
  const request = btoa((await createCertificateRequest({ commonName: 'a' }, 'MLDSA44')).request);
  const create = async (server: Harness, ...usages: string[]) => {
    const body = { metadata: { generateName: 'a' }, spec: { request, signerName: 'example.com/a', usages } };
    return (await server.ask(`POST ${V1}/certificatesigningrequests`, { body })).json.message;
  };
  assert.match(await create(api, 'digital signature'), /ML-DSA keys cannot be used for requests/);

  const gates =
    'CertificateSigningRequestMLDSA=true,ClusterTrustBundle=false,ClusterTrustBundleProjection=false';
  const gated = await Harness.start({ flags: { 'feature-gates': gates } });
  t.after(() => gated.stop());
  assert.equal(await create(gated, 'digital signature', 'client auth'), undefined);
  assert.match(await create(gated, 'client auth'), /spec.usages: .* at least one of \[cert sign /);
  assert.match(await create(gated, 'crl sign', 'key agreement'), /spec.usages\[1\]: .* are not allowed/);
  assert.equal((await gated.ask(`GET ${V1}/clustertrustbundles`)).code, 404);
});
