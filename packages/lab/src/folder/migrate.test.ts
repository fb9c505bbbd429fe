import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { hasAddon } from '../core/built-in-addons.ts';
import type { LabPlan } from '../core/plan.ts';
import { MIGRATIONS } from '../migrations/index.ts';
import { testPlan } from '../testing/plans.ts';
import { withdrawClaim } from './claims.ts';
import { LabFolder } from './folder.ts';
import { readMigrated } from './migrate.ts';

/** Writes `lab.json` as another version would. */
async function stored(t: TestContext, fields: object): Promise<LabFolder> {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-migrate-'));
  const folder = new LabFolder('lab', home);
  t.after(() => withdrawClaim(folder.path).then(() => rm(home, { recursive: true })));
  await mkdir(folder.path);
  await writeFile(join(folder.path, 'lab.json'), JSON.stringify({ version: 1, down: [], ...fields }));
  return folder;
}

/** Removes the ports that version 0.1.0 did not have. */
function asFirstRelease(plan: LabPlan): LabPlan {
  const members = plan.members
    .filter(({ kind }) => kind !== 'dashboard')
    .map((member) => {
      const later = ['metrics', 'web', 'webTls', 'registry', ...(member.kind === 'images' ? [] : ['https'])];
      const earlier = (ports: object) =>
        Object.fromEntries(Object.entries(ports).filter(([name]) => !later.includes(name)));
      return { ...member, ports: earlier(member.ports), published: earlier(member.published) };
    });
  return { ...plan, members };
}

for (const driver of ['hollow', 'netns', 'docker'] as const)
  test(`MIGRATE-1: a ${driver} lab of 0.1.0 gets the ports of a new lab once, and keeps its own`, async (t) => {
    const current = testPlan({ driver, apiservers: 2 });
    const old = asFirstRelease(current);
    const folder = await stored(t, { plan: old, down: ['node-1'] });

    const [state, concurrent] = await Promise.all([readMigrated(folder), readMigrated(folder)]);
    assert.deepEqual(concurrent, state);
    assert.partialDeepStrictEqual(state, { plan: old, down: ['node-1'] });
    for (const [at, { ports }] of state?.plan.members.entries() ?? [])
      assert.deepEqual(Object.keys(ports), Object.keys(current.members[at]?.ports ?? {}));
    const published = state?.plan.members.flatMap((member) => Object.values(member.published)) ?? [];
    assert.equal(new Set(published).size, published.length);

    assert.deepEqual(await readMigrated(folder), state);
  });

test("a kind cluster's extras become add-ons when its plan is read, unless the user has turned one off", async (t) => {
  const kindAddons = ['coredns', 'ingress', 'metrics'];
  const folder = await stored(t, { plan: { ...testPlan(), kindAddons, addons: { metrics: false } } });

  const { plan } = (await folder.read()) ?? assert.fail();
  assert.deepEqual(plan.kindAddons, ['coredns']);
  const names = ['ingress', 'gateway-api', 'metrics', 'load-balancer'] as const;
  assert.deepEqual(
    names.map((name) => hasAddon(plan, name)),
    [true, true, false, false],
  );
});

test('a plan gets its runtime and its purpose when it is read, and keeps those that it has', async (t) => {
  const { runtime: _, isForLessons: __, ...old } = testPlan({ nodeSettings: [{ name: 'controlplane' }] });
  for (const [fields, runtime, isForLessons] of [
    [{}, 'docker', true],
    [{ members: testPlan().members }, 'docker', false],
    [{ isNotForLessons: true, runtime: 'crio' }, 'crio', false],
    [{ isForLessons: false }, 'docker', false],
  ] as const) {
    const state = await (await stored(t, { plan: { ...old, ...fields } })).read();
    assert.partialDeepStrictEqual(state?.plan, { runtime, isForLessons });
  }
});

test('a new lab needs no migration, and an existing one keeps its count', async (t) => {
  const old = await stored(t, { plan: testPlan() });
  await old.create((await old.read()) ?? assert.fail());
  assert.equal((await old.read())?.migrations, 0);

  const fresh = new LabFolder('new', join(old.path, '..'));
  await fresh.create({ version: 1, plan: testPlan(), down: [] });
  const before = fresh.stamp();
  assert.equal((await readMigrated(fresh))?.migrations, MIGRATIONS.length);
  assert.equal(fresh.stamp(), before);
});

test('a lab from a newer version is left alone, with the advice to update kubelab', async (t) => {
  for (const newer of [{ plan: testPlan(), migrations: MIGRATIONS.length + 1 }, { version: 2 }]) {
    const folder = await stored(t, newer);
    const text = () => readFile(join(folder.path, 'lab.json'), 'utf8');
    const before = await text();
    await assert.rejects(readMigrated(folder), /is from a newer version of kubelab: update kubelab/);
    assert.equal(await text(), before);
  }
});

test("a lab of Kubernetes 1.36 gets today's gates and API versions, unless it runs upstream's programs", async (t) => {
  const settings = {
    featureGates: ['GangScheduling=true', 'GenericWorkload=true', 'NodeSwap=true', 'EnvFiles=false'],
    runtimeConfig: ['scheduling.k8s.io/v1alpha2=true', 'resource.k8s.io/v1beta1=true'],
  };
  const read = async (more: object) => {
    const { plan } =
      (await (await stored(t, { plan: { ...testPlan(), ...settings, ...more } })).read()) ?? {};
    return { featureGates: plan?.featureGates, runtimeConfig: plan?.runtimeConfig };
  };

  assert.deepEqual(await read({}), {
    featureGates: ['GenericWorkload=true', 'EnvFiles=false'],
    runtimeConfig: ['scheduling.k8s.io/v1beta1=true'],
  });
  assert.deepEqual(await read({ upstream: { apiserver: '/bin/kube-apiserver' } }), settings);
});
