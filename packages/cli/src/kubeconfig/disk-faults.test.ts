import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { type DiskScenario, eachDiskFault, longTest, test } from '@kubelab/component-base/testing';
import type { DriverLab } from '@kubelab/lab';
import { ensurePki } from '@kubelab/lab/folder';
import { testPlan } from '@kubelab/lab/testing';
import { diskHint } from '../disk-errors.ts';
import { mergeIntoKubeconfig } from './merge-kubeconfig.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-merge-')));
const config = join(root, 'user/config');
process.env.KUBECONFIG = config;
process.env.KUBELAB_HOME = join(root, 'home');
after(() => rmSync(root, { recursive: true }));

const lab = { folder: { path: join(root, 'own') }, plan: testPlan({ name: 'one' }) } as DriverLab;
await ensurePki(lab);
const ORIGINAL = 'kind: Config\ncontexts:\n- name: production\n  context: {cluster: production}\n';

const scenario: DiskScenario = {
  root,
  prepare() {
    rmSync(join(root, 'user'), { recursive: true, force: true });
    mkdirSync(join(root, 'user'));
    writeFileSync(config, ORIGINAL);
  },
  run: () => mergeIntoKubeconfig(lab),
  async check({ ended, output }) {
    assert.match(readFileSync(config, 'utf8'), /cluster: production/);
    if (ended === 'failed') {
      assert.ok(output.includes(root));
      assert.match((await diskHint(output)) ?? '', /^check the disk/);
    }
    if (ended !== 'done') await mergeIntoKubeconfig(lab);
    assert.match(readFileSync(config, 'utf8'), /cluster: production[^]*current-context: kubelab-one/);
    assert.equal(readFileSync(`${config}.before-kubelab`, 'utf8'), ORIGINAL);
  },
};

test("the user's kubeconfig survives the failure of each file system call", async (t) => {
  // A lock that could not be removed is held until the process exits. The next tests cover that.
  t.diagnostic(await eachDiskFault({ ...scenario, except: /^(stat|rm) user\/config\.lock/ }));
});

for (const effect of ['fail', 'kill'] as const)
  longTest(`a merge can be repeated after a fault in another process (${effect})`, async (t) => {
    const script = `import(process.argv[1]).then((module) => module.mergeIntoKubeconfig(${JSON.stringify(lab)}))`;
    const args = ['--eval', script, import.meta.resolve('./merge-kubeconfig.ts')];
    t.diagnostic(await eachDiskFault({ ...scenario, effect, run: { args } }));
  });
