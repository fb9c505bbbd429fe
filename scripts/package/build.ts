import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, cp, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import lock from '../../package-lock.json' with { type: 'json' };
import { elementsOf } from '../../packages/learn/src/core/markdown.ts';
import { lessonFolders, readLesson } from '../../packages/learn/src/lesson.ts';
import { PACKED_SOURCES, readPageText } from '../../packages/learn/src/page-text.ts';
import { bundle, bundleLibrary } from './bundle.ts';

/**
 * Builds the files of the published package that are not in the repository. `npm pack` runs this, and so does
 * npm for an install from a git URL.
 */
const ROOT = resolve(import.meta.dirname, '../..');

// Bundle to JavaScript, because Node does not strip types from files under `node_modules`.
await bundle(join(ROOT, 'dist'), {
  command: 'kubelab',
  siblings: '.',
  withPackages: false,
  // An installed package is often read-only. The launcher sets this variable to the user's cache folder.
  cacheFolder: 'process.env.NODE_COMPILE_CACHE',
});
await bundleLibrary(join(ROOT, 'dist/index.mjs'));
// The file only contains types, so it can be used as a declaration file without changes.
await copyFile(join(ROOT, 'packages/cli/src/library/types.ts'), join(ROOT, 'dist/index.d.mts'));
// The installed launcher downloads the same Node.js builds that a checkout installs.
await copyFile(join(import.meta.dirname, 'find-node.cjs'), join(ROOT, 'dist/find-node.cjs'));
const nodePackages = lock.packages['scripts/node-builds'].optionalDependencies;
const nodeBuilds = (Object.keys(nodePackages) as (keyof typeof nodePackages)[]).map((name) => {
  const { os, cpu, version, integrity } = lock.packages[`node_modules/${name}`];
  return [`${os}-${cpu}`, { spec: `${name}@${version}`, integrity }];
});
await writeFile(join(ROOT, 'dist/node-builds.json'), JSON.stringify(Object.fromEntries(nodeBuilds)));
// Include the source files that lessons link to, because the dashboard displays them.
for (const lesson of lessonFolders().map(readLesson)) {
  const texts = lesson.pages
    .map((each) => readPageText(lesson, each))
    .flatMap(({ whole, hint }) => [...whole, ...hint]);
  for (const { source } of elementsOf(texts, ({ tag }) => tag === 'a'))
    if (source !== undefined) await cp(join(ROOT, source.path), join(ROOT, PACKED_SOURCES, source.path));
}
const page = join(ROOT, 'packages/dashboard/page/build.ts');
if (existsSync(page)) execFileSync(process.execPath, [page], { stdio: ['ignore', 'ignore', 'inherit'] });
