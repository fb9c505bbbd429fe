import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { LabFolder, labNames, openLab } from '@kubelab/lab';
import type { LabPlan } from '@kubelab/lab/plan';
import { minikube } from '../commands/minikube.ts';
import { SILENT } from '../reporter.ts';
import { install } from '../stand-in/install.ts';
import { reachableAddress } from './addresses.ts';
import { deleteLab } from './lifecycle.ts';
import { findProfile, labNameOf, openProfile } from './profiles.ts';

let home = '';

/** Writes the state of a lab without starting it. With a context, the lab is like minikube. */
function writeLab(name: string, context?: string, driver = 'hollow'): Promise<void> {
  const node = { name: context, kind: 'node', index: 1, ports: {}, published: {} };
  const storageProvisioner = context && 'k8s.io/minikube-hostpath';
  const plan = {
    name,
    context,
    storageProvisioner,
    driver,
    members: [node] as LabPlan['members'],
  };
  return new LabFolder(name).create({ version: 1, plan: plan as LabPlan, down: [] });
}

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'kubelab-minikube-'));
  Object.assign(process.env, { HOME: home, KUBELAB_HOME: join(home, 'labs'), KUBECONFIG: '' });
});
afterEach(() => rm(home, { recursive: true }));

test('MINIKUBE-1: a lab with only the name or only the settings of a profile is not deleted', async () => {
  await writeLab('minikube-dev');
  await writeLab('course', 'minikube');
  assert.equal(await findProfile('dev'), undefined);
  await assert.rejects(deleteLab(await openProfile('minikube'), SILENT), /was not deleted/);
  assert.deepEqual(await labNames(), ['course', 'minikube-dev']);
});

test('of several labs with the same context, only the one that start created is chosen', async () => {
  await writeLab('course', 'minikube');
  await writeLab('restored', 'minikube');
  await assert.rejects(findProfile('minikube'), /several labs .*: course, restored/);
  await writeLab('minikube', 'minikube');
  assert.equal((await findProfile('minikube'))?.folder.name, 'minikube');
});

test('different profiles get different, valid lab names', () => {
  const profiles = [
    'minikube',
    '9steps',
    'a.b',
    'a-b',
    'a-very-long-profile-1',
    'a-very-long-profile-2',
    '../x',
  ];
  assert.equal(
    new Set(profiles.map((profile) => new LabFolder(labNameOf(profile)).name)).size,
    profiles.length,
  );
});

test('ip is loopback if the engine is in a virtual machine or rootless', async (t) => {
  await writeLab('minikube', 'minikube', 'docker');
  const { PATH } = process.env;
  process.env.PATH = home;
  t.after(() => Object.assign(process.env, { PATH }));

  for (const info of [{ OperatingSystem: 'Docker Desktop' }, { SecurityOptions: ['name=rootless'] }]) {
    const answer = JSON.stringify({ Server: { Version: '28.0.0' }, ...info });
    await writeFile(join(home, 'docker'), `#!/bin/sh\necho '${answer}'`, { mode: 0o755 });
    assert.equal(await reachableAddress(await openProfile('minikube')), '127.0.0.1');
  }
});

test("a kubelab command without --name says how to select minikube's lab", async () => {
  await writeLab('minikube', 'minikube');
  await assert.rejects(openLab('course'), { hint: /: minikube\. Select one with --name$/ });
});

test('an invalid command line is reported with the flags that the user typed', async (t) => {
  const write = t.mock.method(process.stderr, 'write', () => true);
  assert.equal(await minikube.run(['service', 'web', '--wait', 'long']), 14);
  assert.equal(await minikube.run(['start', '--runtime', 'docker']), 14);
  const [wait, runtime] = write.mock.calls.map((call) => String(call.arguments[0]));
  assert.match(wait ?? '', /--wait(?!-)/);
  assert.match(runtime ?? '', /unknown flag: --runtime/);
});

test('--install does not replace a real minikube', async () => {
  await writeFile(join(home, 'minikube'), 'real');
  await assert.rejects(install('minikube', home, SILENT), /was not written by kubelab/);
  assert.equal(await readFile(join(home, 'minikube'), 'utf8'), 'real');
});
