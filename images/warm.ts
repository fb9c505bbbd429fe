import { existsSync, globSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { BUNDLES } from '../packages/lab/src/main-file.ts';
import { COMPONENTS, sourceOf } from '../packages/lab/src/self.ts';

/**
 * Run while the image is built: loads every process's sources once, so that what Node strips and compiles stands in the image's
 * cache and no member does it again. Loading does nothing else: a main file acts only when it is the one that was started.
 */

/** What the processes load only when they come to need it. */
const LAZY = [
  '@kubelab/api/server',
  '@kubelab/pki',
  '@kubelab/pki/certificate-request',
  '@kubelab/rpc/client',
  'dockerode',
  'jose',
  'tar-stream',
  'yaml',
];

const bundles = globSync('*.js', { cwd: join(BUNDLES, 'current/shared') });
for (const file of bundles) await import(join(BUNDLES, 'current/shared', file));
for (const component of COMPONENTS) {
  const bundled = join(BUNDLES, 'current', `${component}.js`);
  await import(existsSync(bundled) ? bundled : sourceOf(component));
}
for (const name of LAZY) await import(name);
flushCompileCache();
