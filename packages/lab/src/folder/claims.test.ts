import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { type LabPlan, machineName } from '../core/plan.ts';
import { extendPlan, type LabRequest, planLab } from '../core/planning.ts';
import { claimPlan } from './allocate.ts';
import { claimOf, otherClaims, withdrawClaim, writeClaim } from './claims.ts';
import { LabFolder } from './folder.ts';

const request: LabRequest = {
  name: 'x',
  driver: 'hollow',
  timings: 'lab',
  nodes: 1,
  etcd: 1,
  apiservers: 1,
  nodeCpu: '1',
  nodeMemory: '1Gi',
};

suite('claims on ports, networks and names', () => {
  const homes: string[] = [];
  const home = async () => {
    const path = await mkdtemp(join(tmpdir(), 'kubelab-claims-test-'));
    homes.push(path);
    return path;
  };
  after(async () => {
    for (const path of homes) await rm(path, { recursive: true, force: true });
  });
  const folders: LabFolder[] = [];
  after(() => Promise.all(folders.map((folder) => withdrawClaim(folder.path))));
  const claim = async (folder: LabFolder, change: Partial<LabRequest> = {}, current?: LabPlan) => {
    folders.push(folder);
    const wanted = { ...request, ...change };
    return claimPlan(folder, current, wanted, (allocate) =>
      current === undefined ? planLab(wanted, allocate) : extendPlan(current, wanted, allocate),
    );
  };

  test('CLAIM-1 labs that are planned concurrently in different home folders share no port or network', async () => {
    const plans = await Promise.all(
      Array.from({ length: 6 }, async (_, i) =>
        claim(new LabFolder('x', await home()), { driver: i % 2 === 0 ? 'hollow' : 'netns' }),
      ),
    );
    const claims = plans.map((plan) => claimOf('', plan));
    const ports = claims.flatMap((each) => each.ports);
    assert.equal(new Set(ports).size, ports.length);
    const subnets = claims.map(({ subnet }) => subnet).filter((subnet) => subnet !== 0);
    assert.equal(new Set(subnets).size, subnets.length);
  });

  test('CLAIM-1 labs with the same name in different home folders get unique names on the machine', async () => {
    const name = 'same';
    const plans = await Promise.all(
      Array.from({ length: 3 }, async () => claim(new LabFolder(name, await home()), { name })),
    );
    assert.deepEqual(plans.map(machineName).toSorted(), ['same', 'same-2', 'same-3']);
    assert.deepEqual(new Set(plans.map((plan) => plan.name)), new Set([name]));
    // This name would collide with the namespace of the lab's first node.
    const other = await claim(new LabFolder('same-node-1', await home()), { name: 'same-node-1' });
    assert.equal(machineName(other), 'same-node-1-2');
  });

  test("CLAIM-1 a named node does not share another lab's namespace", async () => {
    const [shop, nodeSettings] = [new LabFolder('shop', await home()), [{ name: 'db' }]];
    const plan = await claim(shop, { name: 'shop', nodeSettings });
    const other = async (name: string) =>
      machineName(await claim(new LabFolder(name, await home()), { name }));
    assert.deepEqual([await other('shop-db'), await other('shop-web')], ['shop-db-2', 'shop-web']);

    const larger = { ...request, nodes: 2, nodeSettings: [...nodeSettings, { name: 'web' }] };
    await assert.rejects(
      claimPlan(shop, plan, larger, (allocate) => extendPlan(plan, larger, allocate)),
      /another lab already uses the name "shop-web"/,
    );
  });

  test('CLAIM-1 rejects a requested port that belongs to another lab, and names that lab', async () => {
    const first = new LabFolder('x', await home());
    await claim(first, { insecurePort: 19_999 });
    await assert.rejects(claim(new LabFolder('x', await home()), { insecurePort: 19_999 }), (error: Error) =>
      error.message.includes(`in use by the lab in ${first.path}`),
    );
  });

  test('CLAIM-1 a lab in another network namespace blocks no port, unless its claim is from an earlier boot', {
    skip: process.platform !== 'linux' && 'needs network namespaces',
  }, async () => {
    const shared = await home();
    const [first, second] = [new LabFolder('first', shared), new LabFolder('second', shared)];
    const wanted = { apiPort: 19_998 };
    await first.create({ version: 1, plan: await claim(first, wanted), down: [] });
    const written = must((await otherClaims('')).find(({ folder }) => folder === first.path));
    await writeClaim({ ...written, namespace: { boot: 'earlier', id: 'net:[1]' } });
    await assert.rejects(claim(second, wanted), /port 19998 on 127.0.0.1 is in use by the lab/);
    await writeClaim({ ...written, namespace: { ...must(written.namespace), id: 'net:[1]' } });
    assert.ok(claimOf('', await claim(second, wanted)).ports.includes(19_998));
  });

  test('a lab keeps its ports when it grows', async () => {
    const folder = new LabFolder('x', await home());
    const plan = await claim(folder);
    const more = await claim(folder, { nodes: 3 }, plan);
    assert.deepEqual(more.members.slice(0, plan.members.length), plan.members);
    assert.equal(new Set(claimOf('', more).ports).size, claimOf('', more).ports.length);
  });

  test('HOME-1 a folder that is not a lab is neither used nor removed', async () => {
    const folder = new LabFolder('documents', await home());
    await mkdir(folder.path);
    await writeFile(join(folder.path, 'thesis.txt'), 'years of work');
    const plan = await claim(folder);
    await assert.rejects(
      folder.create({ version: 1, plan, down: [] }),
      /is not a lab's folder: it contains "thesis.txt"/,
    );
    assert.deepEqual(await folder.remove(), []);
    assert.equal(await readFile(join(folder.path, 'thesis.txt'), 'utf8'), 'years of work');
  });

  test("what a tunnel, kubectl or a killed command has left neither blocks a lab's name nor outlasts the lab", async () => {
    const folder = new LabFolder('x', await home());
    const uuid = crypto.randomUUID();
    const left = ['tunnels.json', `tunnels.json.${uuid}`, `kubeconfig.${uuid}`, `proxy.json.${uuid}.new`];
    const leave = async () => {
      for (const name of left) await writeFile(join(folder.path, name), '{}');
      await symlink('kubelab:host:1', join(folder.path, 'kubeconfig.lock'));
    };
    await mkdir(folder.path);
    await leave();
    assert.ok(await folder.isVacant());

    await folder.create({ version: 1, plan: await claim(folder), down: [] });
    assert.ok(!(await readdir(folder.path)).includes('tunnels.json'));
    await leave();
    assert.deepEqual(await folder.remove(), []);
  });

  test("HOME-1 the user's own files in a lab's folder survive the lab's removal", async () => {
    const folder = new LabFolder('x', await home());
    await folder.create({ version: 1, plan: await claim(folder), down: [] });
    await writeFile(join(folder.path, 'web.yaml'), 'kind: Pod');
    assert.deepEqual(await folder.remove(), ['web.yaml']);
    assert.deepEqual(await readdir(folder.path), ['web.yaml']);
    await rm(join(folder.path, 'web.yaml'));
    await folder.create({ version: 1, plan: await claim(folder), down: [] });
    await folder.remove();
    await assert.rejects(readdir(folder.path), /ENOENT/);
  });
});
