import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { createClient } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { execute, must } from './lab.ts';

const START_MS = 90_000;
/** The programs must be able to find Node.js without PATH. */
const env = { PATH: '/nowhere' };

/** Issues a serving certificate like the ones that envtest creates. Only the test knows its CA. */
export async function servingCertificate(): Promise<KeyPair & { readonly ca: string }> {
  const authority = await createAuthority('envtest-environment', Date.now());
  const names = { commonName: 'localhost', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] };
  return {
    ...(await issueCertificate(authority, { ...names, usages: ['server'] }, Date.now())),
    ca: authority.cert,
  };
}

/**
 * Starts the etcd and API server binaries in `assets` with the same files, flags and checks as
 * controller-runtime's envtest. Set `isUpstream` if they are the real etcd and kube-apiserver.
 */
export async function startEnvtest(
  t: TestContext,
  assets: string,
  more: { etcd?: string[]; apiserver?: string[]; isUpstream?: boolean } = {},
) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab envtest '));
  const children: ChildProcess[] = [];
  t.after(async () => {
    const running = children.filter(({ exitCode, signalCode }) => (exitCode ?? signalCode) === null);
    await Promise.all(running.map((child) => (child.kill('SIGKILL'), once(child, 'exit'))));
    await rm(folder, { recursive: true, force: true });
  });

  async function start(name: string, probed: string, args: readonly string[], health: string) {
    const help = must(`${name} --help`, await execute(join(assets, name), ['--help'], { env }));
    if (more.isUpstream !== true) assert.doesNotMatch(help, new RegExp(`^\\s*--${probed}\\b`, 'm'));
    const child = spawn(join(assets, name), args, {
      env,
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    children.unshift(child);
    let log = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
    const hasSettled = async () => child.exitCode !== null || (await statusOf(health)) === 200;
    await eventually(`${name} is healthy`, hasSettled, START_MS, 100).catch(() => assert.fail(log));
    assert.equal(child.exitCode, null, log);
  }

  const etcdUrl = `http://127.0.0.1:${await freePort()}`;
  const etcdArgs = [
    `--advertise-client-urls=${etcdUrl}`,
    `--data-dir=${join(folder, 'etcd')}`,
    `--listen-client-urls=${etcdUrl}`,
    ...(more.etcd ?? [`--listen-peer-urls=http://127.0.0.1:${await freePort()}`]),
  ];
  await start('etcd', 'unsafe-no-fsync', etcdArgs, `${etcdUrl}/health`);

  const serving = await servingCertificate();
  const users = await createAuthority('envtest-environment', Date.now());
  // Tokens are signed with a CA's key, and verified with its certificate.
  const signer = await createAuthority('envtest-environment', Date.now());
  const files = {
    'apiserver.crt': serving.cert,
    'apiserver.key': serving.key,
    'client-cert-auth-ca.crt': users.cert,
    'sa-signer.crt': signer.cert,
    'sa-signer.key': signer.key,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const port = await freePort();
  const url = `https://127.0.0.1:${port}`;
  const apiserverArgs = [
    '--allow-privileged=true',
    '--authorization-mode=RBAC',
    '--bind-address=127.0.0.1',
    `--cert-dir=${folder}`,
    `--client-ca-file=${join(folder, 'client-cert-auth-ca.crt')}`,
    '--disable-admission-plugins=ServiceAccount',
    `--etcd-servers=${etcdUrl}`,
    `--secure-port=${port}`,
    `--service-account-issuer=${url}/`,
    `--service-account-key-file=${join(folder, 'sa-signer.crt')}`,
    `--service-account-signing-key-file=${join(folder, 'sa-signer.key')}`,
    '--service-cluster-ip-range=10.0.0.0/24',
    ...(more.apiserver ?? []),
  ];
  await start('kube-apiserver', 'insecure-port', apiserverArgs, `${url}/healthz`);

  const clientWith = (credentials: KeyPair | { readonly token: string }) => {
    const config = { servers: [url], ca: serving.ca, userAgent: 'envtest', ...credentials };
    const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
    t.after(() => client.close());
    return client;
  };
  const addUser = (commonName: string, organizations: readonly string[]) =>
    issueCertificate(users, { commonName, organizations, usages: ['client'] }, Date.now());
  return {
    folder,
    url,
    ca: serving.ca,
    addUser,
    clientWith,
    admin: clientWith(await addUser('admin', ['system:masters'])),
    /** Signals the API server's process group and then etcd's. Returns their exit codes. */
    stop: async (): Promise<(number | null)[]> => {
      for (const child of children) {
        process.kill(-Number(child.pid), 'SIGTERM');
        await once(child, 'exit');
      }
      return children.map(({ exitCode }) => exitCode);
    },
  };
}

/**
 * Sends an unauthenticated GET request without verifying the server's certificate, and returns the status
 * code.
 */
function statusOf(url: string): Promise<number | undefined> {
  const get = url.startsWith('https:') ? getHttps : getHttp;
  return new Promise((resolve, reject) => {
    get(url, { agent: false, rejectUnauthorized: false }, (response) =>
      resolve(response.resume().statusCode),
    ).once('error', reject);
  });
}
