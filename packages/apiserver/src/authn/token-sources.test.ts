import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { Harness, TEST_CONFIG } from '../testing/harness.ts';
import { issuerOfFlags, authenticationOf } from './jwt-config.ts';
import { TokenFile } from './token-file.ts';
import { verificationKey, verifyToken } from './token-keys.ts';

const whoIs = async (api: Harness, asked: object) => {
  const { code, json } = await api.ask('POST /apis/authentication.k8s.io/v1/selfsubjectreviews', {
    as: null,
    body: {},
    ...asked,
  });
  return code === 201 ? json.status.userInfo : code;
};

test('a token file is read as CSV: quotes stand for themselves when doubled', async () => {
  const file = new TokenFile('a,"al""ice",1,"x,y"\r\n# note\n\nb,bob,2\n');
  const users = await Promise.all(['a', 'b', 'c'].map((token) => file.authenticate(token)));
  assert.deepEqual(
    users.map((found) => found?.user),
    [{ name: 'al"ice', uid: '1', groups: ['x', 'y'] }, { name: 'bob', uid: '2', groups: [] }, undefined],
  );
  assert.throws(() => new TokenFile('a,"alice,1\n'), /line 1: a quoted field has no proper end/);
  assert.throws(() => new TokenFile('\na,b\n'), /line 2: expected token,user,uid/);
});

test('a bootstrap token lets its bearer ask for a node certificate, until it expires or is for something else', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const make = (id: string, more: object = {}) =>
    api.make('/api/v1/namespaces/kube-system/secrets', {
      metadata: { name: `bootstrap-token-${id}` },
      type: 'bootstrap.kubernetes.io/token',
      stringData: {
        'token-id': id,
        'token-secret': '0123456789abcdef',
        'usage-bootstrap-authentication': 'true',
        'auth-extra-groups': 'system:bootstrappers:lab',
        ...more,
      },
    });
  await make('aaaaaa', { expiration: '2999-01-01T00:00:00Z' });
  await make('bbbbbb', { expiration: '2020-01-01T00:00:00Z' });
  await make('cccccc', { 'usage-bootstrap-authentication': 'false' });
  assert.deepEqual(await whoIs(api, { token: 'aaaaaa.0123456789abcdef' }), {
    username: 'system:bootstrap:aaaaaa',
    groups: ['system:bootstrappers', 'system:bootstrappers:lab', 'system:authenticated'],
  });
  for (const token of [
    'bbbbbb.0123456789abcdef',
    'cccccc.0123456789abcdef',
    'aaaaaa.0123456789abcdee',
    'dddddd.0123456789abcdef',
  ])
    assert.equal(await whoIs(api, { token }), 401, token);
});

/** An OpenID Connect issuer on loopback. */
async function startIssuer(t: TestContext) {
  const ca = await createAuthority('issuer', Date.now());
  const pair = await issueCertificate(
    ca,
    { commonName: 'x', usages: ['server'], ipAddresses: ['127.0.0.1'] },
    Date.now(),
  );
  const keys = await generateKeyPair('ES256');
  const spare = await exportJWK((await generateKeyPair('ES256')).publicKey);
  const server: Server = createServer(pair, (request, response) => {
    void (async () => {
      const found =
        request.url === '/keys'
          ? { keys: [spare, { ...(await exportJWK(keys.publicKey)), kid: 'k' }] }
          : { issuer: url, jwks_uri: `${url}/keys` };
      response.end(JSON.stringify(found));
    })();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const sign = (claims: object, key = keys.privateKey, audience = 'lab', life = '1h') =>
    new SignJWT({ ...claims })
      .setProtectedHeader({ alg: 'ES256', kid: 'k' })
      .setIssuer(url)
      .setAudience(audience)
      .setIssuedAt()
      .setExpirationTime(life)
      .sign(key);
  return { url, ca: ca.cert, sign, key: keys.privateKey };
}

test('S1 ID tokens of an OIDC issuer are users by its claims; foreign keys, audiences and past times are 401', async (t) => {
  const { url, ca, sign, key } = await startIssuer(t);
  const issuer = issuerOfFlags({
    issuerUrl: url,
    clientId: 'lab',
    usernameClaim: 'sub',
    groupsClaim: 'groups',
    groupsPrefix: 'oidc:',
    requiredClaims: ['hd=example.com'],
    ca,
  });
  assert.ok(issuer);
  const api = await Harness.start({
    config: { security: { ...TEST_CONFIG.security, jwtIssuers: [issuer] } },
  });
  t.after(() => api.stop());
  const claims = { sub: 'ann', groups: ['dev'], hd: 'example.com' };
  assert.deepEqual(await whoIs(api, { token: await sign(claims) }), {
    username: `${url}#ann`,
    groups: ['oidc:dev', 'system:authenticated'],
  });
  const other = (await generateKeyPair('ES256')).privateKey;
  const now = Math.floor(Date.now() / 1000);
  const withoutKeyId = (signer: typeof key) =>
    new SignJWT({ ...claims, iss: url, aud: 'lab', exp: now + 3600 })
      .setProtectedHeader({ alg: 'ES256' })
      .sign(signer);
  // The issuer's clock may be five minutes ahead, and a token need not name one of its keys.
  for (const token of [await sign({ ...claims, nbf: now + 240 }), await withoutKeyId(key)])
    assert.equal((await whoIs(api, { token })).username, `${url}#ann`);
  const wrong = [
    await withoutKeyId(other),
    await sign({ ...claims, nbf: now + 900 }),
    await sign(claims, undefined, 'lab', '-2s'),
    await sign(claims, other),
    await sign(claims, undefined, 'elsewhere'),
    await sign(claims, undefined, 'lab', '-1h'),
    await sign({ ...claims, hd: 'evil.com' }),
  ];
  for (const token of wrong) assert.equal(await whoIs(api, { token }), 401);
});

test('an AuthenticationConfiguration maps claims by expressions, and says which field is wrong', async (t) => {
  const { url, ca, sign } = await startIssuer(t);
  const of = (jwt: object[]) =>
    authenticationOf({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt });
  const issuer = { url, certificateAuthority: ca, audiences: ['lab'] };
  const { jwtIssuers } = of([
    {
      issuer,
      claimMappings: {
        username: { expression: "'sso:' + claims.email" },
        groups: { expression: "claims.roles.map(r, 'role-' + r)" },
        extra: [{ key: 'example.com/team', valueExpression: 'claims.team' }],
      },
      claimValidationRules: [{ expression: 'claims.?email_verified.orValue(true) == true' }],
      userValidationRules: [{ expression: "!user.username.startsWith('sso:root')" }],
    },
  ]);
  const api = await Harness.start({ config: { security: { ...TEST_CONFIG.security, jwtIssuers } } });
  t.after(() => api.stop());
  const token = (email: string) => sign({ email, roles: ['a'], team: 'red' });
  assert.deepEqual(await whoIs(api, { token: await token('ann') }), {
    username: 'sso:ann',
    groups: ['role-a', 'system:authenticated'],
    extra: { 'example.com/team': ['red'] },
  });
  assert.equal(await whoIs(api, { token: await token('root') }), 401);
  assert.throws(
    () => of([{ issuer: { ...issuer, url: 'http://x' } }]),
    /jwt\[0\].issuer.url: Invalid value: "http:\/\/x": URL scheme must be https/,
  );
  assert.throws(() => of([{ issuer, claimMappings: {} }]), /jwt\[0\].claimMappings.username: Required value/);
  const username = { claim: 'sub', prefix: '' };
  const wrong = {
    issuer: { ...issuer, audiences: ['a', 'b'], certificateAuthority: 'x' },
    claimMappings: { username, extra: [{ key: 'K8s.io/a', valueExpression: 'claims.' }] },
    claimValidationRules: [{ expression: '1' }, {}],
  };
  const told =
    /audienceMatchPolicy must be MatchAny.*certificateAuthority: Invalid.*must evaluate to bool.*claim or expression is required.*must be lowercase.*compilation failed/s;
  assert.throws(() => of([wrong]), told);
  assert.throws(() => of([{ issuer: { ...issuer, uri: '' } }]), /unknown field "jwt\[0\].issuer.uri"/);
  const unverified = { issuer, claimMappings: { username: { expression: 'claims.email' } } };
  assert.throws(() => of([unverified]), /claims.email_verified must be used/);
  // A token for the API server is none for others.
  const review = await api.ask('POST /apis/authentication.k8s.io/v1/tokenreviews', {
    body: { spec: { token: await token('ann'), audiences: ['vault'] } },
  });
  assert.equal(review.json.status.authenticated, false);
});

test('a front proxy says who a request is from; nobody else may', async (t) => {
  const requestHeader = {
    allowedNames: ['front'],
    usernameHeaders: ['X-Remote-User'],
    uidHeaders: [],
    groupHeaders: ['X-Remote-Group'],
    extraHeaderPrefixes: ['X-Remote-Extra-'],
  };
  const api = await Harness.start({ config: { security: { ...TEST_CONFIG.security, requestHeader } } });
  t.after(() => api.stop());
  const headers = { 'x-remote-user': 'ann', 'x-remote-group': 'dev\nops', 'x-remote-extra-team': 'red' };
  const peer = { peer: 'invalid', headers } as const;
  assert.deepEqual(await whoIs(api, { ...peer, frontProxyName: 'front' }), {
    username: 'ann',
    groups: ['dev', 'ops', 'system:authenticated'],
    extra: { team: ['red'] },
  });
  assert.equal(await whoIs(api, { ...peer, frontProxyName: 'other' }), 401);
  assert.equal(await whoIs(api, { ...peer, headers: {}, frontProxyName: 'front' }), 401);
  assert.equal((await whoIs(api, { as: 'eve', headers })).username, 'eve');
});

test('the clock of the server that issued a service account token may differ by a minute', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const token = await new SignJWT({ iss: 'lab', nbf: 1000, exp: 2000 })
    .setProtectedHeader({ alg: 'ES256' })
    .sign(privateKey);
  const isValidAt = async (seconds: number) =>
    (await verifyToken([verificationKey(publicKey)], token, {
      issuer: 'lab',
      requiredClaims: [],
      nowMs: seconds * 1000,
    })) !== undefined;
  assert.deepEqual(await Promise.all([930, 950, 2050, 2070].map(isValidAt)), [false, true, true, false]);
});
