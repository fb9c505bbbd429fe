import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { AccessRequest } from '../contracts/authorizer.ts';
import { Impersonation } from './impersonation.ts';

/** A request to list pods, from a per-node agent that impersonates the node it runs on. */
const access: AccessRequest = {
  isResource: true,
  verb: 'list',
  group: '',
  version: 'v1',
  resource: 'pods',
  subresource: '',
  namespace: 'ns',
  name: '',
  path: '',
  selector: undefined,
  user: {
    name: 'system:serviceaccount:kube-system:agent',
    groups: ['system:serviceaccounts'],
    extra: { 'authentication.kubernetes.io/node-name': ['n1'] },
  },
};

/** An authorizer that allows only the given `verb resource/name` entries. */
const allowing = (...allowed: string[]) => {
  const asked: string[] = [];
  const authorize = ({ verb, resource, subresource, name }: AccessRequest) => {
    const text = `${verb} ${subresource === '' ? resource : `${resource}/${subresource}`}/${name}`;
    asked.push(text);
    return Promise.resolve({ allowed: allowed.includes(text), reason: '' });
  };
  return { authorize, asked };
};

const as = (name: string, more: Record<string, string> = {}) => ({
  headers: { 'impersonate-user': name, ...more },
});

suite('impersonation', () => {
  const constrained = (...allowed: string[]) =>
    new Impersonation(allowing(...allowed), { isConstrained: true });

  test('constrained impersonation requires both the impersonate and the impersonate-on permission', async () => {
    const both = ['impersonate:user-info users/jane', 'impersonate-on:user-info:list pods/'];
    const found = await constrained(...both).of(access, as('jane'));
    assert.deepEqual(found?.user.groups, ['system:authenticated']);
    assert.equal(found?.constraint, 'impersonate:user-info');
    for (const one of both)
      await assert.rejects(constrained(one).of(access, as('jane')), /cannot impersonate/);
    const other = constrained(...both).of({ ...access, verb: 'delete' }, as('jane'));
    await assert.rejects(other, /cannot impersonate-on:user-info:delete resource "pods"/);
  });

  test('a service account can impersonate its own node with the associated-node permission', async () => {
    const own = ['impersonate:associated-node nodes/*', 'impersonate-on:associated-node:list pods/'];
    const found = await constrained(...own).of(access, as('system:node:n1'));
    assert.deepEqual(found?.user.groups, ['system:nodes', 'system:authenticated']);
    await assert.rejects(
      constrained(...own).of(access, as('system:node:n2')),
      /impersonate-on:arbitrary-node:list/,
    );
  });

  test('the legacy impersonate verb allows unconstrained impersonation of users, groups and service accounts', async () => {
    const found = await constrained('impersonate users/jane', 'impersonate groups/a,b').of(
      access,
      as('jane', { 'impersonate-group': 'a,b' }),
    );
    assert.deepEqual(found, {
      user: { name: 'jane', uid: undefined, groups: ['a,b', 'system:authenticated'] },
      constraint: undefined,
    });
    const account = await constrained('impersonate serviceaccounts/bot').of(
      access,
      as('system:serviceaccount:ns:bot'),
    );
    assert.deepEqual(account?.user.groups, [
      'system:serviceaccounts',
      'system:serviceaccounts:ns',
      'system:authenticated',
    ]);
  });

  test('constrained impersonation cannot grant system:masters', async () => {
    const all = ['impersonate:user-info users/jane', 'impersonate:user-info groups/system:masters'];
    const masters = as('jane', { 'impersonate-group': 'system:masters' });
    const wanted = constrained(...all, 'impersonate-on:user-info:list pods/').of(access, masters);
    await assert.rejects(wanted, /impersonating the system:masters group is not allowed/);
  });

  test('with the feature gate off, only the legacy verb is checked', async () => {
    const authorizer = allowing('impersonate users/jane');
    await new Impersonation(authorizer, { isConstrained: false }).of(access, as('jane'));
    assert.deepEqual(authorizer.asked, ['impersonate users/jane']);
  });

  test('impersonating groups without a user is rejected', async () => {
    const wanted = constrained().of(access, { headers: { 'impersonate-group': 'a' } });
    await assert.rejects(wanted, /without impersonating a user name/);
    assert.equal(await constrained().of(access, { headers: {} }), undefined);
  });
});

test('impersonating a UID or an extra field needs a permission for each', async () => {
  const headers = as('jane', { 'impersonate-uid': '7', 'impersonate-extra-team': 'a' });
  const needed = ['impersonate users/jane', 'impersonate uids/7', 'impersonate userextras/team/a'];
  const legacy = (allowed: string[]) =>
    new Impersonation(allowing(...allowed), { isConstrained: false }).of(access, headers);
  assert.deepEqual((await legacy(needed))?.user, {
    name: 'jane',
    uid: '7',
    groups: ['system:authenticated'],
    extra: { team: ['a'] },
  });
  for (const missing of needed)
    await assert.rejects(legacy(needed.filter((one) => one !== missing)), /cannot impersonate/);
  const constrained = allowing(
    'impersonate-on:user-info:list pods/',
    ...needed.map((one) => one.replace(' ', ':user-info ')),
  );
  await assert.rejects(
    new Impersonation(constrained, { isConstrained: true }).of(access, headers),
    /invalid key in extra/,
  );
});

test('an impersonated anonymous user is not authenticated', async () => {
  const impersonation = new Impersonation(allowing('impersonate users/system:anonymous'), {
    isConstrained: false,
  });
  assert.deepEqual((await impersonation.of(access, as('system:anonymous')))?.user.groups, [
    'system:unauthenticated',
  ]);
});
