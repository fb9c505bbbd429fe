import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LabFolder } from '../../folder/folder.ts';
import { onlyPrograms } from '../../testing/programs.ts';
import { requireSharedFolder } from './lab-engine.ts';

test("an engine that mounts an empty folder in place of the lab's is reported before any member starts", async (t) => {
  onlyPrograms(t, { docker: 'case "$*" in *" shared:1 "*) echo found;; esac' });
  await requireSharedFolder(new LabFolder('a'), 'shared:1');
  await assert.rejects(requireSharedFolder(new LabFolder('a'), 'other:1'), /cannot read .*KUBELAB_HOME/);
});
