import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, suite, test } from 'node:test';
import { stepsOf } from '../packages/learn/src/core/scenario.ts';
import { lessonFolders, readLesson } from '../packages/learn/src/lesson.ts';
import { TestLab } from './support/lab.ts';
import { lessonsUnavailable } from './support/lessons.ts';

suite('the course', { skip: await lessonsUnavailable() }, () => {
  const lab = new TestLab('course');
  after(() => lab.remove());

  // Each lesson begins in what the one before it has left, as it does for a learner.
  for (const folder of lessonFolders()) {
    test(`each check of "${basename(folder)}" is red before, refuses a wrong solution, and accepts the right one`, async () => {
      const shown = await lab.ok(['learn', '--driver', 'netns', '--verify', folder], { timeoutMs: 900_000 });
      assert.equal(
        shown.match(/red after the wrong solution/g)?.length,
        stepsOf(readLesson(folder)).length,
        shown,
      );
      assert.doesNotMatch(shown, /needs what the lab has not/);
    });
  }
});

test('a hollow lab shows a lesson and keeps its place over a stop, but runs none of its scripts', async (t) => {
  const lab = new TestLab('hollow');
  t.after(() => lab.remove());
  const folder = join(lab.home, 'my lesson');
  const details = {
    intro: { background: 'run.sh', foreground: 'run.sh' },
    steps: [{ title: 'First', verify: 'run.sh' }],
  };
  mkdirSync(folder);
  writeFileSync(join(folder, 'index.json'), JSON.stringify({ details }));
  writeFileSync(join(folder, 'run.sh'), `touch '${folder}/has-run'`);
  assert.match(await lab.ok(['learn', '--driver', 'hollow', folder]), /export KUBECONFIG=/);
  assert.match(await lab.ok(['learn', 'next']), /step 1 of 1: First/);
  await lab.ok(['stop']);
  assert.match(await lab.ok(['learn', folder]), /step 1 of 1: First/);
  for (const words of [['check'], ['shell'], ['--verify', folder]])
    assert.match((await lab.kubelab(['learn', ...words])).stderr, /nodes of this lab are hollow/);
  await lab.ok(['learn', 'next']);
  assert.match(await lab.ok(['learn', '--report', folder]), /my lesson +0\/1/);
  assert.ok(!existsSync(join(folder, 'has-run')));
});
