import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { Ingress, Secret } from '@kubelab/api';
import { noticesOf, readHtpasswd } from '@kubelab/api/ingress';
import { hashSync } from 'bcryptjs';
import { AccessGuard } from './access-guard.ts';
import { accessOf } from './core/access.ts';
import type { Access } from './core/routes.ts';
import { corsOf } from './core/annotations.ts';
import { isPassword } from './core/htpasswd.ts';

const PREFIX = 'nginx.ingress.kubernetes.io/';
const named = (annotations: Record<string, string>) =>
  Object.fromEntries(Object.entries(annotations).map(([name, text]) => [PREFIX + name, text]));
const secretOf = (data: Record<string, string>) =>
  ({
    data: Object.fromEntries(
      Object.entries(data).map(([name, text]) => [name, Buffer.from(text).toString('base64')]),
    ),
  }) as unknown as Secret;

const accessFor = (
  annotations: Record<string, string>,
  namespace: string,
  secret: (key: string) => Secret | undefined,
) =>
  accessOf({ metadata: { namespace, annotations }, spec: {} } as Ingress, {
    secret,
    service: () => undefined,
    slices: () => [],
  });

suite('access control annotations', () => {
  test('basic auth verifies apr1, MD5-crypt, {SHA} and {PLAIN} password hashes, and rejects unknown formats', () => {
    const long = 'a long secret of more than 16';
    const cases: readonly (readonly [string, string, boolean])[] = [
      [long, '$apr1$abcdefgh$fjElNCDiG9EoflaN1ZrYk.', true],
      ['secret', '$1$xy$mkJt1Ht8AivD6sawHd.Cf1', true],
      ['other', '$1$xy$mkJt1Ht8AivD6sawHd.Cf1', false],
      ['secret', '{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=', true],
      ['secret', '{PLAIN}secret', true],
      ['secret', 'secret', false],
    ];
    for (const [password, hash, want] of cases) assert.equal(isPassword(password, hash), want, hash);
    assert.deepEqual([...readHtpasswd('# people\r\nann:a:b\r\n\r\n')], [['ann', 'a']]);
  });

  const check = async (
    guard: AccessGuard,
    access: Access | undefined,
    address: string,
    header?: string,
  ): Promise<number | undefined> => {
    const client = { route: 'r', address, authorization: header };
    return access === undefined ? undefined : (await guard.check(access, client, () => undefined))?.code;
  };
  const basic = (text: string) => `Basic ${Buffer.from(text).toString('base64')}`;

  test('basic auth returns 401 without the right password, and for every request if the auth Secret is missing', async () => {
    const annotations = named({ 'auth-type': 'basic', 'auth-secret': 'users' });
    const access = accessFor(annotations, 'shop', (key) =>
      key === 'shop/users' ? secretOf({ auth: 'ann:{PLAIN}one' }) : undefined,
    );
    const guard = new AccessGuard();
    assert.equal(await check(guard, access, '10.0.0.1'), 401);
    assert.equal(await check(guard, access, '10.0.0.1', basic('ann:two')), 401);
    assert.equal(await check(guard, access, '10.0.0.1', basic('ann:one')), undefined);
    const broken = accessFor(annotations, 'shop', () => undefined);
    assert.equal(await check(guard, broken, '10.0.0.1', basic('ann:one')), 401);
  });

  test('whitelist-source-range and denylist-source-range return 403 for blocked client IPs', async () => {
    const none = () => undefined;
    const allowed = accessFor(named({ 'whitelist-source-range': '10.0.0.0/8, fd00::/8' }), '', none);
    const denied = accessFor(named({ 'denylist-source-range': '10.1.0.0/16' }), '', none);
    const guard = new AccessGuard();
    assert.deepEqual(
      await Promise.all(
        ['10.2.3.4', 'fd00::1', '192.0.2.1'].map((address) => check(guard, allowed, address)),
      ),
      [undefined, undefined, 403],
    );
    assert.deepEqual(
      [await check(guard, denied, '10.1.2.3'), await check(guard, denied, '10.2.0.1')],
      [403, undefined],
    );
    assert.equal(accessFor({}, '', none), undefined);
  });

  test('the rate limit applies per client address, and recovers over time', async () => {
    let now = 0;
    const guard = new AccessGuard(() => now);
    const access = accessFor(named({ 'limit-rps': '2', 'limit-burst-multiplier': '1' }), '', () => undefined);
    const ask = async (address = '10.0.0.1') => (await check(guard, access, address)) ?? 200;
    assert.deepEqual([await ask(), await ask(), await ask(), await ask()], [200, 200, 200, 503]);
    assert.equal(await ask('10.0.0.2'), 200);
    now = 500;
    assert.deepEqual([await ask(), await ask()], [200, 503]);
  });

  test('limit-connections returns 503 at the limit, and admits the client again once a connection closes', async () => {
    const guard = new AccessGuard();
    const access = accessFor(named({ 'limit-connections': '1' }), '', () => undefined);
    const ends: (() => void)[] = [];
    const client = { route: 'r', address: '10.0.0.1', authorization: undefined };
    const ask = () => guard.check(access ?? assert.fail('it has a limit'), client, (work) => ends.push(work));
    assert.equal(await ask(), undefined);
    assert.equal((await ask())?.code, 503);
    ends[0]?.();
    assert.equal(await ask(), undefined);
  });

  test('bcrypt passwords are checked one at a time, and the results are cached', async () => {
    const annotations = named({ 'auth-type': 'basic', 'auth-secret': 'users' });
    const hash = hashSync('one', 4).replace('$2b$', '$2y$');
    const access = accessFor(annotations, '', () => secretOf({ auth: `ann:${hash}` }));
    const guard = new AccessGuard();
    const ask = (password: string) => check(guard, access, '10.0.0.1', basic(`ann:${password}`));
    assert.deepEqual(await Promise.all([ask('one'), ask('two'), ask('one')]), [undefined, 401, undefined]);
    const many = await Promise.all(Array.from({ length: 100 }, (_, i) => ask(`guess ${i}`)));
    assert.deepEqual(new Set(many), new Set([401, 503]));
    assert.equal(await ask('one'), undefined);
  });

  test('CORS uses the defaults for values that are not set', () => {
    assert.equal(corsOf({}), undefined);
    const cors = corsOf(
      named({ 'enable-cors': 'true', 'cors-allow-origin': 'https://a.org, https://b.org' }),
    );
    assert.deepEqual(cors?.origins, ['https://a.org', 'https://b.org']);
    assert.equal(cors?.allowsCredentials, true);
    assert.ok(cors?.methods.includes('PATCH'));
  });
});

test('an Ingress gets notices for an unsupported annotation and for an unsupported backend', () => {
  const ingress = {
    metadata: { name: 'a', annotations: named({ 'configuration-snippet': 'more_set_headers "x: y";' }) },
    spec: { defaultBackend: { resource: { kind: 'Bucket', name: 'files' } } },
  } as unknown as Ingress;
  assert.deepEqual(
    noticesOf(ingress).map(({ reason, message }) => [reason, message.split(' ')[0]]),
    [
      ['UnsupportedAnnotation', `${PREFIX}configuration-snippet`],
      ['UnsupportedBackend', 'The'],
    ],
  );
});
