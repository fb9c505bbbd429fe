/** Runs the installation commands of docs/library.md from a fresh clone, with each current version of npm. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import packageFile from '../../package.json' with { type: 'json' };
import { installNodeAndNpm, writeFreshClone } from '../support/clone.ts';
import { install, runIn } from '../support/package.ts';

const VERSIONS = [
  { node: '26.0.0', npm: '11', gitFlags: [] },
  { node: '26.15.1', npm: '12', gitFlags: ['--allow-git=root'] },
];
const LIBRARY_USER = `import { createLab } from 'kubelab';
const lab = await createLab({ light: true });
console.log(process.versions.node, (await lab.status()).driver);
await lab.down();`;

for (const { node, npm, gitFlags } of VERSIONS) {
  suite(`npm ${npm} on Node.js ${node}`, () => {
    let top = '';
    const archive = () => join(top, `clone/kubelab-${packageFile.version}.tgz`);

    async function checkProject(name: string, source: string, flags: string[]) {
      const folder = join(top, name);
      await mkdir(folder);
      await symlink('../programs', join(folder, 'programs'));
      await install(folder, source, ...flags);
      await writeFile(join(folder, 'lab.js'), LIBRARY_USER);
      assert.equal(await runIn(folder, ['npm', 'exec', '--call', 'node lab.js']), `${node} hollow\n`);
      const texts = join(folder, 'node_modules/kubelab/dist/descriptions/io.k8s.api.core.v1.json');
      assert.match(await readFile(texts, 'utf8'), /"PodSpec\.resources":"\w/);
    }

    before(async () => {
      top = await mkdtemp(join(tmpdir(), 'kubelab-install-'));
      await installNodeAndNpm(join(top, 'programs'), node, npm);
      await writeFreshClone(join(top, 'clone'));
      const commit =
        'git init -q && git add -A && git -c user.name=test -c user.email=test@example.test commit -qm test';
      await runIn(top, ['sh', '-c', `cd clone && ${commit} && npm pack`]);
    });
    after(() => rm(top, { recursive: true, force: true }));

    test('the archive installs globally', async () => {
      await runIn(top, [
        'npm',
        'install',
        '-g',
        '--prefix',
        'global',
        '--prefer-offline',
        '--no-audit',
        archive(),
      ]);
      assert.match(await runIn(top, ['global/bin/kubelab', 'version']), /^kubelab .* Node v26\./);
    });

    test('a project installs the archive, and keeps its Node.js', () =>
      checkProject('archive', archive(), []));

    test('a project installs the git URL, and keeps its Node.js', () =>
      checkProject('git', `git+file://${top}/clone`, gitFlags));
  });
}
