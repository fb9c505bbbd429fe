import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { completeLabPki, labPkiExpiry, type PkiPlan } from './lab-pki.ts';

const plan: PkiPlan = {
  lab: 'lab',
  publicServer: 'https://127.0.0.1:6443',
  internalServer: 'https://lb-1:6443',
  apiServiceIp: '10.96.0.1',
  clusterDomain: 'cluster.local',
  tokenKey: 'ec',
  members: [{ name: 'apiserver-1', kind: 'apiserver', addresses: [] }],
};

function clientOf(kubeconfig: string) {
  const embedded = (name: string) =>
    atob(new RegExp(`"client-${name}-data": *"(.*?)"`).exec(kubeconfig)?.[1] ?? '');
  return { cert: new X509Certificate(embedded('certificate')), key: embedded('key') };
}

suite('PKI-3 after a power failure', () => {
  const scratch = () => mkdtempDisposable(join(tmpdir(), 'kubelab-pki-'));
  const filesOf = async (folder: string) =>
    (await readdir(folder, { recursive: true })).filter((file) => /\.|kubeconfig$|url$/.test(file));

  /** Checks that the user and the API server have matching credentials from the current CA. */
  async function assertUsable(folder: string, message: string): Promise<void> {
    const read = (path: string) => readFile(join(folder, path), 'utf8');
    const ca = new X509Certificate(await read('members/apiserver-1/pki/ca.crt'));
    const [cert = '', key = ''] = await Promise.all(
      ['crt', 'key'].map((kind) => read(`members/apiserver-1/pki/apiserver.${kind}`)),
    );
    for (const pair of [clientOf(await read('kubeconfig')), { cert: new X509Certificate(cert), key }])
      assert.ok(
        pair.cert.verify(ca.publicKey) && pair.cert.checkPrivateKey(createPrivateKey(pair.key)),
        message,
      );
    for (const file of await filesOf(folder))
      assert.doesNotMatch(await read(file), /^\0*$/, `${message}: ${file}`);
  }

  test('any file that is empty or holds only zeroes is recreated', async () => {
    await using folder = await scratch();
    const complete = () => completeLabPki(folder.path, plan, 0);
    await complete();

    for (const [index, file] of (await filesOf(folder.path)).entries()) {
      await writeFile(join(folder.path, file), Buffer.alloc(index % 2 === 0 ? 0 : 500));
      await complete();
      await assertUsable(folder.path, file);
    }
  });

  test('a certificate with the wrong key is replaced, and a damaged CA is named and kept', async () => {
    await using folder = await scratch();
    const at = (path: string) => join(folder.path, path);
    await completeLabPki(folder.path, plan, 0);

    await writeFile(at('pki/admin.key'), await readFile(at('pki/members.key')));
    assert.equal((await labPkiExpiry(folder.path, plan)).damaged, at('pki/admin.crt'));
    await completeLabPki(folder.path, plan, 0);
    assert.equal((await labPkiExpiry(folder.path, plan)).damaged, undefined);

    for (const file of ['pki/sa.key', 'pki/ca.crt']) {
      await writeFile(at(file), 'edited');
      await assert.rejects(completeLabPki(folder.path, plan, 0), new RegExp(`${at(file)} or .* is damaged`));
      assert.equal(await readFile(at(file), 'utf8'), 'edited');
    }
  });
});
