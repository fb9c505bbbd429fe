import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import { LabFolder, type OpenLab } from '@kubelab/lab';
import { testPlan } from '@kubelab/lab/testing';
import { lessonFolders, readLesson } from './lesson.ts';
import { back, begin, currentOf, next } from './player.ts';
import { playerFolder, readPlace, readProgress, writePlace } from './records.ts';
import type { Host } from './stage.ts';
import { reportOf } from './view.ts';

const IDLE_HOST: Host = {
  approve: async () => undefined,
  reset: async () => undefined,
  programs: async () => ({}),
  install: async () => undefined,
  startTutor: () => undefined,
  tell: () => undefined,
};

test('a learner can return to a skipped step, and the report counts the time of both visits', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-player-'));
  process.env.KUBELAB_HOME = home.path;
  const lab = { folder: new LabFolder('learn'), plan: testPlan({ driver: 'hollow' }) } as OpenLab;
  const lesson = readLesson(lessonFolders()[0] ?? '');
  const skipAfter = async (minutes: number) => {
    writePlace(lab.folder, { ...must(readPlace(lab.folder)), shownMs: Date.now() - minutes * 60_000 });
    await next(lab, IDLE_HOST, { skips: true });
  };
  await begin(lab, lesson, IDLE_HOST);
  assert.throws(() => back(lab), /first page/);

  await skipAfter(1);
  await skipAfter(2);
  back(lab);
  assert.equal(currentOf(lab)?.place.pageIndex, 1);
  await skipAfter(3);

  const [step] = reportOf(lesson, readProgress()).steps;
  assert.deepEqual([step?.isPassed, Math.floor((step?.seconds ?? 0) / 60)], [false, 5]);
  assert.equal(currentOf(lab)?.place.pageIndex, 2);
});

test('a lesson whose preparation failed is marked as interrupted, and the same process can start it again', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-player-'));
  process.env.KUBELAB_HOME = home.path;
  const lab = { folder: new LabFolder('learn'), plan: testPlan({ driver: 'hollow' }) } as OpenLab;
  const lesson = readLesson(lessonFolders()[0] ?? '');
  const host = { ...IDLE_HOST, reset: async () => assert.equal(currentOf(lab)?.state, 'preparing') };
  const failing = { ...host, reset: () => Promise.reject(new Error('etcd is down')) };
  await assert.rejects(begin(lab, lesson, failing), /etcd is down/);
  assert.equal(currentOf(lab)?.state, 'interrupted');
  await begin(lab, lesson, host);
  assert.equal(currentOf(lab)?.state, 'ready');
});

test("the learner's files are kept even if their lesson was ended by one in the other lab", async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-player-'));
  process.env.KUBELAB_HOME = home.path;
  const lab = { folder: new LabFolder('learn'), plan: testPlan({ driver: 'hollow' }) } as OpenLab;
  const lesson = readLesson(lessonFolders()[0] ?? '');
  await begin(lab, lesson, IDLE_HOST);
  const folder = playerFolder(lab.folder);
  await mkdir(join(folder, 'files'), { recursive: true });
  await writeFile(join(folder, 'files/mine.yaml'), '');

  writePlace(lab.folder, undefined);
  assert.equal(currentOf(lab), undefined);
  await begin(lab, lesson, IDLE_HOST);
  assert.equal(globSync('files-*/mine.yaml', { cwd: folder }).length, 1);
});
