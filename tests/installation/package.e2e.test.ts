import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { Node } from '@kubelab/api';
import { waitForTurn } from '@kubelab/component-base/testing';
import { startEnvtest } from '../support/envtest.ts';
import { install, pack, runIn } from '../support/package.ts';
import { readRecording } from '../support/recording.ts';
import { checkDescriptions } from './descriptions.ts';

// Wait for other tests that build the package, because `npm pack` writes to the checkout's `dist`.
await waitForTurn('built package');

suite('the installed package', { timeout: 600_000 }, () => {
  let folder = '';
  const run = (command: string, args: readonly string[]) => runIn(folder, [command, ...args]);

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-package-'));
    await install(folder, await pack(folder), '--offline');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  test('createLab starts, controls, records and removes a lab', async () => {
    await writeFile(
      join(folder, 'lab.js'),
      `import { createLab } from 'kubelab';
       const lab = await createLab({ driver: 'hollow', record: 'run.html' });
       await lab.kill('node-1');
       const { members } = await lab.status();
       console.log(members.find(({ name }) => name === 'node-1').state, lab.kubeconfig !== '');
       await lab.down();`,
    );
    // The library must use the Node.js that runs it, not an older one that is first in PATH.
    await mkdir(join(folder, 'old'));
    await writeFile(join(folder, 'old/node'), '#!/bin/sh\necho v24.21.0', { mode: 0o755 });
    const path = `PATH=${join(folder, 'old')}:${process.env.PATH}`;
    assert.equal((await run('env', [path, process.execPath, 'lab.js'])).trim(), 'down true');
    const { faults, history } = await readRecording(join(folder, 'run.html'));
    assert.deepEqual([faults.map(({ members }) => members), history.last > 1], [[['node-1']], true]);
  });

  test("the project's scripts keep their own Node.js", async () => {
    const inScript = await run('npm', ['exec', '--call', 'node -p process.execPath']);
    assert.equal(inScript, await run('node', ['-p', 'process.execPath']));
  });

  test("the installed package's envtest binaries run a cluster that describes its API", async (t) => {
    const words = [`XDG_CACHE_HOME=${folder}/cache`, join('node_modules', '.bin', 'kubelab'), 'envtest'];
    const { admin } = await startEnvtest(t, (await run('env', [...words, '--controllers'])).trimEnd());
    assert.equal((await admin.list(Node)).items.length, 1);
    await checkDescriptions(async (path) => JSON.stringify(await admin.raw('get', path)));
  });

  test("the package installs no other package, runs no script, and has its libraries' licences", async () => {
    const read = (file: string) => readFile(join(folder, file), 'utf8');
    const lock = await read('package-lock.json');
    const { packages } = JSON.parse(lock) as { packages: object };
    assert.deepEqual(Object.keys(packages), ['', 'node_modules/kubelab']);
    assert.doesNotMatch(lock, /hasInstallScript/);

    const licences = await read('node_modules/kubelab/dist/licenses.txt');
    for (const name of ['dockerode', 're2js', 'yaml'])
      assert.match(licences, new RegExp(`^${name} \\d`, 'm'));
    assert.ok(existsSync(join(folder, 'node_modules/kubelab/dist/index.d.mts')));
  });

  test('the installed kubelab command runs the components, and shows the name "kubelab" in help and completions', async () => {
    const command = join('node_modules', '.bin', 'kubelab');
    assert.match(await run(command, ['etcd-lite', '--help']), /^Usage: kubelab etcd-lite/);
    assert.match(await run(command, ['completion', 'fish']), /^complete -c kubelab/m);
    assert.match(await run(command, ['labs']), /no labs/);
    assert.match(await run(command, ['demo', '--print']), /kind: Ingress[^]*front\.mjs: \|[^]*<\/html>/);
    assert.match(await run(command, ['learn']), /^labels +0\/\d/m);
    assert.ok(
      existsSync(
        join(folder, 'node_modules/kubelab/dist/lesson-sources/packages/api/src/selectors/labels.ts'),
      ),
    );
    // A component receives the arguments after its name.
    await assert.rejects(run(command, ['lb', '--lisen=x']), /unknown flag: --lisen/);
  });
});
