/** Disk faults in the commands that create or extend a lab. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  assertNodes,
  assertWork,
  createLab,
  discardLab,
  folder,
  kubelab,
  testCommand,
  UP,
  userFile,
  workIn,
} from './machine.ts';

/** These are most of the calls. The `pki` package tests them without starting a lab for each. */
const CERTIFICATES = /^(create|read|write|mkdir|rename) home\/disk\/(pki|members\/)/;

testCommand('up of a new lab', UP, async () => ({
  prepare: discardLab,
  except: CERTIFICATES,
  repeatsOncePerState: true,
  async done(output) {
    await assertNodes('node-1');
    if (!output.includes('Could not save the initial state'))
      assert.equal(await workIn('first-ready'), undefined);
  },
}));

testCommand('up of a running lab', UP, async () => {
  await createLab();
  const kubeconfig = readFileSync(folder.kubeconfig, 'utf8');
  return {
    prepare: () => undefined,
    // A new lab makes the same calls for its claim and its locks.
    except: /^read home\/disk\/members\/|^\w+ claims/,
    repeatsOncePerState: true,
    async kept() {
      await assertWork('kept');
      assert.deepEqual([await workIn('kept'), await workIn('first-ready')], ['kept', undefined]);
      assert.equal(readFileSync(folder.kubeconfig, 'utf8'), kubeconfig);
    },
    done: () => assertNodes('node-1'),
  };
});

const FILE = userFile('lab.backup');
testCommand('restore', ['restore', FILE], async () => {
  await createLab();
  rmSync(FILE, { force: true });
  await kubelab(['backup', FILE]);
  const backup = readFileSync(FILE);
  return {
    prepare: discardLab,
    except: CERTIFICATES,
    repeatsOncePerState: true,
    kept: () => assert.ok(readFileSync(FILE).equals(backup)),
    async repeat() {
      // A restore never replaces a complete lab, so follow its hint.
      const { ended } = await kubelab(['restore', FILE], /already exists[^]*kubelab start/);
      if (ended !== 'done') await kubelab(['start']);
    },
    async done() {
      await assertWork('kept');
      assert.equal(await workIn('kept'), 'kept');
      assert.deepEqual(readdirSync(dirname(folder.path)), [folder.name]);
    },
  };
});
