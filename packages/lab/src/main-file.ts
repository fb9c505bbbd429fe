import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The folder in which `scripts/package/members.ts` puts the members' bundles. The link `current` points to the up-to-date bundles. */
export const BUNDLES = resolve(import.meta.dirname, '../../../.cache/members');

/**
 * The file that starts a component of a lab: its bundle, which starts with half the CPU time, or the package's source if there is no bundle
 * or `KUBELAB_SOURCES` is set. The published package replaces this module by another one.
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

/** How the command is called in a checkout. */
export const KUBELAB = './kubelab';
