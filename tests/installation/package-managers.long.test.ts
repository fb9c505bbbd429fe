// needs: engine
/** Installs the package with each package manager, in a project and globally, and starts a lab from it. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { tryNode } from '@kubelab/lab/netns';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { ownName } from '../support/lab.ts';
import { pack, runIn } from '../support/package.ts';

const MANAGERS = { pnpm: 'pnpm@latest', yarn1: 'yarn@1', yarn4: '@yarnpkg/cli-dist@4' };
const LOCAL = 'node_modules/.bin/kubelab';

/** Shell commands, in which `$0` is the archive. `package.e2e.test.ts` covers a project that uses npm. */
const INSTALLATIONS = [
  { install: 'npm install -g --prefix global "$0"', command: 'global/bin/kubelab', driver: 'hollow' },
  { install: 'pnpm add "$0"', command: LOCAL, driver: 'docker' },
  // The package is in pnpm's store, and a `netns` node sees only some of the host's folders.
  { install: 'pnpm add -g "$0"', command: 'kubelab', driver: 'netns' },
  { install: 'yarn1 add "$0"', command: LOCAL, driver: 'hollow' },
  {
    install: 'yarn1 global add --prefix "$PWD/global" "$0"',
    command: 'global/bin/kubelab',
    driver: 'hollow',
  },
  // This version has no global installations.
  { install: 'yarn4 add "kubelab@$0"', command: LOCAL, driver: 'hollow' },
] as const;

const machine = await tryNode();
const skips = { hollow: false, netns: !machine.ok && machine.why, docker: await reserveEngine() };

suite('package managers', () => {
  let [top, archive] = ['', ''];
  before(async () => {
    top = await mkdtemp(join(tmpdir(), 'kubelab-managers-'));
    archive = await pack(top);
    await mkdir(join(top, 'bin'));
    for (const [name, source] of Object.entries(MANAGERS)) {
      await runIn(top, ['npm', 'install', '--global', `--prefix=${name}`, '--no-audit', source]);
      await runIn(top, ['ln', '-s', `../${name}/bin/${name.replace(/\d/, '')}`, `bin/${name}`]);
    }
  });
  after(() => rm(top, { recursive: true, force: true }));

  for (const [index, { install, command, driver }] of INSTALLATIONS.entries())
    test(`a ${driver} lab starts after ${install}`, { skip: skips[driver] }, async () => {
      const folder = join(top, `project-${index}`);
      await mkdir(folder);
      await writeFile(join(folder, 'package.json'), '{"private": true}');
      // The global folders of pnpm and Yarn must not be the user's.
      const settings = `export XDG_DATA_HOME="$PWD/data" YARN_GLOBAL_FOLDER="$PWD/yarn" PNPM_HOME="$PWD/pnpm"
        export YARN_ENABLE_TELEMETRY=0 YARN_NODE_LINKER=node-modules PATH="$PWD/../bin:$PWD/pnpm/bin:$PATH"`;
      const shell = (script: string) => runIn(folder, ['sh', '-c', `${settings}\n${script}`, archive]);
      const kubelab = (verb: string, words = '') =>
        shell(`${command} ${verb} --name ${ownName('pm')} ${words}`);
      await shell(install);

      await using cleanup = new AsyncDisposableStack();
      if (driver === 'docker') cleanup.defer(await startEngine());
      cleanup.defer(async () => void (await kubelab('down')));
      await kubelab('up', `--driver=${driver} --nodes=1 --etcd=1 --apiservers=1 --timings=kubernetes`);
      await kubelab('demo');
      assert.match(await kubelab('kubectl', 'get pods -n kubelab-demo'), /front-\S+ +1\/1 +Running/);
    });
});
