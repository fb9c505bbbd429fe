import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LabFolder } from '../../folder/folder.ts';
import { onlyPrograms } from '../../testing/programs.ts';
import { requireSharedFolder } from './lab-engine.ts';

test("fails before starting any container if the engine cannot see the contents of the lab's folder", async (t) => {
  onlyPrograms(t, { docker: 'case "$*" in *" shared:1 "*) echo found;; esac' });
  await requireSharedFolder(new LabFolder('a'), 'shared:1');
  await assert.rejects(requireSharedFolder(new LabFolder('a'), 'other:1'), /cannot read .*KUBELAB_HOME/);
});
