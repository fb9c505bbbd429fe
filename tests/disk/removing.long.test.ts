/** Disk faults in the commands that delete a lab or a node. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { canListen, claimOf } from '@kubelab/lab/folder';
import {
  assertNodes,
  assertWork,
  createLab,
  folder,
  kubelab,
  snapshot,
  testCommand,
  UP,
  userFile,
  workIn,
} from './machine.ts';

const KUBECONFIG =
  'apiVersion: v1\nkind: Config\ncontexts:\n- name: production\n  context: {cluster: production}\n';
/**
 * The calls that do not depend on whether the lab was running, apart from one before and one after it stops.
 */
const COMMON = /^(rm|stat|scandir|readlink) home\/disk\/|^(?!rename)\w+ (claims|user)/;
/** Node's recursive `rm` makes the same calls for every file, so its deeper levels are left out. */
const NESTED = /^(rm|stat|scandir) home\/disk\/(pki\/(?!ca\.)|\w+\/[^/]+\/)/;

for (const isRunning of [true, false])
  testCommand(`down of a ${isRunning ? 'running' : 'stopped'} lab`, ['down'], async () => {
    const [config, notes] = [userFile('config'), join(folder.path, 'notes.txt')];
    writeFileSync(config, KUBECONFIG);
    await createLab('--merge-kubeconfig');
    writeFileSync(notes, 'mine');
    await kubelab(['stop']);
    const { ports } = claimOf(folder.path, ((await folder.read()) ?? assert.fail()).plan);
    const snapshots = [folder.path, userFile('')].map(snapshot);
    return {
      except: [isRunning ? COMMON : NESTED],
      async prepare() {
        for (const putBack of snapshots) putBack();
        if (isRunning) await kubelab(['start']);
      },
      kept() {
        assert.equal(readFileSync(notes, 'utf8'), 'mine');
        assert.match(readFileSync(config, 'utf8'), /cluster: production/);
      },
      async done(output) {
        assert.deepEqual(readdirSync(folder.path), ['notes.txt']);
        if (!output.includes("Could not remove the lab's context"))
          assert.doesNotMatch(readFileSync(config, 'utf8'), /kubelab-disk/);
        for (const port of isRunning ? ports : [])
          await eventually(`port ${port} is free`, () => canListen(port));
      },
    };
  });

const REMOVE = ['remove', 'node-2'];
testCommand('remove', REMOVE, async () => {
  await createLab();
  return {
    prepare: () => kubelab([...UP, '--nodes=2']),
    except: [NESTED],
    async kept() {
      await assertWork('kept');
      assert.equal(await workIn('kept'), 'kept');
    },
    repeat: () => kubelab(REMOVE, /no member "node-2"/),
    async done() {
      await assertNodes('node-1');
      assert.deepEqual([folder.data('node-2'), folder.config('node-2')].filter(existsSync), []);
    },
  };
});
