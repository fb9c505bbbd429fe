import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LabFolder, type OpenLab } from '@kubelab/lab';
import { testPlan } from '@kubelab/lab/testing';
import { lessonFolders, readLesson } from './lesson.ts';
import { begin, currentOf } from './player.ts';
import type { Host } from './stage.ts';

test('a lesson whose preparation failed is marked as interrupted, and the same process can start it again', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-player-'));
  process.env.KUBELAB_HOME = home.path;
  const lab = { folder: new LabFolder('learn'), plan: testPlan({ driver: 'hollow' }) } as OpenLab;
  const lesson = readLesson(lessonFolders()[0] ?? '');
  const host: Host = {
    approve: async () => undefined,
    reset: async () => assert.equal(currentOf(lab)?.state, 'preparing'),
    programs: async () => ({}),
    install: async () => undefined,
    startTutor: () => undefined,
    tell: () => undefined,
  };
  const failing = { ...host, reset: () => Promise.reject(new Error('etcd is down')) };
  await assert.rejects(begin(lab, lesson, failing), /etcd is down/);
  assert.equal(currentOf(lab)?.state, 'interrupted');
  await begin(lab, lesson, host);
  assert.equal(currentOf(lab)?.state, 'ready');
});
