// needs: engine
/**
 * Installs the package with pnpm and Yarn, and runs a container in a lab whose image is built from that
 * project.
 */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { ownName } from '../support/lab.ts';
import { pack, runIn } from '../support/package.ts';

/** The npm package of each package manager, and the arguments that docs/library.md says it needs. */
const MANAGERS = {
  pnpm: { source: 'pnpm', flags: [] },
  yarn: { source: 'yarn@1', flags: ['--non-interactive', '--ignore-engines'] },
};

/** What `pnpm approve-builds` writes if the user denies all build scripts. Without it, `pnpm add` fails. */
const DENIED_BUILDS = 'allowBuilds: {cpu-features: false, protobufjs: false, ssh2: false}\n';

suite('projects that do not use npm', { skip: await reserveEngine() }, () => {
  let [top, archive] = ['', ''];
  let stopEngine = () => Promise.resolve();
  before(async () => {
    top = await mkdtemp(join(tmpdir(), 'kubelab-managers-'));
    archive = await pack(top);
    const sources = Object.values(MANAGERS).map(({ source }) => source);
    await runIn(top, ['npm', 'install', '--global', '--prefix=tools', '--no-audit', ...sources]);
    stopEngine = await startEngine();
  });
  after(async () => {
    await stopEngine();
    await rm(top, { recursive: true, force: true });
  });

  for (const [manager, { flags }] of Object.entries(MANAGERS))
    test(`a lab from a ${manager} project runs containers`, async (t) => {
      const folder = join(top, manager);
      await mkdir(folder);
      await writeFile(join(folder, 'package.json'), '{"private": true}');
      if (manager === 'pnpm') await writeFile(join(folder, 'pnpm-workspace.yaml'), DENIED_BUILDS);
      const registry = (await runIn(folder, ['npm', 'config', 'get', 'registry'])).trim();
      await runIn(folder, [
        join(top, 'tools/bin', manager),
        'add',
        `--registry=${registry}`,
        ...flags,
        archive,
      ]);
      const kubelab = (verb: string, ...words: string[]) =>
        runIn(folder, ['node_modules/.bin/kubelab', verb, '--name', ownName(manager), ...words]);
      t.after(() => kubelab('down'));
      await kubelab(
        'up',
        '--driver=docker',
        '--nodes=1',
        '--etcd=1',
        '--apiservers=1',
        '--timings=kubernetes',
      );
      await kubelab('demo');
      assert.match(await kubelab('shell', 'node-1', '--', 'docker', 'ps'), /k8s_.* Up | Up .*k8s_/);
    });
});
