import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * The folder in which `scripts/package/members.ts` puts the members' bundles. The link `current` points to
 * the up-to-date bundles.
 */
export const BUNDLES = resolve(import.meta.dirname, '../../../.cache/members');

/**
 * Returns the entry file of a lab component. This is normally the component's bundle, which starts in half
 * the CPU time of the sources. The source file is returned if there is no bundle or if `KUBELAB_SOURCES` is
 * set.
 *
 * The published package has its own version of this module.
 */
export function mainFile(component: string, main: string): string {
  const bundled = join(BUNDLES, 'current', `${component}.js`);
  return process.env['KUBELAB_SOURCES'] === undefined && existsSync(bundled)
    ? bundled
    : sourceFile(component, main);
}

export function sourceFile(_component: string, main: string): string {
  return fileURLToPath(import.meta.resolve(main));
}

/** The command that runs kubelab in a source checkout. */
export const KUBELAB = './kubelab';
