import { existsSync, globSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { BUNDLES } from '../packages/lab/src/main-file.ts';
import { COMPONENTS, sourceOf } from '../packages/lab/src/self.ts';

/**
 * Runs during the image build. It imports the code of every component once to fill the Node.js compile cache, so that components start
 * faster. The imports start nothing, because a main file starts its component only when it is run directly.
 */

/** Modules that the processes import lazily. */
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
