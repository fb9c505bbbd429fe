/** Packs the checkout, and installs the package into a project outside it, as a user would. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MACHINE_PATH } from './clone.ts';
import { removeLabsIfKilled } from './if-killed.ts';
import { execute, must, ROOT } from './lab.ts';

const TIMEOUT_MS = 900_000;

/** Runs `npm pack` on the checkout, and returns the path of the archive. */
export async function pack(destination: string): Promise<string> {
  // PATH includes the checkout's `node_modules/.bin`, as it does in npm scripts.
  const packed = await execute('npm', ['pack', ROOT, '--pack-destination', destination, '--json'], {
    env: { PATH: `${ROOT}/node_modules/.bin:${process.env.PATH}` },
    timeoutMs: TIMEOUT_MS,
  });
  const [, file = ''] = /"filename": "([^"]+)"/.exec(must('npm pack', packed)) ?? [];
  return join(destination, file);
}

/**
 * Runs a program in a project's folder and returns its output. Throws if the program fails. `PATH` includes
 * the project's `programs/bin`, if any, and none of the checkout's programs.
 */
export async function runIn(folder: string, words: readonly string[]): Promise<string> {
  const outcome = await execute('sh', ['-c', 'cd "$0" && exec "$@"', folder, ...words], {
    env: {
      PATH: `${join(folder, 'programs/bin')}:${MACHINE_PATH}`,
      KUBELAB_HOME: join(folder, 'home'),
      XDG_CACHE_HOME: join(folder, 'cache'),
    },
    timeoutMs: TIMEOUT_MS,
  });
  return must(words.join(' '), outcome);
}

/**
 * Creates an npm project in `folder` and installs kubelab into it. `source` is the path of an archive, or a
 * git URL.
 */
export async function install(folder: string, source: string, ...flags: string[]): Promise<void> {
  await mkdir(folder, { recursive: true });
  removeLabsIfKilled(join(folder, 'home'));
  await writeFile(join(folder, 'package.json'), '{"private": true, "type": "module"}');
  await runIn(folder, [
    'npm',
    'install',
    '--save-dev',
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
    ...flags,
    source,
  ]);
}
