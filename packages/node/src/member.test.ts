import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger, startMember } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { run } from '@kubelab/lab/processes';
import { node } from './member.ts';

/** Returns the names of the nodes whose kubelets are children of this process. */
async function kubelets(): Promise<string[]> {
  const rows = await run(['ps', '-A', '-ww', '-o', 'ppid=', '-o', 'args=']);
  const own = new RegExp(`^ *${process.pid} .*--hostname-override=(\\S+)`, 'gm');
  return Array.from(rows.matchAll(own), ([, name = '']) => name).toSorted();
}

test('two nodes in one process have separate kubelets, and stopping one node stops only its kubelet', async (t) => {
  // The folder has no kubeconfig, so the kubelets connect to nothing.
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-node-'));
  t.after(() => rm(folder, { recursive: true }));
  const start = async (name: string) => {
    const places = [`--config-dir=${folder}`, `--data-dir=${join(folder, name)}`];
    const argv = [`--name=${name}`, '--runtime=hollow', '--node-ip=127.0.0.1', '--master=', ...places];
    const running = await startMember(node, argv, { log: silentLogger });
    t.after(() => running.stop());
    return running;
  };
  const [a, b] = [await start('a'), await start('b')];
  await eventually('both kubelets', async () => (await kubelets()).join() === 'a,b');
  await a.stop();
  await eventually('the second kubelet alone', async () => (await kubelets()).join() === 'b');
  await b.stop();
  assert.deepEqual(await kubelets(), []);
});
