import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { errors } from '@kubelab/api';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { createClient } from './kube-client.ts';
import { loadKubeconfig } from './kubeconfig.ts';

const folder = await mkdtemp(path.join(tmpdir(), 'kubeconfig-'));
after(() => rm(folder, { recursive: true }));

async function load(text: string, servers?: string[]) {
  const file = path.join(folder, 'kubeconfig');
  await writeFile(file, text);
  const { ca, cert, key, ...rest } = await loadKubeconfig(file, { servers, userAgent: 'tester' });
  return { ...rest, ca: ca?.toString(), cert: cert?.toString(), key: key?.toString() };
}

const b64 = (text: string) => Buffer.from(text).toString('base64');
const yaml = (cluster: string, user: string) => `
apiVersion: v1
kind: Config
current-context: c
contexts: [{name: other, context: {cluster: x, user: y}}, {name: c, context: {cluster: lab, user: me}}]
clusters: [{name: lab, cluster: {${cluster}}}]
users: [{name: me, user: {${user}}}]
`;

test('reads inline data and the server of the current context', async () => {
  const cluster = `server: "https://lb:6443", certificate-authority-data: ${b64('CA')}, tls-server-name: lab`;
  const user = `client-certificate-data: ${b64('CERT')}, client-key-data: ${b64('KEY')}`;
  assert.deepEqual(await load(yaml(cluster, user)), {
    servers: ['https://lb:6443'],
    ca: 'CA',
    cert: 'CERT',
    key: 'KEY',
    token: undefined,
    serverName: 'lab',
    userAgent: 'tester',
  });
});

test("a kubeconfig's relative CA and tokenFile paths are resolved, and command-line servers override its server", async () => {
  await writeFile(path.join(folder, 'ca.crt'), 'CA');
  await writeFile(path.join(folder, 'token'), 'T\n');
  const text = yaml('server: "https://lb:6443", certificate-authority: ca.crt', 'tokenFile: token');
  const config = await load(text, ['grpcs://a:6444', 'grpcs://b:6444']);
  assert.deepEqual(
    [config.ca, config.token, config.servers],
    ['CA', 'T', ['grpcs://a:6444', 'grpcs://b:6444']],
  );
});

test('an exec plugin provides the token, and runs again when the token has expired', async () => {
  const program = path.join(folder, 'login.sh');
  const count = path.join(folder, 'count');
  const version = 'client.authentication.k8s.io/v1';
  const status =
    '{"token":"\'$PREFIX$(wc -l <"$1" | tr -d " ")\'","expirationTimestamp":"2020-01-01T00:00:00Z"}';
  const answer = `{"kind":"ExecCredential","apiVersion":"${version}","status":${status}}`;
  await writeFile(program, `#!/bin/sh\necho x >>"$1"\necho '${answer}'\n`, { mode: 0o755 });
  const env = '[{name: PREFIX, value: t}]';
  const exec = `exec: {apiVersion: ${version}, command: ./login.sh, args: ["${count}"], env: ${env}}`;
  const config = await load(yaml('server: "https://x"', exec));
  assert.equal(config.token, 't1');
  assert.equal(await config.freshToken?.(), 't2');
  const missing = `exec: {apiVersion: ${version}, command: no-such-program, installHint: install it}`;
  await assert.rejects(load(yaml('server: "https://x"', missing)), /no-such-program not found\ninstall it/);
});

test('a token file is read again after its token was rejected', async () => {
  await writeFile(path.join(folder, 'token'), 'old');
  const config = await load(yaml('server: "https://x"', 'tokenFile: token'));
  await writeFile(path.join(folder, 'token'), 'new');
  assert.equal(await config.freshToken?.(), 'old');

  config.onUnauthorized?.();
  assert.equal(await config.freshToken?.(), 'new');
});

test('a client connects with the new certificate in its files after the old one was rejected', async (t) => {
  const ca = await createAuthority('ca', Date.now());
  const issue = (commonName: string) =>
    issueCertificate(
      ca,
      { commonName, ipAddresses: ['127.0.0.1'], usages: ['client', 'server'] },
      Date.now(),
    );
  const tls = { ...(await issue('server')), ca: ca.cert, requestCert: true };
  const server = createServer(tls, (request, response) => {
    const isValid = (request.socket as TLSSocket).getPeerCertificate().subject.CN === 'new';
    response.writeHead(isValid ? 200 : 401).end(JSON.stringify(isValid ? {} : errors.unauthorized().status));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());

  const [old, renewed] = [await issue('old'), await issue('new')];
  await writeFile(path.join(folder, 'me.crt'), old.cert);
  await writeFile(path.join(folder, 'me.key'), old.key);
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const cluster = `server: "${url}", certificate-authority-data: ${b64(ca.cert)}`;
  const config = await load(yaml(cluster, 'client-certificate: me.crt, client-key: me.key'));
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  t.after(() => client.close());

  // A key that does not match the certificate yet is not used.
  await writeFile(path.join(folder, 'me.key'), renewed.key);
  await assert.rejects(client.raw('get', '/version'), /Unauthorized/);
  await writeFile(path.join(folder, 'me.crt'), renewed.cert);
  await assert.rejects(client.raw('get', '/version'), /Unauthorized/);
  assert.deepEqual(await client.raw('get', '/version'), {});
});

test("a kubeconfig user's as, as-groups and as-user-extra fields become Impersonate-* headers", async () => {
  const user = 'token: t, as: jane, as-groups: [dev, ops], as-user-extra: {scopes: [a]}';
  assert.deepEqual((await load(yaml('server: "https://x"', user))).headers, {
    'Impersonate-User': 'jane',
    'Impersonate-Group': ['dev', 'ops'],
    'Impersonate-Extra-scopes': ['a'],
  });
  for (const server of ['grpcs://x', 'http://x'])
    await assert.rejects(load(yaml(`server: "${server}"`, user)), /requires an https:\/\/ server/);
});

test("the oidc auth provider's ID token is used, and other providers fail with an error that names them", async () => {
  const oidc = (config: string) => `auth-provider: {name: oidc, config: ${config}}`;
  assert.equal((await load(yaml('server: "https://x"', oidc('{id-token: t}')))).token, 't');
  await assert.rejects(load(yaml('server: "https://x"', oidc('{}'))), /has no id-token/);
  const gone = load(yaml('server: "https://x"', 'auth-provider: {name: gcp}'));
  await assert.rejects(gone, /no Auth Provider found for name "gcp"/);
});

test('JSON is read without the YAML parser', async () => {
  const config = { 'current-context': '', contexts: [], clusters: [], users: [] };
  await assert.rejects(load(JSON.stringify(config)), /context "" does not exist/);
});

for (const [name, text, message] of [
  ['a missing context', 'current-context: x', /context "x" does not exist/],
  ['no server', yaml('', ''), /has no server/],
  ['an unsupported server URL', yaml('server: "ftp://x"', ''), /not an https:\/\/ or grpcs:\/\/ URL/],
  [
    'turned-off verification',
    yaml('server: "https://x", insecure-skip-tls-verify: true', ''),
    /not supported/,
  ],
] as const) {
  test(`rejects ${name} and names the file`, async () => {
    await assert.rejects(
      load(text),
      (error: Error) => message.test(error.message) && error.message.includes(folder),
    );
  });
}

test('an empty or null field is not set', async () => {
  const cluster = 'server: "https://lb:6443"';
  const empty = 'client-certificate-data: "", client-key: "", token: "", tokenFile: "", as: "", exec: null';
  assert.deepEqual(
    await load(yaml(`${cluster}, certificate-authority: "", tls-server-name: ""`, empty)),
    await load(yaml(cluster, '')),
  );
});
