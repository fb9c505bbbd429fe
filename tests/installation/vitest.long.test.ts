/** Runs the vitest recipe of docs/library.md verbatim, in a project that has installed the package. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { read } from '../../scripts/excerpts.ts';
import { installedKubectls } from '../support/lab.ts';
import { install, pack, runIn } from '../support/package.ts';
import { definitionOf } from '../support/saved-lab.ts';

const skip = installedKubectls([]).size === 0 && 'no kubectl is installed';

test("the manual's vitest recipe shares one lab between two files, and removes it", { skip }, async (t) => {
  const project = await mkdtemp(join(tmpdir(), 'kubelab-vitest-'));
  t.after(() => rm(project, { recursive: true, force: true }));
  await install(project, await pack(project), 'vitest@3');

  const blocks = [...read('docs/library.md').matchAll(/^```js\n\/\/ (\S+)\n([^]*?)^```$/gm)];
  assert.equal(blocks.length, 3);
  const files = {
    ...Object.fromEntries(blocks.map(([, name = '', text = '']) => [name, text])),
    'crd.yaml': JSON.stringify({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      ...definitionOf('Website'),
    }),
    'shop.yaml': JSON.stringify({
      apiVersion: 'stable.example.com/v1',
      kind: 'Website',
      metadata: { name: 'shop' },
    }),
    'home.test.js': `import { writeFileSync } from 'node:fs';
      import { inject, test } from 'vitest';
      test('notes the folder of the lab', () => writeFileSync('home.txt', inject('lab').home));`,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(project, name), text);
  // The second file can only create the Website if the reset has removed it.
  await copyFile(join(project, 'website.test.js'), join(project, 'again.test.js'));

  const output = await runIn(project, ['npx', '--no-install', 'vitest', 'run']);
  assert.match(stripVTControlCharacters(output), /Tests +3 passed/);
  assert.ok(!existsSync(await readFile(join(project, 'home.txt'), 'utf8')));
  assert.match(await runIn(project, ['npx', '--no-install', 'kubelab', 'version']), /^kubelab/);
});
