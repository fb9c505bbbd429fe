import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { installNodeAndNpm, MACHINE_PATH, writeFreshClone } from '../support/clone.ts';
import { execute, must, ROOT, TestLab } from '../support/lab.ts';

/** The first release of Node.js 26, and the latest one with the previous and the next version of npm. */
const VERSIONS = [
  ['26.0.0', '11.12.1'],
  ['26.15.1', '10.9.0'],
  ['26.15.1', '12.2.3'],
] as const;

for (const [node, npm] of VERSIONS)
  test(`npm start brings up a lab in a fresh clone with Node ${node} and npm ${npm}`, async (t) => {
    const lab = new TestLab('npmstart');
    t.after(() => lab.remove());
    const clone = join(lab.home, 'My Projects', 'kube lab');
    await writeFreshClone(clone);
    const programs = await installNodeAndNpm(join(lab.home, 'programs'), node, npm);
    // Unset the environment variables that npm sets for the test run, because a user's shell would not have
    // them.
    const unset = Object.keys(process.env)
      .filter((name) => /^(npm_(?!config_(registry|cache)$)|NODE$|NODE_COMPILE_CACHE$)/.test(name))
      .flatMap((name) => ['-u', name]);
    const inClone = (...words: string[]) =>
      execute('env', ['-C', clone, ...unset, ...words], {
        env: { PATH: `${programs}:${MACHINE_PATH}`, KUBELAB_HOME: lab.home },
        timeoutMs: 400_000,
      });
    assert.equal(must('npm', await inClone('npm', '--version')).trim(), npm);

    const flags = ['--name', lab.name, '--driver=hollow', '--nodes=1', '--etcd=1', '--apiservers=1'];
    const started = await inClone('npm', 'start', '--', ...flags);
    assert.match(must('npm start', started), new RegExp(`Lab "${lab.name}" is ready`));
    assert.doesNotMatch(started.stderr, /EBADENGINE|error|from source/i);
    assert.ok(existsSync(join(clone, '.cache/members/current/kubelet.js')), 'the members were bundled');
    // Other npm scripts must run with the same Node.js version as the lab.
    const version = await inClone('npm', 'exec', '--call', 'node --version');
    assert.match(must('npm exec', version), /^v26\./);
    must('down', await inClone('./kubelab', 'down', '--name', lab.name));
  });

test('with an older Node.js, the launcher names the required version and installs nothing', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
  for (const file of ['kubelab', 'package-lock.json'])
    await copyFile(join(ROOT, file), join(folder.path, file));
  await writeFile(join(folder.path, 'node'), '#!/bin/sh\necho v24.21.0', { mode: 0o755 });

  const env = { PATH: `${folder.path}:${MACHINE_PATH}` };
  const { code, stderr } = await execute(join(folder.path, 'kubelab'), ['version'], { env });
  assert.equal(code, 1);
  assert.match(stderr, /Node.js 26 or later is required \(found v24.21.0\)/);
  assert.ok(!existsSync(join(folder.path, 'node_modules')));
});
