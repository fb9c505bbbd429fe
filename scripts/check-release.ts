/**
 * Checks a release: `npm run release:check [-- --driver NAME]`. It packs the current commit, installs the
 * archive and the commit's git URL outside the checkout, and uses each installation as a user would. The
 * archive stays in the checkout, so that it can be published.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { Node } from '@kubelab/api';
import packageFile from '../package.json' with { type: 'json' };
import { installNodeAndNpm } from '../tests/support/clone.ts';
import { startEnvtest } from '../tests/support/envtest.ts';
import { ownName, ROOT } from '../tests/support/lab.ts';
import { install, pack, runIn } from '../tests/support/package.ts';
import { read } from './excerpts.ts';

const { values: flags } = parseArgs({ options: { driver: { type: 'string', default: 'docker' } } });
const { version } = packageFile;

const git = async (...words: string[]) => (await runIn(ROOT, ['git', ...words])).trim();

/**
 * A shell operator that creates a Secret for each ConfigMap with the label `wants=secret`. It is idempotent,
 * so a crash does no harm.
 */
const OPERATOR = `while :; do
  for name in $(kubectl get configmaps -l wants=secret -o 'jsonpath={.items[*].metadata.name}'); do
    kubectl get secret "$name" || kubectl create secret generic "$name"
  done
  sleep 0.5
done`;
const WORKLOAD = `kubectl create configmap one && kubectl label configmap one wants=secret
until kubectl get secret one; do sleep 0.5; done`;

const LIBRARY_USER = `import { createLab } from 'kubelab';
const lab = await createLab({ light: true });
console.log((await lab.status()).driver);
await lab.down();`;

function checkInstallation(title: string, source: (folder: string) => Promise<string>, driver: string): void {
  suite(`kubelab ${version} from ${title}, with the ${driver} driver`, () => {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-release-')));
    const command = join(folder, 'node_modules/.bin/kubelab');
    const kubelab = (...words: string[]) => runIn(folder, [command, ...words]);
    const name = ownName('release');
    const inLab = (verb: string, ...words: string[]) => kubelab(verb, '--name', name, ...words);

    before(async () => install(folder, await source(folder)));
    after(() => rmSync(folder, { recursive: true, force: true }));

    test('the command has the right version, and completes its commands', async () => {
      assert.equal((await kubelab('version')).split(',')[0], `kubelab ${version}`);
      for (const shell of ['bash', 'zsh', 'fish'])
        assert.match(await kubelab('completion', shell), /--suggest/);
      assert.match(await kubelab('completion', '--suggest', '--', 'learn', 'pod'), /^pods$/m);
    });

    test('a lab runs the demo, and replaces the pods of a killed node', async (t) => {
      t.after(() => inLab('down'));
      await inLab('up', '--driver', driver, '--nodes=2', '--etcd=1', '--apiservers=1');
      await inLab('demo');
      assert.match(await inLab('kill', 'node-2', '--watch'), /Ready/);
      const dashboard = await fetch((await inLab('open')).trim(), { redirect: 'manual' });
      assert.ok(dashboard.status < 400, `the dashboard answers with ${dashboard.status}`);
    });

    test('the library starts a light lab', async () => {
      await writeFile(join(folder, 'lab.js'), LIBRARY_USER);
      assert.equal(await runIn(folder, ['node', 'lab.js']), 'hollow\n');
    });

    test('a lesson runs', async (t) => {
      t.after(() => inLab('down'));
      // Hollow nodes cannot run a lesson's scripts.
      if (driver === 'hollow')
        assert.match(await inLab('learn', 'pods', '--driver', driver), /in the dashboard/);
      else
        assert.match(await inLab('learn', '--verify', 'pods', '--driver', driver), /1 of 1 lessons passed/);
    });

    test('kind creates and deletes a cluster', async (t) => {
      await kubelab('kind', '--install', 'bin');
      const kubeconfig = `KUBECONFIG=${join(folder, 'kubeconfig')}`;
      const env = ['env', kubeconfig, `KIND_CLUSTER_NAME=${name}`, `KUBELAB_KIND_DRIVER=${driver}`];
      const kind = (...words: string[]) => runIn(folder, [...env, 'bin/kind', ...words]);
      t.after(() => kind('delete', 'cluster'));
      await kind('create', 'cluster');
      assert.match(await runIn(folder, [...env, 'kubectl', 'get', 'nodes']), /-control-plane +Ready/);
      await kind('delete', 'cluster');
      assert.equal(await kind('get', 'clusters'), '');
    });

    test("envtest's programs run a cluster", async (t) => {
      const words = ['env', `XDG_CACHE_HOME=${folder}/cache`, command, 'envtest', '--controllers'];
      const { admin } = await startEnvtest(t, (await runIn(folder, words)).trimEnd());
      assert.equal((await admin.list(Node)).items.length, 1);
    });

    test('crashtest finds no bug in a correct operator', async () => {
      await writeFile(join(folder, 'operator.sh'), OPERATOR);
      const report = await kubelab('crashtest', '--json', '--workload', WORKLOAD, '--', 'sh', 'operator.sh');
      const { findings, trials } = JSON.parse(report) as { findings: unknown[]; trials: unknown[] };
      assert.deepEqual([findings, trials.length > 0], [[], true]);
    });
  });
}

assert.equal(
  await git('status', '--porcelain'),
  '',
  'commit your changes first, so that the archive equals the commit',
);
const heading =
  read('CHANGELOG.md')
    .split('\n')
    .find((line) => line.startsWith(`## ${version} (`)) ?? 'unreleased';
assert.ok(!heading.includes('unreleased'), `CHANGELOG.md needs the heading "## ${version} (DATE)"`);
const url = `git+${pathToFileURL(ROOT).href}#${await git('rev-parse', 'HEAD')}`;

checkInstallation('its archive', () => pack(ROOT), flags.driver);
// Test this installation with hollow nodes only. It has the same code as the archive, which was already
// tested with the selected driver.
checkInstallation(
  'its git URL under the oldest supported Node.js',
  async (folder) => {
    await installNodeAndNpm(join(folder, 'programs'), '26.0.0', '11.12.1');
    return url;
  },
  'hollow',
);
