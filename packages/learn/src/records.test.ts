import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { type DiskScenario, eachDiskFault, longTest, test } from '@kubelab/component-base/testing';
import { changeProgress, progressFile, readProgress } from './records.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-records-')));
process.env.KUBELAB_HOME = root;
after(() => rmSync(root, { recursive: true }));

const addLesson = () => changeProgress((old) => ({ ...old, lessons: { ...old.lessons, second: {} } }));
const lessons = { first: { step: { seconds: 5 } } };
const scenario: DiskScenario = {
  root,
  prepare: () => writeFileSync(progressFile(), JSON.stringify({ version: 1, lessons })),
  run: addLesson,
  check({ ended, output }) {
    if (ended === 'failed') assert.ok(output.includes(root));
    if (ended !== 'done') addLesson();
    assert.deepEqual(readProgress().lessons, { ...lessons, second: {} });
  },
};

test('progress survives the failure of each file system call', async (t) => {
  t.diagnostic(await eachDiskFault(scenario));
});

longTest('progress survives a kill at each write', async (t) => {
  const script = `import(process.argv[1]).then(({ changeProgress }) => (${String(addLesson)})())`;
  const args = ['--eval', script, import.meta.resolve('./records.ts')];
  t.diagnostic(await eachDiskFault({ ...scenario, effect: 'kill', run: { args } }));
});
