import assert from 'node:assert/strict';
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { globSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { eachDiskFault } from '@kubelab/component-base/testing';
import { ensureLabPki, type PkiPlan } from './lab-pki.ts';

const KINDS = ['etcd', 'apiserver', 'lb', 'scheduler', 'controller-manager', 'dashboard', 'node'] as const;
const PLAN: PkiPlan = {
  lab: 'disk',
  members: KINDS.map((kind) => ({ name: `${kind}-1`, kind, addresses: [] })),
  areNodesHollow: true,
  publicServer: 'https://127.0.0.1:1',
  internalServer: 'https://lb-1:1',
  apiServiceIp: '10.96.0.1',
  clusterDomain: 'cluster.local',
  tokenKey: 'ec',
};

/** Checks that all keys and certificates belong together, and returns the names of the files. */
function validate(folder: string): string[] {
  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  const certificate = (file: string) => new X509Certificate(read(file.replace(/key$/, 'crt')));
  const authorities = ['ca', 'etcd/ca', 'front-proxy-ca'].map((name) => certificate(`pki/${name}.crt`));
  const files = globSync(['kubeconfig', '**/*.{crt,key,pub,conf}'], { cwd: folder }).toSorted();
  const isValid = (file: string) => {
    if (file.includes('/sa.')) return createPublicKey(read(file)).equals(createPublicKey(read('pki/sa.key')));
    if (file.endsWith('.key')) return certificate(file).checkPrivateKey(createPrivateKey(read(file)));
    if (file.endsWith('.crt'))
      return authorities.some(({ publicKey }) => certificate(file).verify(publicKey));
    return read(file).includes(btoa(read('pki/ca.crt')));
  };
  for (const file of files) assert.ok(isValid(file), file);
  return files;
}

for (const effect of ['fail', 'kill'] as const)
  test(`the next start completes the certificates after a fault at any call (${effect})`, async (t) => {
    const root = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-pki-')));
    const clear = () => rmSync(root, { recursive: true });
    t.after(clear);
    const input = [root, PLAN, Date.now()] as const;
    const ensure = () => ensureLabPki(...input);
    const script = `import(process.argv[1]).then((module) => module.ensureLabPki(...${JSON.stringify(input)}))`;
    await ensure();
    const files = validate(root);
    const summary = await eachDiskFault({
      root,
      effect,
      prepare: clear,
      run: effect === 'fail' ? ensure : { args: ['--eval', script, import.meta.resolve('./lab-pki.ts')] },
      async check({ ended }) {
        if (ended !== 'done') await ensure();
        assert.deepEqual(validate(root), files);
      },
    });
    t.diagnostic(summary);
  });
