import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { LabFolder } from '@kubelab/lab';
import { recordedProcesses } from '@kubelab/lab/processes';
import { awaitFinisher, endFinisher } from './finisher.ts';

/**
 * A stand-in for kubelab. Its `start` waits for the file `go`, and then writes its arguments to `started`.
 */
const COMMAND = `
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
const { startIfInterrupted } = await import(${JSON.stringify(import.meta.resolve('./finisher.ts'))});
const [verb, ...words] = process.argv.slice(2);
const path = import.meta.dirname + '/lab';
if (verb === 'start') {
  for (let tries = 0; tries < 3000 && !existsSync(path + '/go'); tries++) await delay(20);
  writeFileSync(path + '/started', words.join(' '));
} else {
  using _finisher = await startIfInterrupted({ name: 'lab', path }, [{ name: 'node-1' }, { name: 'node-2' }]);
  if (verb === 'killed') process.kill(process.pid, 'SIGKILL');
}`;

async function runCommand(t: TestContext, verb: string) {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(home, { recursive: true }));
  const folder = new LabFolder('lab', home);
  await mkdir(join(folder.path, 'members'), { recursive: true });
  await writeFile(join(home, 'command.mjs'), COMMAND);
  await once(spawn(process.execPath, [join(home, 'command.mjs'), verb], { stdio: 'inherit' }), 'exit');

  const isOver = async () => (await recordedProcesses(folder.path, 'members/finisher.json')).size === 0;
  return {
    folder,
    isOver,
    go: () => writeFile(join(folder.path, 'go'), ''),
    started: join(folder.path, 'started'),
  };
}

test('FINISH-1 the members of a killed command are started, and the next command waits for that', async (t) => {
  const { folder, go, started } = await runCommand(t, 'killed');
  await awaitFinisher(folder, () => void go());
  assert.equal(await readFile(started, 'utf8'), '--name lab node-1 node-2');
});

test('nothing is started after a command that finishes, or in a lab that is being removed', async (t) => {
  for (const verb of ['finishes', 'killed']) {
    const { folder, go, isOver, started } = await runCommand(t, verb);
    if (verb === 'killed') await endFinisher(folder);
    await go();
    await eventually('the finisher has exited', isOver, 60_000);
    assert.equal(existsSync(started), false, verb);
  }
});
