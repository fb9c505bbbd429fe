import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { generateKeyPair, SignJWT } from 'jose';
import { fileWith } from '../../testing/files.ts';
import { Harness, whoIs } from '../../testing/harness.ts';
import { startIssuer } from '../../testing/issuer.ts';
import { authenticationOf } from './jwt-config.ts';

test('OIDC-1 a valid OIDC ID token is mapped to a user by its claims, and an invalid or expired one gets 401', async (t) => {
  const { url, ca, sign, key } = await startIssuer(t);
  const api = await Harness.start({
    flags: {
      'oidc-issuer-url': url,
      'oidc-client-id': 'lab',
      'oidc-groups-claim': 'groups',
      'oidc-groups-prefix': 'oidc:',
      'oidc-required-claim': 'hd=example.com',
      'oidc-ca-file': fileWith(ca),
    },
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
  // The issuer's clock may be five minutes ahead, and a token does not need a key ID.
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

test('an AuthenticationConfiguration maps claims with expressions, and errors name the invalid field', async (t) => {
  const { url, ca, sign } = await startIssuer(t);
  const configOf = (jwt: object[]) => ({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AuthenticationConfiguration',
    jwt,
  });
  const of = (jwt: object[]) => authenticationOf(configOf(jwt));
  const issuer = { url, certificateAuthority: ca, audiences: ['lab'] };
  const config = configOf([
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
  const api = await Harness.start({ flags: { 'authentication-config': fileWith(config) } });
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
  // A token whose audience is the API server is not valid for other audiences.
  const review = await api.ask('POST /apis/authentication.k8s.io/v1/tokenreviews', {
    body: { spec: { token: await token('ann'), audiences: ['vault'] } },
  });
  assert.deepEqual(review.json.status, { user: {}, error: 'invalid bearer token' });
});

test('--oidc-issuer-url and --oidc-client-id must be set together', async () => {
  for (const name of ['oidc-issuer-url', 'oidc-client-id'])
    await assert.rejects(Harness.start({ flags: { [name]: 'x' } }), /must be specified together/);
});

test('--oidc-signing-algs limits the algorithms, and the ID of a token is recorded', async (t) => {
  const { url, ca, sign } = await startIssuer(t);
  const whoWith = async (algorithm: string) => {
    const flags = { 'oidc-issuer-url': url, 'oidc-client-id': 'lab', 'oidc-ca-file': fileWith(ca) };
    const api = await Harness.start({ flags: { ...flags, 'oidc-signing-algs': algorithm } });
    t.after(() => api.stop());
    return whoIs(api, { token: await sign({ sub: 'ann', jti: '7' }) });
  };
  assert.equal(await whoWith('RS256'), 401);
  assert.deepEqual((await whoWith('ES256')).extra, {
    'authentication.kubernetes.io/credential-id': ['JTI=7'],
  });
});

test('a changed configuration is not used while its new issuer does not respond, and reloads are counted', async (t) => {
  const { url, ca, sign } = await startIssuer(t);
  const configOf = (issuerUrl: string, prefix: string) =>
    JSON.stringify({
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AuthenticationConfiguration',
      jwt: [
        {
          issuer: { url: issuerUrl, certificateAuthority: ca, audiences: ['lab'] },
          claimMappings: { username: { claim: 'sub', prefix } },
        },
      ],
    });
  const [file, clock] = [fileWith(configOf(url, 'old:')), new FakeClock(Date.now())];
  const api = await Harness.start({ flags: { 'authentication-config': file }, clock });
  t.after(() => api.stop());
  const nameAfter = async (config: string, status: string) => {
    writeFileSync(file, config);
    await eventually(`a reload with the status ${status}`, async () => {
      await clock.advance(10_000);
      return new RegExp(`reloads_total{.*status="${status}"} 1`).test((await api.ask('GET /metrics')).text);
    });
    return (await whoIs(api, { token: await sign({ sub: 'ann' }) })).username;
  };
  assert.equal(await nameAfter(configOf(`${url}/typo`, 'new:'), 'failure'), 'old:ann');
  assert.equal(await nameAfter(configOf(url, 'new:'), 'success'), 'new:ann');
  assert.match((await api.ask('GET /metrics')).text, /jwks_fetch_last_key_set_info{.*} 1/);
});

test('the issuer of service account tokens cannot also be an OIDC issuer', () => {
  const url = 'https://kubernetes.default.svc';
  const jwt = [
    { issuer: { url, audiences: ['lab'] }, claimMappings: { username: { claim: 'sub', prefix: '' } } },
  ];
  const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt };
  assert.throws(() => authenticationOf(config, [url]), /URL must not overlap with disallowed issuers/);
});
