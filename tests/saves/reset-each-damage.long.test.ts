import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, type TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { eventually } from '@kubelab/component-base/testing';
import { KubeConfig, type KubernetesObject, makeInformer } from '@kubernetes/client-node';
import { type Damage, OF_MEMBERS, OF_OBJECTS, OF_THE_API } from '../support/damage.ts';
import { ROOT, TestLab } from '../support/lab.ts';
import { APPS, CORE, definitionOf, DEFINITIONS, SavedLab, TAB, TABS, WAIT_MS } from '../support/saved-lab.ts';
import { prerequisite, test } from '../support/story.ts';

const DAMAGE = { ...OF_OBJECTS, ...OF_THE_API, ...OF_MEMBERS } satisfies Record<string, Damage>;
/** Each kind of damage occurs at least once. `reset.long.test.ts` mixes them at random. */
const ROUNDS: readonly (readonly (keyof typeof DAMAGE)[])[] = [
  ['scaled', 'ConfigMap replaced', 'Secret changed', 'pod labelled'],
  ['Deployment deleted', 'owner deleted', 'pod failed', 'member paused'],
  ['definition deleted', 'definition added', 'port taken'],
  ['rolled out', 'finalizers that nobody removes', 'a webhook refuses everything'],
  ['pod placed', 'claim deleted', 'RBAC wiped'],
  ['namespace deleted', 'member killed'],
  ['node tainted', 'pod deleted', 'member cut off'],
  ['ConfigMap replaced', 'scaled', 'store full'],
  ['Node deleted', 'no quorum'],
  ['ConfigMap replaced', 'definition deleted', 'scaled', "the store's files destroyed"],
];

suite('saves and resets', { timeout: 900_000 }, () => {
  const lab = new SavedLab('reset');
  let firstReady: Record<string, object>;
  let saved: Record<string, object>;
  const reset = async (what: string) => {
    const stderr = await lab.reset('shop', what);
    await lab.assertContents(saved, what);
    return stderr;
  };
  const versions = async (path: string) =>
    (await lab.list(path)).map(({ metadata }) => `${metadata.uid} ${metadata.resourceVersion}`).toSorted();

  before(async () => {
    await lab.up();
    await lab.ok(['reset']);
    firstReady = await lab.contents();
    await lab.furnish();
    assert.match(await lab.ok(['save', 'shop']), /^saved \d+ objects, 1 volume and 2 nodes/);
    saved = await lab.contents();
  });
  after(() => lab.remove());

  test('kubelab reset keeps unchanged pods running, unless --restart-pods is given', async () => {
    const pods = await versions(`${CORE}/pods`);
    await lab.ask('PATCH', `${APPS}/deployments/web`, { spec: { replicas: 9 } });
    await eventually(
      'the new pods exist',
      async () => (await lab.list(`${CORE}/pods`)).length === 15,
      WAIT_MS,
    );
    await reset('after scaling');
    assert.deepEqual(await versions(`${CORE}/pods`), pods);
    assert.match(await lab.ok(['reset', 'shop', '--restart-pods']), /8 pods recreated/);
    await lab.assertContents(saved, 'after the restart of all pods');
  });

  async function checkInformers(t: TestContext): Promise<void> {
    const config = new KubeConfig();
    config.loadFromFile(lab.kubeconfig);
    let isOver = false;
    const wentBack: string[] = [];
    const informers = await Promise.all(
      [`${CORE}/configmaps`, `${CORE}/pods`, TABS].map(async (path) => {
        const informer = makeInformer<KubernetesObject>(config, path, () => lab.ask('GET', path));
        const newest = new Map<string | undefined, number>();
        informer.on('change', ({ metadata }) => {
          const version = Number(metadata?.resourceVersion);
          if (version < (newest.get(metadata?.name) ?? 0)) wentBack.push(`${path}/${metadata?.name}`);
          newest.set(metadata?.name, version);
        });
        // The library expects its caller to restart the informer after an error.
        const again = () => setTimeout(() => void (isOver || informer.start().catch(again)), 200);
        informer.on('error', again);
        await informer.start();
        return { path, informer };
      }),
    );
    t.after(() => {
      isOver = true;
      return Promise.all(informers.map(({ informer }) => informer.stop()));
    });
    for (const [round, names] of ROUNDS.entries()) {
      for (const name of names) await DAMAGE[name](lab, (things) => things[round % things.length] as never);
      const said = await reset(`after ${names.join(', ')}`);
      assert.equal(said.includes('rebuilding etcd'), /store/.test(names.join()), said);
      for (const { path, informer } of informers) {
        const cached = () =>
          informer.list().map(({ metadata }) => `${metadata?.uid} ${metadata?.resourceVersion}`);
        const isRight = async () => isDeepStrictEqual(cached().toSorted(), await versions(path));
        await eventually(`the cache of ${path} is right after ${names.join(', ')}`, isRight, WAIT_MS, 100);
      }
    }
    assert.deepEqual(wentBack, []);
    assert.ok(
      (await lab.status()).members.every(({ state, isCut }) => state === 'running' && isCut !== true),
    );
  }

  test("the JavaScript client's informer caches match the API server after each reset", checkInformers);

  test("a CRD's new schema takes effect even if its generation number was already used before a reset", async () => {
    for (const field of ['first', 'second']) {
      const { spec } = definitionOf('Tab', { properties: { [field]: { type: 'string' } } });
      await lab.ask('PATCH', `${DEFINITIONS}/tabs.stable.example.com`, { spec });
      const tab = { ...TAB, metadata: { name: 'tried' }, spec: { first: 'a', second: 'a' } };
      const pruned = async () => (await lab.ask<typeof tab>('POST', `${TABS}?dryRun=All`, tab)).spec;
      await eventually(
        `only ${field} is kept`,
        async () => isDeepStrictEqual(await pruned(), { [field]: 'a' }),
        30_000,
      );
      await lab.ok(['reset', 'shop']);
    }
  });

  test('a reset that is killed halfway is finished by the next one, and two concurrent resets run in turn', async () => {
    await lab.ask('PATCH', `${APPS}/deployments/web`, { spec: { replicas: 30 } });
    await eventually(
      'the new pods exist',
      async () => (await lab.list(`${CORE}/pods`)).length === 36,
      WAIT_MS,
    );
    const child = spawn(join(ROOT, 'kubelab'), ['reset', '--name', lab.name], {
      env: { ...process.env, KUBELAB_HOME: lab.home },
    });
    const ended = once(child, 'close');
    await eventually(
      'objects are being deleted',
      async () => (await lab.list(`${APPS}/deployments`)).length === 0,
      WAIT_MS,
      1,
    );
    child.kill('SIGKILL');
    await ended;
    await Promise.all([lab.ok(['reset', 'shop']), lab.ok(['reset', 'shop'])]);
    await lab.assertContents(saved, 'after a killed reset');
  });

  prerequisite(
    'reset removes nodes that were added after the save, and restores a removed node with its volume data',
    async () => {
      const nodeOf = async (pod: string) =>
        (await lab.ask<{ spec: { nodeName: string } }>('GET', `${CORE}/pods/${pod}`)).spec.nodeName;
      const node = await nodeOf('db-0');
      const volumes = join(lab.folder, 'data', node, 'kubelet/volumes');
      const file = join(volumes, (await readdir(volumes))[0] ?? '', 'rows');
      await writeFile(file, 'one');
      await lab.ok(['save', 'shop', '--yes']);
      await lab.ok(['up', '--nodes=3']);
      await lab.ok(['remove', node, '--force', '--delete-data']);
      await reset('after nodes have changed');
      const nodes = (await lab.status()).members.filter(({ kind }) => kind === 'node');
      assert.deepEqual(nodes.map(({ name, state }) => `${name} ${state}`).toSorted(), [
        'node-1 running',
        'node-2 running',
      ]);
      assert.equal(await readFile(file, 'utf8'), 'one');
    },
  );

  prerequisite(
    'restoring the automatic "before-reset" save undoes a reset, and a no-op reset does not overwrite that save',
    async () => {
      await lab.ask('POST', `${CORE}/configmaps`, { metadata: { name: 'later' } });
      assert.match(await reset('with an undo'), /To undo this reset, run ".*reset before-reset/);
      assert.doesNotMatch(await reset('a second time'), /undo/);
      await lab.ok(['reset', 'before-reset']);
      await lab.ask('GET', `${CORE}/configmaps/later`);
      await lab.ok(['reset', 'before-reset']);
      await lab.assertContents(saved, 'after the undo was undone');
    },
  );

  test('backups include saved states, and "kubelab reset" with no name restores a stopped lab to "first-ready"', async (t) => {
    const copy = new TestLab('resetcopy');
    t.after(() => copy.remove());
    await lab.ok(['reset']);
    await lab.ok(['backup', join(lab.home, 'backup')]);
    await copy.ok(['restore', join(lab.home, 'backup')]);
    assert.match(await copy.ok(['reset', 'shop']), /1 volume differed, 10 pods recreated/);
    await lab.ok(['reset', 'shop']);
    await lab.ok(['stop']);
    assert.match(
      await lab.ok(['saves']),
      /^NAME .*\nfirst-ready .*\n(before-reset-2 .*\n)?shop .* 1 +2 +\d+ kB\nbefore-reset .*\n$/,
    );
    assert.match((await lab.kubelab(['save', 'stopped'])).stderr, /the lab's etcd is not responding/);
    await lab.ok(['reset']);
    await lab.assertContents(firstReady, 'after a reset to first-ready');
  });

  test('a missing save or an invalid save name gives a clear error', async () => {
    const refusal = async (...words: string[]) => {
      const { code, stderr } = await lab.kubelab(words);
      assert.equal(code, 2, stderr);
      return stderr;
    };
    assert.match(await refusal('reset', 'shp'), /no save "shp"\nHint: did you mean shop\?/);
    assert.match(await refusal('save', '../shop'), /invalid save name/);
    assert.match(await refusal('reset', ''), /the save name is empty/);
    assert.match(await refusal('restore', 'shop'), /is a save, not a backup file: .*reset shop/);
    await lab.ok(['saves', '--delete', 'shop']);
    assert.match(await refusal('reset', 'shop'), /no save "shop"/);
    // Simulate a lab from an earlier version, which has no saves folder. "up" must not save that lab's
    // current state as "first-ready".
    await rm(join(lab.folder, 'images/saves'), { recursive: true });
    await lab.ok(['up']);
    assert.match(await refusal('reset'), /no "first-ready" save: an earlier version/);
  });
});
