import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { Node } from '@kubelab/api';
import { waitForTurn } from '@kubelab/component-base/testing';
import { MACHINE_PATH } from './support/clone.ts';
import { startEnvtest } from './support/envtest.ts';
import { execute, must, ROOT } from './support/lab.ts';
import { readRecording } from './support/recording.ts';

/** Installs the published package into an empty folder, without access to the checkout. */
const INSTALL_MS = 400_000;

// `npm pack` builds into the checkout's `dist`.
await waitForTurn('built package');

suite('the installed package', { timeout: 600_000 }, () => {
  let folder = '';
  const home = () => join(folder, 'home');
  const run = async (command: string, args: readonly string[], cwd = folder) =>
    must(
      `${command} ${args.join(' ')}`,
      await execute('env', ['-C', cwd, command, ...args], {
        env: { PATH: MACHINE_PATH, KUBELAB_HOME: home() },
        timeoutMs: INSTALL_MS,
      }),
    );

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-package-'));
    // Includes the checkout's programs, as npm does.
    const packed = await execute('npm', ['pack', '--pack-destination', folder, '--json'], {
      env: { PATH: `${ROOT}/node_modules/.bin:${process.env.PATH}` },
      timeoutMs: INSTALL_MS,
    });
    const [, file = ''] = /"filename": "([^"]+)"/.exec(must('npm pack', packed)) ?? [];
    await writeFile(join(folder, 'package.json'), '{"private": true, "type": "module"}');
    await run('npm', ['install', '--save-dev', '--prefer-offline', '--no-audit', '--no-fund', `./${file}`]);
  });
  after(() => rm(folder, { recursive: true, force: true }));

  test('createLab brings up a lab, drives it, records it and ends it', async () => {
    await writeFile(
      join(folder, 'lab.js'),
      `import { createLab } from 'kubelab';
       const lab = await createLab({ driver: 'hollow', record: 'run.html' });
       await lab.kill('node-1');
       const { members } = await lab.status();
       console.log(members.find(({ name }) => name === 'node-1').state, lab.kubeconfig !== '');
       await lab.down();`,
    );
    assert.equal((await run('node', ['lab.js'])).trim(), 'down true');
    const { faults, history } = await readRecording(join(folder, 'run.html'));
    assert.deepEqual([faults.map(({ members }) => members), history.last > 1], [[['node-1']], true]);
  });

  test('its programs for envtest run a cluster', async (t) => {
    const words = [`XDG_CACHE_HOME=${folder}/cache`, join('node_modules', '.bin', 'kubelab'), 'envtest'];
    const { admin } = await startEnvtest(t, (await run('env', [...words, '--controllers'])).trimEnd());
    assert.equal((await admin.list(Node)).items.length, 1);
  });

  test('its command knows its components, and calls itself by its name', async () => {
    const command = join('node_modules', '.bin', 'kubelab');
    assert.match(await run(command, ['etcd-lite', '--help']), /^Usage: kubelab etcd-lite/);
    assert.match(await run(command, ['labs']), /no labs/);
    assert.match(await run(command, ['demo', '--print']), /kind: Ingress[^]*front\.mjs: \|[^]*<\/html>/);
    assert.match(await run(command, ['learn']), /^labels +0\/\d/m);
    assert.ok(
      existsSync(
        join(folder, 'node_modules/kubelab/dist/lesson-sources/packages/api/src/selectors/labels.ts'),
      ),
    );
    // A component receives the words after its name.
    await assert.rejects(run(command, ['lb', '--lisen=x']), /unknown flag: --lisen/);
  });
});
