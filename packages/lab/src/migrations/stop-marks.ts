/** Moves the marks of stopped static pods to the images folder, which the control service can change. */
import { mkdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { Migration } from './migration.ts';

export const stopMarks: Migration = {
  async onFiles(plan, folder) {
    for (const { name } of plan.members) {
      const old = join(folder.config(name), 'stopped');
      if (!pathExists(old)) continue;
      await mkdir(dirname(folder.stopMark(name)), { recursive: true });
      await rename(old, folder.stopMark(name));
    }
  },
};
