import { mkdirSync, mkdtempSync, readdirSync, statSync } from 'node:fs';
import { chmod, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { engineSocket } from '../../packages/lab/src/drivers/docker/probe.ts';
import { removeLabsIfKilled } from './if-killed.ts';
import { execute, must, type Outcome, ROOT, type RunOptions } from './lab.ts';

/** A user ID that is unlikely to belong to an existing account. */
const UNUSED_ID = 61_234;
const IS_ROOT = process.getuid?.() === 0;

/**
 * A non-root user who has access to the Docker engine. The paths of the user's home and checkout contain
 * spaces. If the tests do not run as root, they keep the current user ID.
 */
export class TestUser {
  readonly uid = IS_ROOT ? UNUSED_ID : (process.getuid?.() ?? 0);
  readonly home = mkdtempSync(join(tmpdir(), 'kubelab user-'));
  readonly checkout = join(this.home, 'my projects', 'kubelab');

  async create(): Promise<void> {
    removeLabsIfKilled(join(this.home, '.kubelab'), this.home);
    mkdirSync(this.checkout, { recursive: true });
    const sources = readdirSync(ROOT).filter(
      (name) => !['.git', '.cache', 'dist', 'lab', 'node_modules'].includes(name),
    );
    must('cp', await execute('cp', ['-a', ...sources.map((name) => join(ROOT, name)), this.checkout]));
    // Try hard links first, to avoid copying half a gigabyte. They only work within one file system.
    const modules = [join(ROOT, 'node_modules'), join(this.checkout, 'node_modules')];
    must('cp', await execute('sh', ['-c', 'cp -alT "$0" "$1" || cp -aT "$0" "$1"', ...modules]));
    if (!IS_ROOT) return;
    // Do not change the owner of hard-linked files, because the original checkout shares them.
    const unshared = ['(', '-type', 'd', '-o', '-links', '1', ')'];
    must(
      'chown',
      await execute('find', [
        this.home,
        ...unshared,
        '-exec',
        'chown',
        '-h',
        `${this.uid}:${this.uid}`,
        '{}',
        '+',
      ]),
    );
    // An engine started by the tests has its socket in a private folder, so give the user access to that
    // folder.
    const folder = dirname(await engineSocket());
    if (folder.startsWith(join(tmpdir(), 'kubelab-engine-'))) await chmod(folder, 0o711);
  }

  /**
   * Runs a shell command in the checkout, on a terminal. `stdout` contains both output streams, and `input`
   * is sent as keyboard input.
   */
  async type(line: string, options: RunOptions = {}): Promise<Outcome> {
    const ids = [
      `--reuid=${this.uid}`,
      `--regid=${this.uid}`,
      `--groups=${statSync(await engineSocket()).gid}`,
    ];
    const unset = ['KUBELAB_HOME', 'KUBECONFIG', 'NODE_COMPILE_CACHE', 'DISPLAY', 'WAYLAND_DISPLAY'];
    const env = [
      `--chdir=${this.checkout}`,
      ...unset.map((name) => `--unset=${name}`),
      `HOME=${this.home}`,
      'SHELL=/bin/sh',
      'TERM=xterm',
    ];
    const terminal = [
      'script',
      '--quiet',
      '--return',
      '--command',
      `stty cols 200 rows 50; ${line}`,
      '/dev/null',
    ];
    const outcome = await execute(
      'env',
      [...env, ...(IS_ROOT ? ['setpriv', ...ids] : []), ...terminal],
      options,
    );
    // Strip echoed EOF characters. `script` sends one when its input ends, the raw terminal passes it on, and
    // the container's terminal echoes it.
    return { ...outcome, stdout: outcome.stdout.replaceAll(/\r+\n/g, '\n').replaceAll(/\^[@D]/g, '') };
  }

  remove(): Promise<void> {
    return rm(this.home, { recursive: true, force: true });
  }
}

/** Returns the reason why a `TestUser` cannot be simulated on this machine, or false. */
export async function userUnavailable(): Promise<string | false> {
  const found = await execute('sh', ['-c', 'script --version && setpriv --version']);
  return found.code !== 0 && 'script and setpriv of util-linux are not installed';
}
