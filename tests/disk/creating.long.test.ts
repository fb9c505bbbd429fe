/** Disk faults in the command that creates or extends a lab. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  assertNodes,
  assertWork,
  CERTIFICATES,
  createLab,
  discardLab,
  folder,
  kubelab,
  saves,
  snapshot,
  testCommand,
  UP,
  workIn,
} from './machine.ts';

/**
 * The calls that save the initial state. They are tested in a running lab, which is much faster than a new
 * one.
 */
const FIRST_SAVE = /home\/disk\/(images\/saves\/(?!first-ready\.due)|pki\/etcd\/)/;
const ALL_BUT_FIRST_SAVE = /^(?!.*(images\/saves|pki\/etcd\/))/;

async function assertFirstSave(output: string): Promise<void> {
  await assertNodes('node-1');
  if (!output.includes('Could not save the initial state'))
    assert.equal(await workIn('first-ready'), undefined);
}

testCommand('up of a new lab', UP, async () => ({
  prepare: discardLab,
  except: [CERTIFICATES, FIRST_SAVE],
  repeatsOncePerState: true,
  done: assertFirstSave,
}));

testCommand('up that saves the initial state', UP, async () => {
  await discardLab();
  await kubelab(UP);
  await kubelab(['saves', '--delete', 'first-ready']);
  await saves.setFirstDue(true);
  return {
    prepare: snapshot(saves.path),
    except: [ALL_BUT_FIRST_SAVE],
    done: assertFirstSave,
  };
});

testCommand('up of a running lab', UP, async () => {
  await createLab();
  const kubeconfig = readFileSync(folder.kubeconfig, 'utf8');
  return {
    prepare: () => undefined,
    // A new lab makes the same calls for its claim and its locks.
    except: [/^read home\/disk\/members\/|^\w+ claims/],
    repeatsOncePerState: true,
    async kept() {
      await assertWork('kept');
      assert.deepEqual([await workIn('kept'), await workIn('first-ready')], ['kept', undefined]);
      assert.equal(readFileSync(folder.kubeconfig, 'utf8'), kubeconfig);
    },
    done: () => assertNodes('node-1'),
  };
});
