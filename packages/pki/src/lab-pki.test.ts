import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer, connect, type TLSSocket } from 'node:tls';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { addMissingAddresses, completeLabPki, ensureLabPki, labPkiExpiry, type PkiPlan } from './lab-pki.ts';

const plan: PkiPlan = {
  lab: 'lab',
  publicServer: 'https://127.0.0.1:6443',
  internalServer: 'https://lb-1:6443',
  apiServiceIp: '10.96.0.1',
  clusterDomain: 'cluster.local',
  members: [
    { name: 'etcd-1', kind: 'etcd', addresses: ['10.89.0.11'] },
    { name: 'apiserver-1', kind: 'apiserver', addresses: [] },
    { name: 'lb-1', kind: 'lb', addresses: ['10.89.0.31'] },
    { name: 'controller-manager-1', kind: 'controller-manager', addresses: [] },
    { name: 'scheduler-1', kind: 'scheduler', addresses: [] },
    { name: 'images-1', kind: 'images', addresses: [] },
    { name: 'node-1', kind: 'node', addresses: [] },
  ],
};

function clientOf(kubeconfig: string) {
  const { users } = JSON.parse(kubeconfig) as { users: { user: Record<string, string> }[] };
  const field = (name: string) => Buffer.from(users[0]?.user[name] ?? '', 'base64').toString();
  return { cert: new X509Certificate(field('client-certificate-data')), key: field('client-key-data') };
}

test('leaf certificates that have expired or expire within 90 days are renewed, and the CAs stay the same', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-pki-'));
  t.after(() => rm(folder, { recursive: true }));
  const dayMs = (day: number) => Date.UTC(2030, 0, 1 + day);
  const read = (path: string) => readFile(join(folder, path), 'utf8');
  const lasting = () => Promise.all(['pki/ca.crt', 'pki/etcd/ca.key', 'pki/sa.key'].map(read));
  assert.equal(await ensureLabPki(folder, plan, dayMs(0)), false);
  const before = await lasting();
  assert.equal(await ensureLabPki(folder, plan, dayMs(270)), false);
  assert.deepEqual(await labPkiExpiry(folder, plan), { leavesMs: dayMs(365), authoritiesMs: dayMs(3650) });
  for (const day of [280, 1000]) {
    assert.equal(await ensureLabPki(folder, plan, dayMs(day)), true);
    for (const file of await readdir(folder, { recursive: true })) {
      if (!/(kubeconfig|\.conf|(?<!ca)\.crt)$/.test(file)) continue;
      const { cert, key } = file.endsWith('.crt')
        ? { cert: new X509Certificate(await read(file)), key: await read(file.replace(/crt$/, 'key')) }
        : clientOf(await read(file));
      assert.equal(cert.validToDate.getTime(), dayMs(day + 365), file);
      assert.ok(cert.checkPrivateKey(createPrivateKey(key)), file);
    }
  }
  assert.deepEqual(await lasting(), before);
});

test('completing a PKI creates missing certificates, and renews none that running members may use', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-pki-'));
  t.after(() => rm(folder, { recursive: true }));
  const dayMs = (day: number) => Date.UTC(2030, 0, 1 + day);
  const endMs = async (path: string) =>
    new X509Certificate(await readFile(join(folder, path))).validToDate.getTime();
  await ensureLabPki(folder, plan, dayMs(0));
  await rm(join(folder, 'pki/members.crt'));

  assert.equal((await completeLabPki(folder, plan, dayMs(400))).leavesMs, dayMs(365));
  assert.deepEqual([await endMs('pki/admin.crt'), await endMs('pki/members.crt')], [dayMs(365), dayMs(765)]);
});

test("a member's new address is added to its certificates, which keep their validity period", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-pki-'));
  t.after(() => rm(folder, { recursive: true }));
  const read = (file: string) => readFile(join(folder, 'members/apiserver-1/pki', file), 'utf8');
  await ensureLabPki(folder, plan, Date.UTC(2030, 0, 1));
  const [old, client] = [
    new X509Certificate(await read('apiserver.crt')),
    await read('apiserver-etcd-client.crt'),
  ];
  const members = plan.members.map((each) =>
    each.kind === 'apiserver' ? { ...each, addresses: ['172.18.0.4'] } : each,
  );
  assert.equal(await addMissingAddresses(folder, { ...plan, members }), true);
  const cert = new X509Certificate(await read('apiserver.crt'));
  assert.deepEqual(
    [cert.checkIP('172.18.0.4'), cert.checkIP('10.96.0.1'), cert.validTo],
    ['172.18.0.4', '10.96.0.1', old.validTo],
  );
  assert.ok(cert.checkPrivateKey(createPrivateKey(await read('apiserver.key'))));
  assert.equal(await read('apiserver-etcd-client.crt'), client);
  assert.equal(await addMissingAddresses(folder, { ...plan, members }), false);
});

suite('lab PKI', () => {
  let folder = '';
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-pki-'));
    await ensureLabPki(folder, plan, Date.now());
  });
  after(() => rm(folder, { recursive: true }));
  const read = (path: string) => readFile(join(folder, path), 'utf8');
  const certificate = async (path: string) => new X509Certificate(await read(path));

  test('the kubelet client certificate carries the node identity, signed by the cluster CA', async () => {
    const node = await certificate('members/node-1/pki/kubelet-client.crt');
    assert.match(node.subject, /CN=system:node:node-1/);
    assert.match(node.subject, /O=system:nodes/);
    assert.ok(node.verify((await certificate('pki/ca.crt')).publicKey));
  });

  test("a serving certificate includes the component's name, its fixed addresses and the loopback address", async () => {
    const etcd = await certificate('members/etcd-1/pki/server.crt');
    assert.equal(etcd.checkHost('etcd-1'), 'etcd-1');
    assert.ok(etcd.checkIP('127.0.0.1') && etcd.checkIP('10.89.0.11'));
    const apiserver = await certificate('members/apiserver-1/pki/apiserver.crt');
    assert.ok(apiserver.checkHost('kubernetes.default.svc'));
    // The certificate includes the load balancer's address, because nodes reach the API server through it.
    assert.ok(apiserver.checkIP('10.89.0.31'));
  });

  test('PKI-1 every file is readable by its owner only', async () => {
    for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const { mode } = await stat(join(entry.parentPath, entry.name));
      assert.equal(mode & 0o077, 0, entry.name);
    }
  });

  test('PKI-2 only the controller manager gets a CA key', async () => {
    const caKey = await read('pki/ca.key');
    for (const entry of await readdir(join(folder, 'members'), { recursive: true, withFileTypes: true })) {
      if (!entry.isFile() || entry.parentPath.includes('controller-manager-1')) continue;
      assert.notEqual(await readFile(join(entry.parentPath, entry.name), 'utf8'), caKey, entry.parentPath);
    }
  });

  test('every kubeconfig has its key in SEC 1 format, even in a lab created by an earlier version', async () => {
    await writeFile(join(folder, 'kubeconfig'), 'with a key in PKCS #8');
    await ensureLabPki(folder, plan, Date.now());
    const files = (await readdir(folder, { recursive: true })).filter((name) =>
      /(kubeconfig|\.conf)$/.test(name),
    );
    assert.equal(files.length, 7);
    for (const file of files) {
      const { cert, key } = clientOf(await read(file));
      assert.match(key, /^-----BEGIN EC PRIVATE KEY-----\n/, file);
      assert.ok(cert.checkPrivateKey(createPrivateKey(key)), file);
    }
  });

  test("the user's kubeconfig gets the lab's new address and credentials, and keeps everything else", async (t) => {
    const own = await mkdtemp(join(tmpdir(), 'kubelab-pki-'));
    t.after(() => rm(own, { recursive: true }));
    const [path, small] = [join(own, 'kubeconfig'), { ...plan, members: [] }];
    const edited = (text: string) =>
      `# direct: https://127.0.0.1:64430\r\n${text.replaceAll('"', '').replace('kubernetes-admin', 'renamed')}`;
    await ensureLabPki(own, small, Date.UTC(2030, 0));
    const first = await readFile(path, 'utf8');
    await writeFile(path, `\uFEFF${edited(first)}`);
    await ensureLabPki(own, small, Date.UTC(2030, 1));
    assert.equal(await readFile(path, 'utf8'), `\uFEFF${edited(first)}`);

    const moved = { ...small, publicServer: 'https://127.0.0.1:7443' };
    await ensureLabPki(own, moved, Date.UTC(2031, 0));
    const updated = await readFile(path, 'utf8');
    await rm(path);
    await completeLabPki(own, moved, Date.UTC(2031, 0));
    assert.notEqual(await readFile(path, 'utf8'), first.replace('6443', '7443'));
    assert.equal(updated, edited(await readFile(path, 'utf8')));
  });

  test('running ensureLabPki again does not regenerate an existing kubelet kubeconfig', async () => {
    const before = await read('members/node-1/kubelet.conf');
    await ensureLabPki(folder, plan, Date.now());
    assert.equal(await read('members/node-1/kubelet.conf'), before);
  });

  test('a TLS server that requires client certificates accepts an issued certificate and reads its CN', async () => {
    const server = createServer(
      {
        cert: await read('members/apiserver-1/pki/apiserver.crt'),
        key: await read('members/apiserver-1/pki/apiserver.key'),
        ca: await read('pki/ca.crt'),
        requestCert: true,
        rejectUnauthorized: true,
      },
      (socket: TLSSocket) => socket.end(String(socket.getPeerCertificate().subject.CN)),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const [ca, cert, key] = await Promise.all(['pki/ca.crt', 'pki/admin.crt', 'pki/admin.key'].map(read));
    const name = await new Promise<string>((resolve, reject) => {
      const { port } = server.address() as AddressInfo;
      const socket = connect({ port, host: '127.0.0.1', ca, cert, key });
      socket.on('error', reject).on('data', (data) => resolve(String(data)));
    });
    server.close();
    assert.equal(name, 'kubernetes-admin');
  });
});
