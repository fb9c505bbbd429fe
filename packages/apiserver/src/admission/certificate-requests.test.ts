import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { grant } from '../testing/grant.ts';
import { type Answer, asNode, Harness, pod } from '../testing/harness.ts';

const GROUP = 'certificates.k8s.io';
const REQUESTS = `/apis/${GROUP}/v1/certificatesigningrequests`;
const BETA = `/apis/${GROUP}/v1beta1`;
const SIGNER = 'example.com/web';
const type = 'application/merge-patch+json';

async function requestFor(
  name: string,
  signerName: string,
  commonName: string,
  organizations: string[] = [],
) {
  const { request } = await createCertificateRequest({ commonName, organizations });
  return { metadata: { name }, spec: { request: btoa(request), signerName, usages: ['client auth'] } };
}

const onSigner = (verb: string, name: string) => ({
  verbs: [verb],
  apiGroups: [GROUP],
  resources: ['signers'],
  resourceNames: [name],
});
const writing = (...resources: string[]) => ({ verbs: ['create', 'patch'], apiGroups: [GROUP], resources });

function assertRejected({ code, json }: Answer, message: RegExp, expected = 403): void {
  assert.match(json.message ?? 'accepted', message);
  assert.equal(code, expected);
}

suite('who may request and issue certificates', () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start({
      flags: {
        'feature-gates': 'ClusterTrustBundle=true,PodCertificateRequest=true',
        'runtime-config': `${GROUP}/v1beta1=true`,
      },
    });
  });
  after(() => api.stop());

  test('approving and signing each need their own permission for the signer or its domain', async () => {
    await api.make(REQUESTS, await requestFor('web', SIGNER, 'web'));
    const write = (subresource: string, status: object) =>
      api.ask(`PATCH ${REQUESTS}/web/${subresource}`, { as: 'ann', type, body: { status } });
    const approve = () => write('approval', { conditions: [{ type: 'Approved', status: 'True' }] });
    const certificate = btoa((await createAuthority('web', Date.now())).cert);
    const sign = () => write('status', { certificate });

    await grant(
      api,
      'ann',
      writing('certificatesigningrequests/approval', 'certificatesigningrequests/status'),
      onSigner('approve', 'example.com/other'),
    );
    assertRejected(await approve(), /not permitted to approve requests with signerName "example.com\/web"/);
    await grant(api, 'ann', onSigner('approve', SIGNER));
    assert.equal((await approve()).code, 200);
    assertRejected(await sign(), /not permitted to sign requests/);
    await grant(api, 'ann', onSigner('sign', 'example.com/*'));
    assert.equal((await sign()).json.status.certificate, certificate);
  });

  test('nobody can request a client certificate in system:masters', async () => {
    const body = await requestFor('root', 'kubernetes.io/kube-apiserver-client', 'root', ['system:masters']);
    assertRejected(await api.ask(`POST ${REQUESTS}`, { body }), /with system:masters group is not allowed/);
    const unreadable = { ...body, spec: { ...body.spec, request: btoa('text') } };
    assert.notEqual((await api.ask(`POST ${REQUESTS}`, { body: unreadable })).code, 201);
  });

  test("a request records its real sender's UID and extra fields, not those in its body", async () => {
    const body = await requestFor('who', SIGNER, 'web');
    const headers = { 'impersonate-user': 'bob', 'impersonate-uid': '7', 'impersonate-extra-team': 'a' };
    await grant(api, 'bob', writing('certificatesigningrequests'));
    const { spec } = await api.make(
      REQUESTS,
      { ...body, spec: { ...body.spec, username: 'ann', uid: '1', extra: { team: ['b'] } } },
      { headers },
    );
    assert.deepEqual([spec.username, spec.uid, spec.extra], ['bob', '7', { team: ['a'] }]);
  });

  test("KUBELET-1 a kubelet can only request a certificate in its own node's name", async () => {
    for (const signer of ['kubelet-serving', 'kube-apiserver-client-kubelet']) {
      const body = await requestFor(signer, `kubernetes.io/${signer}`, 'system:node:a', ['system:nodes']);
      assertRejected(await api.ask(`POST ${REQUESTS}`, { as: asNode('b'), body }), /with CN=system:node:b/);
      await api.make(REQUESTS, body, { as: asNode('a') });
    }
  });

  test("writing a signer's ClusterTrustBundle needs the attest permission", async () => {
    const trustBundle = (await createAuthority('web', Date.now())).cert;
    const create = (name: string, signerName?: string) =>
      api.ask(`POST ${BETA}/clustertrustbundles`, {
        as: 'cat',
        body: { metadata: { name }, spec: { signerName, trustBundle } },
      });
    await grant(api, 'cat', writing('clustertrustbundles'));
    assert.equal((await create('plain')).code, 201);
    assertRejected(await create('example.com:web:one', SIGNER), /not permitted to attest/);
    await grant(api, 'cat', onSigner('attest', SIGNER));
    assert.equal((await create('example.com:web:one', SIGNER)).code, 201);
  });

  test('KUBELET-1 a kubelet requests a pod certificate only for a pod that it runs, and only a signer can answer', async () => {
    await api.namespace('ns');
    const uidOf = async (path: string, body: object): Promise<string> =>
      (await api.make(path, body)).metadata.uid;
    const podUid = (name: string, spec: object, metadata = {}) =>
      uidOf('/api/v1/namespaces/ns/pods', pod(name, { nodeName: 'a', ...spec }, metadata));
    const sources = [
      { podCertificate: { signerName: SIGNER, keyType: 'ECDSAP256', credentialBundlePath: 'all.pem' } },
    ];
    const { request } = await createCertificateRequest({ commonName: 'web' });
    const valid = {
      signerName: SIGNER,
      nodeName: 'a',
      nodeUID: await uidOf('/api/v1/nodes', { metadata: { name: 'a' } }),
      podName: 'web',
      podUID: await podUid('web', { volumes: [{ name: 'v', projected: { sources } }] }),
      serviceAccountName: 'default',
      serviceAccountUID: (await api.ask('GET /api/v1/namespaces/ns/serviceaccounts/default')).json.metadata
        .uid,
      stubPKCS10Request: request.replaceAll(/-----.*-----|\s/g, ''),
    };
    const path = `${BETA}/namespaces/ns/podcertificaterequests`;
    const create = (name: string, change: object) =>
      api.ask(`POST ${path}`, {
        as: asNode('a'),
        body: { metadata: { name }, spec: { ...valid, ...change } },
      });
    const mirror = { annotations: { 'kubernetes.io/config.mirror': 'x' } };
    const other = { signerName: 'example.com/other' };
    for (const [change, message] of [
      [{ nodeName: 'b' }, /not the requesting node/],
      [{ nodeUID: 'x' }, /names node UID "x"/],
      [{ podUID: 'x' }, /names pod UID "x"/],
      [{ podName: 'far', podUID: await podUid('far', { nodeName: 'b' }) }, /is not running on node "a"/],
      [{ podName: 'static', podUID: await podUid('static', {}, mirror) }, /is a mirror pod/],
      [{ serviceAccountName: 'admin' }, /names serviceAccountName "admin"/],
      [{ serviceAccountUID: 'x' }, /names service account UID "x"/],
      [other, /does not mount a podCertificate projected volume/],
    ] as const)
      assertRejected(await create('bad', change), message);
    assert.equal((await create('web', {})).json.kind, 'PodCertificateRequest');
    await grant(api, 'system:node:a', {
      verbs: ['request-serviceaccounts-podcertificate-signer'],
      apiGroups: [GROUP],
      resources: ['example.com:other'],
    });
    assert.equal((await create('other', other)).code, 201);

    const conditions = [
      {
        type: 'Denied',
        status: 'True',
        reason: 'No',
        message: 'no',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      },
    ];
    const deny = () =>
      api.ask(`PATCH ${path}/web/status`, { as: 'dan', type, body: { status: { conditions } } });
    await grant(api, 'dan', writing('podcertificaterequests/status'));
    assertRejected(await deny(), /not permitted to "sign"/, 422);
    await grant(api, 'dan', onSigner('sign', SIGNER));
    assert.equal((await deny()).code, 200);
  });
});
