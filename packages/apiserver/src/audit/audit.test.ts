import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { SignJWT } from 'jose';
import { fileWith, kubeconfigFor } from '../testing/files.ts';
import { Harness, TEST_CONFIG, whoIs } from '../testing/harness.ts';
import { LogFile } from './log-file.ts';
import { AuditPolicy } from './policy.ts';

const POLICY = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  users: ["system:kube-proxy"]
- level: Metadata
  resources: [{group: "", resources: ["secrets", "pods/log"]}]
- level: RequestResponse
  omitManagedFields: true
  verbs: ["create"]
  resources: [{group: "", resources: ["configmaps"]}]
- level: Request
  namespaces: ["quiet"]
- level: Metadata
  nonResourceURLs: ["/version*"]
`;

test('the audit log records the user, request and result at the level that the policy sets', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-audit-'));
  const path = join(folder, 'audit.log');
  const flags = { 'audit-policy-file': fileWith(POLICY), 'audit-log-path': path };
  const api = await Harness.start({ flags });
  t.after(async () => {
    await api.stop();
    await rm(folder, { recursive: true });
  });
  await api.make('/api/v1/namespaces/default/configmaps', { metadata: { name: 'c' }, data: { a: 'b' } });
  await api.make('/api/v1/namespaces/default/secrets', {
    metadata: { name: 's' },
    stringData: { password: 'canary-4711' },
  });
  const headers = { 'impersonate-user': 'bob' };
  assert.equal((await api.ask('GET /api/v1/namespaces/default/secrets/s', { headers })).code, 403);
  await api.ask('GET /version');
  await api.ask('GET /api/v1/nodes');
  const text = await readFile(path, 'utf8');
  const events = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    events.map(({ level, stage, verb, requestURI, responseStatus }) => [
      level,
      stage,
      verb,
      requestURI,
      responseStatus.code,
    ]),
    [
      ['RequestResponse', 'ResponseComplete', 'create', '/api/v1/namespaces/default/configmaps', 201],
      ['Metadata', 'ResponseComplete', 'create', '/api/v1/namespaces/default/secrets', 201],
      ['Metadata', 'ResponseComplete', 'get', '/api/v1/namespaces/default/secrets/s', 403],
      ['Metadata', 'ResponseComplete', 'get', '/version', 200],
    ],
  );
  const [created, , refused] = events;
  assert.deepEqual(created.requestObject.data, { a: 'b' });
  assert.equal(created.responseObject.metadata.managedFields, undefined);
  assert.deepEqual(created.objectRef, {
    resource: 'configmaps',
    namespace: 'default',
    name: 'c',
    apiVersion: 'v1',
  });
  assert.equal(refused.user.username, 'admin');
  assert.equal(refused.impersonatedUser.username, 'bob');
  assert.equal(refused.annotations['authorization.k8s.io/decision'], 'forbid');
  assert.ok(!text.includes('canary-4711'), 'a secret at level Metadata is not in the log');
});

test('events mark deprecated APIs, issued tokens and legacy tokens, and name the kind of delete options', async (t) => {
  const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Request' }] };
  const path = fileWith('');
  const api = await Harness.start({
    flags: { 'audit-policy-file': fileWith(policy), 'audit-log-path': path },
  });
  t.after(() => api.stop());
  const last = async () => JSON.parse((await readFile(path, 'utf8')).trim().split('\n').at(-1) ?? '');
  for (const resource of ['endpoints', 'componentstatuses', 'nodes']) {
    await api.ask(`GET /api/v1/${resource}`);
    assert.equal((await last()).annotations['k8s.io/deprecated'], resource === 'nodes' ? undefined : 'true');
  }
  const accounts = '/api/v1/namespaces/default/serviceaccounts';
  const { metadata } = await api.make(accounts, { metadata: { name: 'robot' } });
  await api.make(`${accounts}/robot/token`, { spec: {} });
  assert.match((await last()).annotations['authentication.kubernetes.io/issued-credential-id'], /^JTI=./);
  const claim = 'kubernetes.io/serviceaccount';
  const key = createPrivateKey(TEST_CONFIG.signingKey);
  const token = await new SignJWT({
    [`${claim}/namespace`]: 'default',
    [`${claim}/secret.name`]: 'robot-token',
    [`${claim}/service-account.name`]: 'robot',
    [`${claim}/service-account.uid`]: metadata.uid,
  })
    .setProtectedHeader({ alg: key.asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256' })
    .setIssuer('kubernetes/serviceaccount')
    .setSubject('system:serviceaccount:default:robot')
    .sign(key);
  await api.make('/api/v1/namespaces/default/secrets', {
    metadata: { name: 'robot-token' },
    stringData: { token },
  });
  await whoIs(api, { token });
  const { annotations } = await last();
  assert.equal(annotations['authentication.k8s.io/legacy-token'], 'system:serviceaccount:default:robot');
  assert.equal(annotations['authentication.k8s.io/legacy-token-manual-secret'], 'robot-token');
  await api.ask(`DELETE ${accounts}/robot`, { body: { propagationPolicy: 'Background' } });
  assert.deepEqual((await last()).requestObject, {
    kind: 'DeleteOptions',
    apiVersion: 'meta.k8s.io/v1',
    propagationPolicy: 'Background',
  });
});

test('failed authentication, denied impersonation and upgraded connections are logged', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-audit-'));
  const path = join(folder, 'audit.log');
  const rule = '{level: Metadata, users: [bob, "", admin], resources: [{group: "*"}]}';
  const policy = fileWith(`{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [${rule}]}`);
  const flags = { 'audit-policy-file': policy, 'audit-log-path': path };
  const api = await Harness.start({ flags });
  t.after(async () => {
    await api.stop();
    await rm(folder, { recursive: true });
  });
  await api.ask('GET /api/v1/pods', { token: 'wrong' });
  // The policy matches the authenticated user, not the impersonated one.
  const headers = { 'impersonate-user': 'ann', 'x-forwarded-for': '10.0.0.9' };
  await api.ask('GET /api/v1/pods', { as: 'bob', headers });
  const gone = new AbortController();
  const exec = api.request('POST /api/v1/namespaces/default/pods/web/exec?command=ls', {}, gone.signal);
  await assert.rejects(api.server.pipeline.upgrade(exec, () => Promise.reject(new Error('no kubelet'))));
  await api.server.pipeline.upgrade(exec, () => Promise.resolve());
  gone.abort();
  const events = (await readFile(path, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const told = events
    .filter(({ requestURI, user }) => user.username !== 'admin' || requestURI.includes('/exec'))
    .map(({ user, stage, responseStatus }) => `${user.username} ${stage} ${responseStatus?.code}`);
  assert.deepEqual(told, [
    ' ResponseStarted 401',
    'bob RequestReceived undefined',
    'bob ResponseComplete 403',
    'admin RequestReceived undefined',
    'admin ResponseComplete 500',
    'admin RequestReceived undefined',
    'admin ResponseStarted 101',
    'admin ResponseComplete 101',
  ]);
  assert.deepEqual(events[1].sourceIPs, ['10.0.0.9', 'test']);
});

test('a large log file is rotated, and only the newest backups are kept', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-audit-'));
  t.after(() => rm(folder, { recursive: true }));
  const clock = new FakeClock();
  const log = new LogFile({ path: join(folder, 'audit.log'), maxSize: 1, maxBackups: 2, maxAge: 0 }, clock);
  for (let i = 0; i < 5; i++) {
    log.write(`${i}${'x'.repeat(700_000)}`);
    await clock.advance(1000);
  }
  log.close();
  const names = (await readdir(folder)).toSorted();
  assert.equal(names.length, 3);
  assert.match(names[0] ?? '', /^audit-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log$/);
  assert.equal((await readFile(join(folder, 'audit.log'), 'utf8'))[0], '4');
});

test('does not rotate a log whose path is not a regular file', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-audit-'));
  t.after(() => rm(folder, { recursive: true }));
  await symlink('target', join(folder, 'link'));
  const log = new LogFile(
    { path: join(folder, 'link'), maxSize: 1, maxBackups: 2, maxAge: 0 },
    new FakeClock(),
  );
  for (let i = 0; i < 3; i++) log.write('x'.repeat(700_000));
  log.close();
  assert.deepEqual((await readdir(folder)).toSorted(), ['link', 'target']);
});

test('a policy without rules or with an unknown level is rejected', () => {
  assert.throws(
    () => new AuditPolicy('{apiVersion: audit.k8s.io/v1, kind: Policy}'),
    /illegal policy with 0 rules/,
  );
  assert.throws(
    () => new AuditPolicy('{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: All}]}'),
    /rules\[0\].level: Unsupported value: "All"/,
  );
  const rule = '{level: None, nonResourceURLs: [a, "/b*c"], resources: [{group: A, resourceNames: [x]}]}';
  assert.throws(
    () => new AuditPolicy(`{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [${rule}]}`),
    /must begin with a '\/'.*must be the final character.*group: Invalid.*at least one resource.*cannot apply to both/,
  );
});

test('the audit webhook receives events in batches, and failed batches are retried', async (t) => {
  const lists: {
    kind: string;
    items: { requestObject?: KubeObject; responseStatus?: { reason?: string } }[];
  }[] = [];
  let refusals = 1;
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      response.statusCode = refusals-- > 0 ? 500 : 200;
      if (response.statusCode === 200) lists.push(body as (typeof lists)[number]);
      response.end();
    });
  });
  await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  const { port } = receiver.address() as AddressInfo;
  const flags = {
    'audit-policy-file': fileWith(POLICY),
    'audit-webhook-config-file': kubeconfigFor(`http://127.0.0.1:${port}`),
    'audit-webhook-batch-max-wait': '50ms',
  };
  const api = await Harness.start({ flags });
  t.after(async () => {
    await api.stop();
    receiver.close();
  });
  const names = ['one', 'two', 'three'];
  for (const name of names) await api.make('/api/v1/namespaces/default/configmaps', { metadata: { name } });
  const told = () =>
    lists.flatMap(({ items }) => items.map(({ requestObject }) => requestObject?.metadata.name));
  await eventually('all events have come', () => names.every((name) => told().includes(name)), 30_000);
  assert.equal(lists[0]?.kind, 'EventList');

  const headers = { accept: 'application/vnd.kubernetes.protobuf' };
  await api.raw('GET /api/v1/namespaces/quiet/configmaps/none', { headers });
  const reasons = () =>
    lists.flatMap(({ items }) => items.map(({ responseStatus }) => responseStatus?.reason));
  await eventually('a refusal in protobuf is told too', () => reasons().includes('NotFound'), 30_000);
});

test('--audit-log-maxage deletes only the backups that are older than that many days', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-audit-'));
  t.after(() => rm(folder, { recursive: true }));
  const clock = new FakeClock();
  const log = new LogFile({ path: join(folder, 'audit.log'), maxSize: 1, maxBackups: 0, maxAge: 2 }, clock);
  for (let day = 1; day <= 5; day++) {
    log.write('x'.repeat(700_000));
    await clock.advance(86_400_000);
  }
  log.close();

  const days = (await readdir(folder)).flatMap((name) => /^audit-2026-01-(\d\d)/.exec(name)?.[1] ?? []);
  assert.deepEqual(days.toSorted(), ['03', '04', '05']);
});
