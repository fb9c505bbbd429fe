import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { LabFolder, type OpenLab } from '@kubelab/lab';
import { testPlan } from '@kubelab/lab/testing';
import { foldersNamed, lessonFolders, readLesson, requirementsOf, writePlace } from '@kubelab/learn';
import { currentLab, labFor, makeCurrent, requireSuitable } from './choose-lab.ts';

const home = mkdtempSync(join(tmpdir(), 'kubelab-choose-lab-'));
process.env.KUBELAB_HOME = home;
after(() => rmSync(home, { recursive: true }));

const ANY = { name: 'learn', driver: undefined };
const NETNS = { name: 'learn', driver: 'netns' };
const builtIn = (name: string) => readLesson(foldersNamed(name)[0] ?? '');

function scenario(script: string) {
  const folder = mkdtempSync(join(home, 'scenario-'));
  const index = {
    details: { intro: { background: 'run.sh' } },
    backend: { imageid: 'kubernetes-kubeadm-1node' },
  };
  writeFileSync(join(folder, 'index.json'), JSON.stringify(index));
  writeFileSync(join(folder, 'run.sh'), script);
  return readLesson(folder);
}

test('only the lessons about administering nodes need systemd', () => {
  const needy = lessonFolders()
    .map(readLesson)
    .filter((lesson) => requirementsOf(lesson).systemd.length > 0);
  assert.deepEqual(
    needy.map(({ id }) => id),
    ['node-not-ready', 'apiserver-down', 'etcd-backup'],
  );
});

test('without the docker driver, a built-in lesson that needs systemd is rejected, and a third-party one still starts', async () => {
  await assert.rejects(
    labFor(builtIn('etcd-backup'), NETNS),
    /needs nodes with systemd, but only the docker driver/,
  );
  await assert.rejects(labFor(builtIn('etcd-backup'), { ...ANY, name: 'a'.repeat(20) }), /not a valid name/);
  assert.equal((await labFor(scenario('systemctl stop kubelet'), NETNS)).name, 'learn');
  assert.equal((await labFor(builtIn('helm'), ANY)).name, 'learn');
});

test('LEARN-2 the systemd lab accepts Killercoda scenarios, and rejects a lesson meant for the "learn" lab', async () => {
  const lab = { plan: testPlan({ name: 'learn-systemd', driver: 'docker', init: 'systemd' }) } as OpenLab;
  await requireSuitable(lab, builtIn('node-not-ready'), ANY);
  await requireSuitable(lab, scenario('kubectl get pods'), ANY);
  await assert.rejects(requireSuitable(lab, builtIn('leader-dies'), ANY), /another lab, "learn"/);
});

test('commands act on the lab with the most recently started lesson', () => {
  const start = (name: string, round: string) => {
    const folder = new LabFolder(name);
    mkdirSync(folder.path, { recursive: true });
    writePlace(folder, {
      version: 1,
      folder: home,
      round,
      lacks: [],
      pageIndex: 0,
      shownMs: 0,
      passed: [],
      found: '',
      helps: [],
    });
  };
  assert.equal(currentLab(ANY).name, 'learn');
  start('learn', '9');
  start('learn-systemd', '10');
  assert.equal(currentLab(ANY).name, 'learn-systemd');
  assert.equal(currentLab(NETNS).name, 'learn');
  makeCurrent('learn');
  assert.equal(currentLab(ANY).name, 'learn');
});
