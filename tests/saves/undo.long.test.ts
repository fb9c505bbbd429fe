import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must, ROOT } from '../support/lab.ts';
import {
  CORE,
  definitionOf,
  DEFINITIONS,
  SavedLab,
  TAB,
  TABS,
  templateOf,
  WAIT_MS,
} from '../support/saved-lab.ts';
import { visitPage } from '../support/control.ts';

/** The commit whose code defines version 1 of the save format. */
const RELEASED = 'bf6499fe';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/shop/leases';
const skipWithoutMounts = process.getuid?.() !== 0 && 'mounting a small file system needs root';

suite('a reset loses nothing', {
  timeout: 900_000,
  skip: process.platform !== 'linux' && 'needs Linux',
}, () => {
  const lab = new SavedLab('undo');
  const saves = join(lab.folder, 'images/saves');
  const volumes = join(lab.folder, 'data/node-1/kubelet/volumes');
  const env = { KUBELAB_HOME: lab.home };
  let rows = '';

  /** Writes the test's state, a single word, to both a ConfigMap and a volume. */
  const work = async (word: string) => {
    await lab.ask('PATCH', `${CORE}/configmaps/state`, { data: { word } });
    await writeFile(rows, word);
  };
  const assertState = async (word: string) => {
    const { data } = await lab.ask<{ data: { word: string } }>('GET', `${CORE}/configmaps/state`);
    assert.deepEqual([data.word, await readFile(rows, 'utf8')], [word, word]);
  };
  const describe = async (name: string) =>
    JSON.parse(await readFile(join(saves, `${name}.json`), 'utf8')) as { data: string; checksums?: object };
  const fails = async (words: readonly string[], message: RegExp) => {
    const { code, stderr } = await lab.kubelab(words);
    assert.equal(code, 1, stderr);
    assert.match(stderr, message);
  };
  const runPod = async (name: string, nodeName: string, spec: object = {}) => {
    await lab.ask('POST', `${CORE}/pods`, {
      metadata: { name },
      spec: templateOf(name, { nodeSelector: { 'kubernetes.io/hostname': nodeName }, ...spec }).spec,
    });
    const isRunning = async () => (await lab.ask('GET', `${CORE}/pods/${name}`)).status?.phase === 'Running';
    await eventually(`${name} runs`, isRunning, WAIT_MS, 100);
  };
  /**
   * Runs a pod with a new PersistentVolumeClaim on `node`. Returns the host path of a file in the claim's
   * volume.
   */
  const runWithClaim = async (name: string, node: string) => {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const { metadata } = await lab.ask('POST', `${CORE}/persistentvolumeclaims`, {
      metadata: { name },
      spec,
    });
    await runPod(name, node, {
      containers: [{ name, image: name, volumeMounts: [{ name, mountPath: '/data' }] }],
      volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
    });
    return join(lab.folder, 'data', node, `kubelet/volumes/pvc-${metadata.uid}/rows`);
  };
  /** Moves a folder's content to a file system that is full. */
  const fillDiskOf = async (t: TestContext, folder: string) => {
    const copy = join(lab.home, 'copy');
    must('cp', await execute('cp', ['-a', folder, copy]));
    must('mount', await execute('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', folder]));
    t.after(() => execute('umount', [folder]));
    must('cp', await execute('cp', ['-aT', copy, folder]));
    await rm(copy, { recursive: true });
    await assert.rejects(writeFile(join(folder, 'filler'), randomBytes(4 << 20)), /ENOSPC/);
  };
  const click = async (path: string) => {
    const address = (await lab.ok(['open', '--no-browser'])).trim();
    const { headers } = await visitPage(address);
    const response = await fetch(new URL(`/control/v1/${path}`, address), {
      method: 'POST',
      headers,
    });
    return (await response.json()) as { undo?: string; reason?: string };
  };
  const goBack = (path: string) => click(`back/${path}`);
  const revision = async () => (await lab.ask('GET', `${CORE}/configmaps`)).metadata.resourceVersion;

  before(async () => {
    await lab.ok(['up', '--light']);
    await lab.ask('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    await lab.ask('POST', DEFINITIONS, definitionOf('Tab'));
    await lab.ask('POST', `${CORE}/configmaps`, { metadata: { name: 'state' } });
    await eventually(
      'the account exists',
      async () => (await lab.list(`${CORE}/serviceaccounts`)).length > 0,
      WAIT_MS,
    );
    rows = await runWithClaim('db', 'node-1');
    await work('saved');
    await lab.ok(['save', 'shop']);
  });
  after(() => lab.remove());

  test('after two plain resets, the undo save still restores a removed node and its volume', async () => {
    await lab.ok(['up', '--nodes=2']);
    const file = await runWithClaim('far', 'node-2');
    await writeFile(file, 'far');
    await work('two nodes');
    await lab.ok(['reset']);
    assert.ok(!existsSync(file) && !existsSync(rows));
    await lab.ok(['reset']);
    await lab.ok(['reset', 'before-reset']);
    await assertState('two nodes');
    assert.equal(await readFile(file, 'utf8'), 'far');
    const undo = await describe('before-reset');
    await lab.ok(['reset', 'shop', '--no-undo']);
    assert.deepEqual(await describe('before-reset'), undo);
  });

  test('a reset of a stopped lab can be undone even if only files in a volume had changed', async () => {
    await writeFile(rows, 'only a file');
    await lab.ok(['stop']);
    await lab.ok(['reset', 'shop']);
    await assertState('saved');
    await lab.ok(['reset', 'before-reset']);
    assert.equal(await readFile(rows, 'utf8'), 'only a file');
  });

  test('a save with a truncated archive is rejected before anything changes', async () => {
    await lab.ok(['save', 'cut']);
    await truncate(join(saves, (await describe('cut')).data, 'node-1.tar'), 2048);
    await work('present');
    assert.match((await lab.kubelab(['saves'])).stderr, /the save "cut" is damaged/);
    await fails(['reset', 'cut', '--no-undo'], /the save "cut" is damaged/);
    await assertState('present');
    await lab.ok(['saves', '--delete', 'cut']);
  });

  test('if the volumes disk is full, the reset stops before changing anything', {
    skip: skipWithoutMounts,
  }, async (t) => {
    await work('present');
    const undo = await describe('before-reset');
    await fillDiskOf(t, volumes);
    await fails(['reset', 'shop'], /nothing was reset: .*(No space left|Wrote only)/);
    await assertState('present');
    assert.deepEqual([await describe('before-reset'), (await readdir(volumes)).length], [undo, 2]);
  });

  test('if saving the undo state fails, reset asks interactive users to confirm, and fails in scripts', {
    skip: skipWithoutMounts,
  }, async (t) => {
    const past = await revision();
    await work('unsaved');
    const undo = await describe('before-reset');
    await fillDiskOf(t, saves);
    const line = `${join(ROOT, 'kubelab')} reset shop --name ${lab.name}`;
    const typed = await execute('script', ['-qec', line, '/dev/null'], { env, input: 'n\n' });
    assert.match(typed.stdout, /cannot be undone: ENOSPC[^]*Reset anyway\? \[y\/N\][^]*canceled/);
    assert.equal((await goBack(past)).reason, 'NoUndo');
    await fails(['save', 'shop', '--yes'], /ENOSPC/);
    await fails(['reset', 'shop'], /cannot be undone: ENOSPC.* Nothing was reset/);
    await assertState('unsaved');
    assert.equal((await goBack(`${past}/no-undo`)).reason, undefined);
    await lab.ok(['reset', 'shop', '--no-undo']);
    await assertState('saved');
    assert.deepEqual(await describe('before-reset'), undo);
  });

  test('"Go back here" on the dashboard can be undone', async () => {
    const past = await revision();
    await work('clicked');
    assert.equal((await click('saves/shop/new')).reason, 'AlreadyExists');
    assert.equal((await goBack(past)).undo, 'before-reset');
    await lab.ok(['reset', 'before-reset']);
    await assertState('clicked');
  });

  /**
   * Runs `kubelab reset` and kills it partway through. If `at` is `[program, pattern]`, the reset is killed
   * when it runs that program with matching arguments. If `at` is a function, the reset is killed once it
   * returns true.
   */
  const killReset = async (save: string, at: readonly [string, string] | (() => Promise<boolean>)) => {
    const bin = join(lab.home, 'bin');
    await rm(bin, { recursive: true, force: true });
    await mkdir(bin);
    if (typeof at !== 'function') {
      const script = `#!/bin/sh\ncase "$*" in ${at[1]}) kill -9 0;; esac\nPATH=\${PATH#*:} exec ${at[0]} "$@"`;
      await writeFile(join(bin, at[0]), script, { mode: 0o755 });
    }
    const child = spawn(join(ROOT, 'kubelab'), ['reset', save, '--name', lab.name], {
      env: { ...process.env, ...env, PATH: `${bin}:${process.env.PATH}` },
      stdio: 'ignore',
      detached: true,
    });
    const closed = once(child, 'close');
    if (typeof at === 'function') {
      await eventually('the stage is reached', at, WAIT_MS, 1);
      child.kill('SIGKILL');
    }
    assert.deepEqual(await closed, [null, 'SIGKILL']);
  };
  const STAGES = {
    'unpacks the volumes': ['tar', '*-xpf*'],
    'saves the undo': ['tar', '*-cf*'],
    'has restored the objects': async () =>
      JSON.stringify(await lab.ask('GET', `${CORE}/configmaps/state`)).includes('"saved"'),
    'replaces a volume': ['mv', '*.reset-*'],
    'removes the old files': ['rm', '*.reset-*'],
  } as const;
  for (const [stage, at] of Object.entries(STAGES))
    test(`RESET-5 if a reset is killed while it ${stage}, the next reset finishes it and can be undone`, async () => {
      await work(stage);
      await killReset('shop', at);
      assert.ok([stage, 'saved'].includes(await readFile(rows, 'utf8')));
      await lab.ok(['reset', 'shop']);
      await assertState('saved');
      assert.equal((await readdir(volumes)).length, 1);
      await lab.ok(['reset', 'before-reset']);
      await assertState(stage);
    });

  test('RESET-5 an undo that is killed midway can be rerun, and then undone itself', async () => {
    await work('first');
    await lab.ok(['reset', 'shop']);
    await work('second');
    await killReset('before-reset', STAGES['replaces a volume']);
    await lab.ok(['reset', 'before-reset']);
    await assertState('first');
    await lab.ok(['reset', 'before-reset']);
    await assertState('second');
  });

  test('the automatic undo save of a reset does not overwrite a save that the user named "before-reset"', async () => {
    await work('mine');
    await lab.ok(['save', 'before-reset', '--yes']);
    await work('later');
    const [, undo = ''] = /saved as "(.+)"/.exec((await lab.kubelab(['reset', 'before-reset'])).stderr) ?? [];
    await assertState('mine');
    await lab.ok(['reset', undo, '--no-undo']);
    await assertState('later');
    await lab.ok(['saves', '--delete', 'before-reset']);
  });

  test("a reset sets deletionTimestamp before deleting, releases removed pods' Leases and refreshes kubectl's cache", async (t) => {
    await lab.ask('POST', LEASES, { metadata: { name: 'leader' }, spec: { holderIdentity: 'db_1' } });
    await lab.ok(['save', 'operator']);
    await runPod('rival', 'node-1');
    await lab.ask('PATCH', `${LEASES}/leader`, { spec: { holderIdentity: 'rival_2' } });
    await lab.ask('POST', TABS, { ...TAB, metadata: { name: 'held', finalizers: ['example.com/op'] } });
    const columns = 'jsonpath={.type} {.object.metadata.deletionTimestamp}{"\\n"}';
    const cache = join(lab.home, 'kube-cache');
    const watch = spawn(
      lab.kubectlPath,
      ['get', 'tabs', '-n=shop', '-w', '--output-watch-events', '-o', columns],
      {
        env: { ...process.env, KUBECONFIG: lab.kubeconfig, KUBECACHEDIR: cache },
      },
    );
    t.after(() => watch.kill());
    let seen = '';
    watch.stdout.setEncoding('utf8').on('data', (text: string) => (seen += text));
    await eventually('the watch has begun', () => seen.includes('ADDED'), WAIT_MS);
    await lab.ok(['reset', 'operator'], { env: { KUBECACHEDIR: cache } });
    await eventually('the deletion is seen', () => seen.includes('DELETED'), WAIT_MS);
    assert.match(seen, /^ADDED \nMODIFIED 2\S+\nDELETED 2\S+\n$/);
    assert.deepEqual((await lab.ask<{ spec: object }>('GET', `${LEASES}/leader`)).spec, {
      holderIdentity: '',
    });

    const [v1] = definitionOf('Tab').spec.versions;
    const versions = [v1, { ...v1, name: 'v2', storage: false }];
    await lab.ask('PATCH', `${DEFINITIONS}/tabs.stable.example.com`, { spec: { versions } });
    const resources = () => lab.kubectlOk(['api-resources']);
    await eventually(
      'kubectl knows v2',
      async () => (await resources()).includes('stable.example.com/v2'),
      WAIT_MS,
    );
    await lab.ok(['reset', 'operator'], { env: { KUBECACHEDIR: cache } });
    await lab.kubectlOk(['get', 'tabs']);
  });

  test('the "first-ready" save includes volume data that was written before the first "up" finished', async () => {
    await work('used');
    await writeFile(join(saves, 'first-ready.due'), '');
    await lab.ok(['up']);
    await work('later');
    await lab.ok(['reset', '--no-undo']);
    await assertState('used');
  });

  test(`a save that was written by commit ${RELEASED} can be restored`, {
    skip:
      spawnSync('git', ['-C', ROOT, 'cat-file', '-e', RELEASED]).status !== 0 &&
      `this clone lacks ${RELEASED}`,
  }, async () => {
    // Extract the packages of the released version, and link the current dependencies into them.
    const old = join(lab.home, 'released');
    await mkdir(join(old, 'node_modules'), { recursive: true });
    const checkout = `git -C "$1" archive "$2" packages package.json | tar -x
      for one in "$1"/node_modules/*; do [ "\${one##*/}" = @kubelab ] || ln -s "$one" node_modules/; done
      mkdir node_modules/@kubelab; ln -s "$PWD"/packages/* node_modules/@kubelab/`;
    must('checkout', await execute('sh', ['-ec', `cd "$0"; ${checkout}`, old, ROOT, RELEASED]));
    await work('released');
    const save = [join(old, 'packages/cli/src/main.ts'), 'save', 'old', '--name', lab.name];
    must('save', await execute(process.execPath, save, { env }));
    assert.equal((await describe('old')).checksums, undefined);
    await work('today');
    await lab.ok(['reset', 'old']);
    await assertState('released');
  });
});
