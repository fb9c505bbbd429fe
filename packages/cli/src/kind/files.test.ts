import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, suite, test } from 'node:test';
import { type DriverLab, LabFolder } from '@kubelab/lab';
import { ensureLabPki } from '@kubelab/pki';
import type { LabPlan } from '@kubelab/lab/plan';
import { parse } from 'yaml';
import { deleteCluster } from '../commands/kind.ts';
import type { Kubeconfig } from '../kubeconfig/kubeconfig-text.ts';
import { SILENT } from '../reporter.ts';
import { install } from '../stand-in/install.ts';
import { clusterNames, nodeNames } from './clusters.ts';
import { addKindContext, kindKubeconfig, kubeconfigTarget, removeKindContext } from './kubeconfig.ts';
import { dockerImagesToLoad } from './load.ts';

const THEIRS = 'current-context: work\ncontexts:\n- name: work\n  context: {cluster: work}\n';
let home = '';
const at = (name: string) => join(home, name);
const read = async (name: string) => parse(await readFile(at(name), 'utf8')) as Kubeconfig;

/** Writes the files of a lab without starting it. */
async function writeLab(name: string, kindCluster?: string, driver = 'hollow'): Promise<DriverLab> {
  const folder = new LabFolder(name);
  const balancer = { name: 'lb-1', kind: 'lb', index: 1, ports: { rest: 6443 }, published: { rest: 1 } };
  const node = { ...balancer, name: 'node-1', kind: 'node' };
  const plan = {
    name,
    kindCluster,
    driver,
    members: [balancer, node] as LabPlan['members'],
  } as LabPlan;
  await folder.create({ version: 1, plan, down: [] });
  await ensureLabPki(
    folder.path,
    { lab: name, members: [], publicServer: 'https://127.0.0.1:1' } as never,
    0,
  );
  return { folder, plan };
}

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'kubelab-kind-'));
  Object.assign(process.env, { HOME: home, KUBELAB_HOME: at('labs'), KUBECONFIG: '' });
});
afterEach(() => rm(home, { recursive: true }));

test('KIND-1: a lab that kind did not create is neither listed nor deleted', async () => {
  await writeLab('kind-ours', 'ours');
  const { folder } = await writeLab('kind-theirs');
  await writeLab('copy', 'other');
  assert.deepEqual(await clusterNames(), ['ours']);
  assert.deepEqual([await nodeNames('ours'), await nodeNames('theirs')], [['node-1'], []]);
  await deleteCluster('theirs', undefined, SILENT);
  assert.ok(await folder.isLab());
});

test('kind load looks for an image in the Docker engine that runs the cluster', async (t) => {
  const { folder } = await writeLab('kind-dev', 'dev', 'docker');
  await mkdir(folder.data(''), { recursive: true });
  await writeFile(folder.data('engine-endpoint'), 'unix:///rootless.sock');
  await writeFile(at('docker'), '#!/bin/sh\ntest "$DOCKER_HOST" = unix:///rootless.sock', { mode: 0o755 });
  const { PATH } = process.env;
  process.env.PATH = home;
  t.after(() => Object.assign(process.env, { PATH }));
  // Images are checked before nodes, so the "unknown node" error shows that the image was found.
  await assert.rejects(dockerImagesToLoad('dev', ['web:1'], ['other']), /unknown node/);
  await assert.rejects(dockerImagesToLoad('none', ['web:1']), /no nodes found/);
});

suite("a cluster in the user's kubeconfig", () => {
  test('the kubeconfig to update is chosen by --kubeconfig first, and then by $KUBECONFIG', async () => {
    assert.equal(kubeconfigTarget(undefined), at('.kube/config'));
    process.env.KUBECONFIG = `${at('a')}::${at('b')}:${at('c')}`;
    assert.equal(kubeconfigTarget(undefined), at('c'));
    await writeFile(at('b'), '');
    assert.deepEqual([kubeconfigTarget(''), kubeconfigTarget(at('d'))], [at('b'), at('d')]);
    process.env.KUBECONFIG = (await writeLab('lab')).folder.kubeconfig;
    assert.throws(() => kubeconfigTarget(undefined), /is the kubeconfig of a lab/);
  });

  test('the cluster is removed from every kubeconfig file, and current-context is cleared', async () => {
    const lab = await writeLab('kind-dev', 'dev');
    await writeFile(at('a'), THEIRS);
    await addKindContext(lab, at('a'), false);
    await writeFile(at('b'), await kindKubeconfig(lab, true));
    assert.equal((await read('a'))['current-context'], 'kind-dev');
    assert.equal((await read('b')).clusters?.[0]?.cluster?.server, 'https://lb-1:6443');
    process.env.KUBECONFIG = ['a', 'missing', 'b'].map(at).join(':');
    await removeKindContext('dev', lab.folder);
    assert.deepEqual(await read('a'), { ...parse(THEIRS), 'current-context': '', clusters: [], users: [] });
    assert.deepEqual((await read('b')).contexts, []);
    assert.deepEqual(await readdir(home), ['a', 'b', 'labs']);
  });

  test('deleting a cluster keeps the kubeconfig entries of a real kind cluster with the same name', async () => {
    const real = 'clusters:\n- name: kind-dev\n  cluster: {server: "https://127.0.0.1:2"}\n';
    await writeFile(at('a'), real);
    await deleteCluster('dev', at('a'), SILENT);
    assert.equal(await readFile(at('a'), 'utf8'), real);
  });
});

suite('--install', () => {
  test("--install can be run twice, and the installed kind wrapper prints its version in kind's format", async () => {
    const lines: string[] = [];
    await install('kind', at("it's bin"), { ...SILENT, info: (line) => void lines.push(line) });
    const path = await install('kind', at("it's bin"), SILENT);
    assert.match(String(lines[0]), /export PATH=/);
    assert.match(
      execFileSync(path, ['version'], { encoding: 'utf8' }),
      /^kind v0\.\d+\.\d+ kubelab\S+ \w+\/\w+\n$/,
    );
  });

  test('installing the wrapper never replaces another program or a symbolic link', async () => {
    for (const directory of ['real', 'link']) await mkdir(at(directory));
    await writeFile(at('real/kind'), '#!/bin/sh\n');
    await symlink(at('nowhere'), at('link/kind'));
    for (const directory of ['real', 'link'])
      await assert.rejects(install('kind', at(directory), SILENT), /was not written by kubelab/);
    assert.equal(await readFile(at('real/kind'), 'utf8'), '#!/bin/sh\n');
  });
});
