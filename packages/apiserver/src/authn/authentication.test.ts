import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { after, before, test } from 'node:test';
import { SignJWT } from 'jose';
import { type Clock, realClock } from '@kubelab/component-base';
import { Harness, pod, TEST_CONFIG } from '../testing/harness.ts';

/** Uses real timers, but its wall clock can be changed. */
class MovableClock implements Clock {
  offsetMs = 0;
  now = () => realClock.now() + this.offsetMs;
  monotonic = () => realClock.monotonic();
  setTimer = realClock.setTimer.bind(realClock);
  sleep = realClock.sleep.bind(realClock);
}

const clock = new MovableClock();
let api: Harness;
let token: string;
let account: { metadata: { uid: string } };

before(async () => {
  api = await Harness.start({ clock });
  await api.namespace('ns');
  account = (await api.ask('GET /api/v1/namespaces/ns/serviceaccounts/default')).json;
  token = await newToken();
});
after(() => api.stop());

async function newToken(spec: object = {}): Promise<string> {
  const answer = await api.ask('POST /api/v1/namespaces/ns/serviceaccounts/default/token', {
    body: { spec },
  });
  assert.equal(answer.code, 201, answer.text);
  return answer.json.status.token;
}

const whoAmI = 'POST /apis/authentication.k8s.io/v1/selfsubjectreviews';
async function codeWith(asked: object): Promise<number> {
  return (await api.ask(whoAmI, { body: {}, as: null, ...asked })).code;
}

const claims = () => ({
  'kubernetes.io': { namespace: 'ns', serviceaccount: { name: 'default', uid: account.metadata.uid } },
});

function sign(
  change: (jwt: SignJWT) => SignJWT,
  key: string = TEST_CONFIG.signingKey.toString(),
): Promise<string> {
  const nowSeconds = Math.floor(clock.now() / 1000);
  const jwt = new SignJWT(claims())
    .setProtectedHeader({ alg: 'ES256' })
    .setIssuer(TEST_CONFIG.issuer)
    .setAudience(TEST_CONFIG.issuer)
    .setSubject('system:serviceaccount:ns:default')
    .setIssuedAt(nowSeconds)
    .setExpirationTime(nowSeconds + 600);
  return import('node:crypto').then(({ createPrivateKey }) => change(jwt).sign(createPrivateKey(key)));
}

const other = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  publicKeyEncoding: { type: 'spki', format: 'pem' },
}).privateKey;

/**
 * Returns a token for an algorithm confusion attack, signed with the *public* key as if it were a shared
 * secret.
 */
function confused(): string {
  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const payload = {
    ...claims(),
    iss: TEST_CONFIG.issuer,
    aud: TEST_CONFIG.issuer,
    sub: 'system:serviceaccount:ns:default',
    exp: 99999999999,
  };
  const head = `${part({ alg: 'HS256' })}.${part(payload)}`;
  return `${head}.${createHmac('sha256', TEST_CONFIG.publicKeys[0] ?? '')
    .update(head)
    .digest('base64url')}`;
}

function unsigned(): string {
  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
  return `${part({ alg: 'none' })}.${part({ ...claims(), iss: TEST_CONFIG.issuer, aud: TEST_CONFIG.issuer, sub: 'system:serviceaccount:ns:default', exp: 99999999999 })}.`;
}

const TOKENS: [string, () => string | Promise<string>, number][] = [
  ['a token issued by the server', () => token, 201],
  ['a static token', () => 'secret-token', 201],
  ['a static token with an extra character', () => 'secret-tokenx', 401],
  ['garbage', () => 'garbage', 401],
  ['three parts of garbage', () => 'a.b.c', 401],
  ['alg none', unsigned, 401],
  ['key confusion', confused, 401],
  ['a token signed with another key', () => sign((jwt) => jwt, other), 401],
  ['a handmade token signed with the right key', () => sign((jwt) => jwt), 201],
  ['an expired token', () => sign((jwt) => jwt.setExpirationTime(Math.floor(clock.now() / 1000) - 70)), 401],
  [
    'a token from the future',
    () => sign((jwt) => jwt.setNotBefore(Math.floor(clock.now() / 1000) + 600)),
    401,
  ],
  ['a token for another audience', () => sign((jwt) => jwt.setAudience('https://elsewhere')), 401],
  ['a token from another issuer', () => sign((jwt) => jwt.setIssuer('https://elsewhere')), 401],
  [
    'a token whose subject is not its account',
    () => sign((jwt) => jwt.setSubject('system:serviceaccount:kube-system:admin')),
    401,
  ],
  ['a truncated token', () => token.slice(0, -4), 401],
];
for (const [title, make, code] of TOKENS) {
  test(`AUTHN-1 TOKEN-2 bearer token authentication: ${title} gets HTTP ${code}`, async () => {
    assert.equal(await codeWith({ token: await make() }), code);
  });
}

test('with several issuers, new tokens name the first one, and tokens of the others stay valid', async (t) => {
  const issuers = ['https://new.test', TEST_CONFIG.issuer];
  const own = await Harness.start({ clock, flags: { 'service-account-issuer': issuers } });
  t.after(() => own.stop());
  await own.namespace('ns');
  const path = '/api/v1/namespaces/ns/serviceaccounts/default';
  const issued: string = (await own.ask(`POST ${path}/token`, { body: { spec: {} } })).json.status.token;
  const payload = JSON.parse(Buffer.from(issued.split('.')[1] ?? '', 'base64url').toString());
  assert.deepEqual([payload.iss, payload.aud], [issuers[0], issuers]);
  assert.equal((await own.ask('GET /.well-known/openid-configuration')).json.issuer, issuers[0]);
  const codeOf = async (iss: string) => {
    const signed = await new SignJWT({ ...payload, iss, aud: TEST_CONFIG.issuer })
      .setProtectedHeader({ alg: 'ES256' })
      .sign((await import('node:crypto')).createPrivateKey(TEST_CONFIG.signingKey));
    return (await own.ask(whoAmI, { body: {}, as: null, token: signed })).code;
  };
  assert.deepEqual(await Promise.all([...issuers, 'https://elsewhere'].map(codeOf)), [201, 201, 401]);
});

const notAfterMs = Date.now() + 86_400_000;
const CERTIFICATES: [string, object, number][] = [
  ['an anonymous request without a certificate', {}, 403],
  ['a valid certificate', { peer: { commonName: 'bob', organizations: [], notAfterMs } }, 201],
  ['a certificate that does not verify', { peer: 'invalid' }, 401],
  [
    'a certificate that does not verify, with a good token',
    { peer: 'invalid', headers: { authorization: 'Bearer secret-token' } },
    201,
  ],
  [
    'a certificate that expired while its connection stayed open',
    { peer: { commonName: 'bob', organizations: [], notAfterMs: 1000 } },
    401,
  ],
  [
    'a certificate without a name',
    { peer: { commonName: '', organizations: ['system:masters'], notAfterMs } },
    401,
  ],
  [
    'an Authorization header that is not a bearer token',
    { headers: { authorization: 'Basic YWRtaW46YWRtaW4=' } },
    401,
  ],
  ['an empty bearer token', { headers: { authorization: 'Bearer ' } }, 401],
];
for (const [title, asked, code] of CERTIFICATES) {
  test(`AUTHN-1 authentication: ${title} gets HTTP ${code}`, async () => {
    assert.equal(await codeWith(asked), code);
  });
}

test('anonymous users can only read health and version', async () => {
  for (const path of ['/healthz', '/livez', '/readyz', '/version'])
    assert.equal((await api.ask(`GET ${path}`, { as: null })).code, 200, path);
  const refused = await api.ask('GET /api/v1/namespaces', { as: null });
  assert.equal(refused.code, 403);
  assert.match(
    refused.json.message,
    /^namespaces is forbidden: User "system:anonymous" cannot list resource "namespaces" in API group "" at the cluster scope/,
  );
  const path = await api.ask('GET /metrics', { as: null });
  assert.equal(path.json.message, 'forbidden: User "system:anonymous" cannot get path "/metrics"');
});

test('TOKEN-1 a token is invalid once its service account is deleted, even if the account is recreated', async () => {
  await api.make('/api/v1/namespaces/ns/serviceaccounts', { metadata: { name: 'mortal' } });
  const path = '/api/v1/namespaces/ns/serviceaccounts';
  const bound = (await api.ask(`POST ${path}/mortal/token`, { body: { spec: {} } })).json.status.token;
  assert.equal(await codeWith({ token: bound }), 201);
  await api.ask(`DELETE ${path}/mortal`);
  await api.server.objects.upToDate();
  assert.equal(await codeWith({ token: bound }), 401);
  await api.make(path, { metadata: { name: 'mortal' } });
  assert.equal(await codeWith({ token: bound }), 401);
});

test('TOKEN-1 a pod-bound token is invalid once the pod is deleted, and only valid for the requested audience', async () => {
  const made = await api.make('/api/v1/namespaces/ns/pods', pod('p'));
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: made.metadata.uid };
  const bound = await newToken({ boundObjectRef });
  const me = await api.ask(whoAmI, { body: {}, token: bound });
  assert.deepEqual(me.json.status.userInfo.extra['authentication.kubernetes.io/pod-uid'], [
    made.metadata.uid,
  ]);
  const vault = await newToken({ audiences: ['vault'] });
  assert.equal(await codeWith({ token: vault }), 401);
  const review = await api.ask('POST /apis/authentication.k8s.io/v1/tokenreviews', {
    body: { spec: { token: vault, audiences: ['vault'] } },
  });
  assert.equal(review.json.status.authenticated, true);
  assert.ok(review.json.status.user.groups.includes('system:authenticated'));
  await api.ask('DELETE /api/v1/namespaces/ns/pods/p', { body: { gracePeriodSeconds: 0 } });
  await api.server.objects.upToDate();
  assert.equal(await codeWith({ token: bound }), 401);
  const refused = await api.ask('POST /api/v1/namespaces/ns/serviceaccounts/default/token', {
    body: { spec: { boundObjectRef: { ...boundObjectRef, uid: 'x' } } },
  });
  assert.equal(refused.code, 404);
});

test('TOKEN-1 a token is accepted for one minute after it expires, to allow for clock skew', async () => {
  const short = await newToken({ expirationSeconds: 600 });
  clock.offsetMs = 661_000;
  assert.equal(await codeWith({ token: short }), 401);
  clock.offsetMs = 0;
  assert.equal(
    (
      await api.ask('POST /api/v1/namespaces/ns/serviceaccounts/default/token', {
        body: { spec: { expirationSeconds: 60 } },
      })
    ).code,
    422,
  );
});

test('a TokenRequest with attestations is rejected', async () => {
  const body = { spec: { attestations: { admissionReviewAPIGroups: ['apps'] } } };
  const { json } = await api.ask('POST /api/v1/namespaces/ns/serviceaccounts/default/token', { body });
  assert.match(json.message, /spec\.attestations: .* only be specified with a webhook/);
});

test("a TokenRequest's metadata must match the service account in the path", async () => {
  const path = '/api/v1/namespaces/ns/serviceaccounts/default';
  const { uid } = (await api.ask(`GET ${path}`)).json.metadata;
  const ask = (metadata: object) => api.ask(`POST ${path}/token`, { body: { metadata, spec: {} } });
  assert.equal((await ask({ name: 'default', namespace: 'ns', uid })).code, 201);
  assert.match(
    (await ask({ name: 'other' })).json.message,
    /metadata.name: Invalid value: "other": must match/,
  );
  assert.equal((await ask({ namespace: 'other' })).code, 400);
  const stale = await ask({ uid: 'old' });
  assert.equal(stale.code, 409);
  assert.match(
    stale.json.message,
    /^Operation cannot be fulfilled on TokenRequest.authentication.k8s.io "default": the UID/,
  );
});

test("a pod's token names the pod's node even if that node does not exist", async () => {
  await api.make('/api/v1/namespaces/ns/pods', pod('placed', { nodeName: 'gone' }));
  const bound = await newToken({ boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'placed' } });
  const { extra } = (await api.ask(whoAmI, { body: {}, token: bound })).json.status.userInfo;
  assert.deepEqual(extra['authentication.kubernetes.io/node-name'], ['gone']);
  assert.equal(extra['authentication.kubernetes.io/node-uid'], undefined);
});

test('impersonation requires permission, and results in exactly the requested identity', async () => {
  const headers = { 'impersonate-user': 'alice', 'impersonate-group': 'cn=team-a,ou=x\nteam-b' };
  const refused = await api.ask(whoAmI, { body: {}, as: 'bob', headers });
  assert.equal(refused.code, 403);
  assert.match(refused.json.message, /cannot impersonate-on:user-info:create resource "selfsubjectreviews"/);
  const granted = await api.ask(whoAmI, { body: {}, headers });
  assert.deepEqual(granted.json.status.userInfo, {
    username: 'alice',
    groups: ['cn=team-a,ou=x', 'team-b', 'system:authenticated'],
  });
  assert.equal((await api.ask('GET /api/v1/secrets', { headers })).code, 403);
});

test("TOKEN-1 a legacy token is valid only while its Secret contains it, and only for the API server's audience", async () => {
  const { metadata } = await api.make('/api/v1/namespaces/ns/serviceaccounts', { metadata: { name: 'old' } });
  const claim = 'kubernetes.io/serviceaccount';
  const { createPrivateKey } = await import('node:crypto');
  const signingKey = createPrivateKey(TEST_CONFIG.signingKey);
  const token = await new SignJWT({
    [`${claim}/namespace`]: 'ns',
    [`${claim}/secret.name`]: 'old-token',
    [`${claim}/service-account.name`]: 'old',
    [`${claim}/service-account.uid`]: metadata.uid,
  })
    .setProtectedHeader({ alg: signingKey.asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256' })
    .setIssuer('kubernetes/serviceaccount')
    .setSubject('system:serviceaccount:ns:old')
    .sign(signingKey);
  assert.equal(await codeWith({ token }), 401, 'no Secret holds it yet');
  await api.make('/api/v1/namespaces/ns/secrets', {
    metadata: { name: 'old-token', annotations: { 'kubernetes.io/service-account.name': 'old' } },
    type: 'kubernetes.io/service-account-token',
    data: { token: Buffer.from(token).toString('base64') },
  });
  assert.equal(await codeWith({ token }), 201);
  const review = await api.ask('POST /apis/authentication.k8s.io/v1/tokenreviews', {
    body: { spec: { token, audiences: ['vault'] } },
  });
  assert.notEqual(review.json.status.authenticated, true);
  const secret = '/api/v1/namespaces/ns/secrets/old-token';
  const { labels } = (await api.ask(`GET ${secret}`)).json.metadata;
  assert.match(labels['kubernetes.io/legacy-token-last-used'], /^\d{4}-\d\d-\d\d$/);

  // Authentication reads the cache, and a consistent list waits until that has caught up.
  const catchUp = () => api.ask('GET /api/v1/namespaces/ns/secrets');
  for (const [since, code] of [
    ['2020-01-01', 401],
    [null, 201],
  ] as const) {
    const body = { metadata: { labels: { 'kubernetes.io/legacy-token-invalid-since': since } } };
    await api.ask(`PATCH ${secret}`, { body, type: 'application/merge-patch+json' });
    await catchUp();
    assert.equal(await codeWith({ token }), code);
  }
  await api.ask(`DELETE ${secret}`);
  await catchUp();
  assert.equal(await codeWith({ token }), 401);
});
