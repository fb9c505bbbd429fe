import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { findProgram } from '../../packages/lab/src/tools.ts';
import { execute, must, ROOT, type TestLab } from './lab.ts';

const MAIN = join(ROOT, 'packages/cli/src/main.ts');

/**
 * Simulates a machine that has only `programs` and an empty cache, for running `kubelab kubectl`. `mirror`
 * replaces the Kubernetes download site.
 */
export async function onBareMachine(lab: TestLab, programs: readonly string[], mirror: string) {
  const folder = await mkdtemp(join(lab.home, 'machine-'));
  for (const name of programs) await symlink((await findProgram(name)) ?? '', join(folder, name));
  const env = {
    PATH: folder,
    HOME: folder,
    XDG_CACHE_HOME: folder,
    KUBELAB_HOME: lab.home,
    KUBELAB_KUBECTL_MIRROR: mirror,
    no_proxy: '127.0.0.1',
  };
  const words = (more: readonly string[]) => [MAIN, 'kubectl', '--name', lab.name, ...more];
  return {
    folder,
    run: (more: readonly string[], input = '') => execute(process.execPath, words(more), { env, input }),
    start: (more: readonly string[]) => spawn(process.execPath, words(more), { env }),
  };
}

/**
 * Checks that an installed kubectl receives its files and standard input, and that its exit code is
 * propagated.
 */
export async function checkInstalledKubectl(lab: TestLab): Promise<void> {
  const map = (name: string) => JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });
  const file = join(lab.home, 'a map.json');
  await writeFile(file, map('from-file'));
  const env = { HOME: lab.home };
  const made = await lab.ok(['kubectl', '--', 'create', '-f', file, '-f', '-'], { env, input: map('piped') });
  assert.equal(made, 'configmap/from-file created\nconfigmap/piped created\n');
  const gone = await lab.kubelab(['kubectl', '--', 'delete', 'configmap', 'from-file', 'piped', 'none'], {
    env,
  });
  assert.equal(gone.code, 1);
  assert.match(gone.stderr, /configmaps "none" not found/);
}

/**
 * Checks that kubectl is downloaded only with consent and only once, and that a corrupt download is
 * discarded.
 */
export async function checkFetchedKubectl(lab: TestLab): Promise<void> {
  const program = '#!/bin/sh\necho "$KUBECONFIG $*"\n[ "$1" = wait ] && read -r line\nexit 7\n';
  const asked: string[] = [];
  let served = 'something else';
  const site = createServer(({ url = '' }, response) => {
    asked.push(url);
    response.end(url.endsWith('.sha256') ? createHash('sha256').update(program).digest('hex') : served);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  try {
    const machine = await onBareMachine(lab, [], `http://127.0.0.1:${(site.address() as AddressInfo).port}`);
    const refused = await machine.run(['get', 'nodes']);
    assert.match(refused.stderr, /kubectl is not installed: .*--yes/);
    assert.deepEqual([refused.code, asked.length], [1, 0]);

    assert.match((await machine.run(['--yes', 'get', 'nodes'])).stderr, /checksum mismatch .*: its SHA-256/);
    const kept = await readdir(machine.folder, { recursive: true, withFileTypes: true });
    assert.deepEqual(
      kept.filter((entry) => entry.isFile()),
      [],
    );

    served = program;
    const { code, stdout } = await machine.run(['--yes', 'exec', 'web', '--', 'ls']);
    assert.deepEqual([code, stdout], [7, `${lab.kubeconfig} exec web -- ls\n`]);

    const waiting = machine.start(['wait']);
    await once(waiting.stdout, 'data');
    waiting.kill('SIGTERM');
    assert.deepEqual(await once(waiting, 'close'), [143, null]);
    assert.equal(asked.length, 4);
  } finally {
    site.close();
  }
}

/**
 * Checks that in a lab that runs in containers, `kubelab kubectl` uses the kubectl binary from the image and
 * downloads nothing.
 */
export async function checkKubectlOfImage(lab: TestLab): Promise<void> {
  const machine = await onBareMachine(lab, ['docker'], 'file:///no-mirror');
  const names = must('kubelab kubectl', await machine.run(['get', 'nodes', '-o', 'name']));
  assert.match(names, /^node\/node-1$/m);
}
