// The image build imports this file before any package is installed, so this file must not import any
// packages.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const PACKAGE = resolve(import.meta.dirname, '../..');
const PAGE = join(PACKAGE, 'page');
const BUILD_TIMEOUT_MS = 180_000;
const ERROR_CHARACTERS_MAX = 4000;
/** The file, next to the built UI, that stores the hash of the sources used for the build. */
export const STAMP_FILE = 'sources.sha256';

export type BuildState = 'built' | 'building' | { readonly error: string };

/**
 * The built UI. In a checkout it is rebuilt when its sources have changed; a published package contains the
 * built UI and no sources.
 */
export class PageBuild {
  readonly folder = join(PACKAGE, 'dist');
  #building: Promise<void> | undefined;
  #error: string | undefined;
  #isChecked = false;

  /** Starts a build if one is needed, without waiting for it. */
  async state(): Promise<BuildState> {
    if (this.#building !== undefined) return 'building';
    if (this.#isChecked) return 'built';
    if (this.#error !== undefined) {
      const error = this.#error;
      // Clear the error so that the next request retries the build, because the sources may be fixed by then.
      this.#error = undefined;
      return { error };
    }
    if (isCurrent(this.folder)) {
      this.#isChecked = true;
      return 'built';
    }
    this.#building = this.#run();
    return 'building';
  }

  /** Like `state`, but waits until the build has finished. */
  async finished(): Promise<BuildState> {
    await this.state();
    await this.#building;
    return this.state();
  }

  async #run(): Promise<void> {
    try {
      await build();
      this.#isChecked = true;
    } catch (error) {
      this.#error = error instanceof Error ? error.message.slice(0, ERROR_CHARACTERS_MAX) : String(error);
    } finally {
      this.#building = undefined;
    }
  }
}

/** Runs the bundler in a child process, so that its memory is freed after the build. */
function build(): Promise<void> {
  return new Promise((done, reject) => {
    const words = [join(PAGE, 'build.ts')];
    execFile(process.execPath, words, { timeout: BUILD_TIMEOUT_MS }, (error, stdout, stderr) => {
      if (error === null) done();
      else reject(new Error(`${stderr}${stdout}`.trim() || error.message));
    });
  });
}

/** A build that cannot be accessed counts as outdated. Building it again then reports the error. */
function isCurrent(folder: string): boolean {
  if (!existsSync(join(folder, 'index.html'))) return false;
  // Without the build tools, as in the container image, the existing build is served.
  if (!existsSync(join(PAGE, 'build.ts')) || !hasBuilder()) return true;
  const stamp = join(folder, STAMP_FILE);
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === sourcesHash();
}

function hasBuilder(): boolean {
  try {
    import.meta.resolve('vite');
    return true;
  } catch {
    // Whatever the reason, a bundler that cannot be resolved cannot be run.
    return false;
  }
}

/** Returns a hash of all the UI's source files. */
export function sourcesHash(): string {
  const hash = createHash('sha256');
  for (const folder of ['page', 'src/core', '../api/src', '../inspect/src/core', '../ui-common/src/core']) {
    const files = readdirSync(join(PACKAGE, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.name.endsWith('.test.ts'))
      .map((entry) => join(entry.parentPath, entry.name))
      .sort();
    for (const file of files) hash.update(file.slice(PACKAGE.length)).update('\0').update(readFileSync(file));
  }
  return hash.update(readFileSync(join(PACKAGE, 'package.json'))).digest('hex');
}
