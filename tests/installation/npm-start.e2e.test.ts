import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { longTest, test } from '@kubelab/component-base/testing';
import { installNodeAndNpm, MACHINE_PATH, writeFreshClone } from '../support/clone.ts';
import { execute, must, TestLab } from '../support/lab.ts';

/** Each row has a Node.js version and the npm version that users get with it, either bundled or from a Linux distribution. */
const VERSIONS = [
  ['18.20.8', '10.8.2', test],
  ['18.19.0', '9.2.0', longTest],
  ['22.11.0', '10.9.0', longTest],
  ['24.4.0', '11.4.2', longTest],
] as const;

for (const [node, npm, declare] of VERSIONS)
  declare(`npm start brings up a lab in a fresh clone with Node ${node} and npm ${npm}`, async (t) => {
    const lab = new TestLab('npmstart');
    t.after(() => lab.remove());
    const clone = join(lab.home, 'My Projects', 'kube lab');
    await writeFreshClone(clone);
    const programs = await installNodeAndNpm(join(lab.home, 'programs'), node, npm);
    // Unset the environment variables that npm sets for the test run, because a user's shell would not have them.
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
    assert.match(must('npm exec', version), /^v24\./);
    must('down', await inClone('./kubelab', 'down', '--name', lab.name));
  });
