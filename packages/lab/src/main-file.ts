/** Says where kubelab's code is: in a checkout, in the installed package, or in the image. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The folder that contains all of kubelab's files. */
export const ROOT = resolve(import.meta.dirname, '../../..');
export const BUNDLER = join(ROOT, 'scripts/package/members.ts');
/** The root of the source checkout, or undefined in an installed package and in the image. */
export const CHECKOUT = existsSync(BUNDLER) ? ROOT : undefined;

/** A checkout's bundles. Each is named after the hash of its sources, and `current` links to the latest. */
export const BUNDLES = join(ROOT, '.cache/members');
/** The copy of that bundle in the package and the image. */
export const DIST = join(ROOT, 'dist');
/** The bundle that new processes start from. */
export const BUNDLE = CHECKOUT === undefined ? DIST : join(BUNDLES, 'current');
const IS_BUNDLED = !import.meta.filename.endsWith('.ts');

/**
 * Returns the entry file of a lab component. This is normally in the bundle, which starts in half the CPU
 * time of the sources. The source file is returned if there is no bundle or if `KUBELAB_SOURCES` is set.
 */
export function mainFile(component: string, main: string): string {
  const bundled = join(BUNDLE, `${component}.js`);
  return process.env['KUBELAB_SOURCES'] === undefined && existsSync(bundled)
    ? bundled
    : sourceFile(component, main);
}

/** Returns the entry file that has the same form as the running code, which is bundled or not. */
export function sourceFile(component: string, main: string): string {
  return IS_BUNDLED ? join(BUNDLE, `${component}.js`) : fileURLToPath(import.meta.resolve(main));
}

// When the command is run through npx, its name is not on the shell's PATH.
const isByNpx = process.env['npm_command'] === 'exec' && process.env['npm_lifecycle_event'] === 'npx';
/** The command that runs kubelab, for help texts and hints. */
export const KUBELAB =
  CHECKOUT !== undefined ? './kubelab' : isByNpx ? 'npx --no-install kubelab' : 'kubelab';
