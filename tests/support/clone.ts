import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { baseImage } from '../../images/base.ts';
import { readNpmSettings } from '../../images/npm-settings.ts';
import { privateAuthorities } from '../../packages/lab/src/folder/authorities.ts';
import { execute, must, ROOT } from './lab.ts';

/** The PATH without any folders that are inside this checkout. */
export const MACHINE_PATH = (process.env.PATH ?? '')
  .split(':')
  .filter((folder) => !folder.startsWith(ROOT))
  .join(':');

/** Copies the files that a fresh clone of this checkout would contain, including uncommitted changes. */
export async function writeFreshClone(folder: string, lineEnd: '\n' | '\r\n' = '\n'): Promise<void> {
  const words = ['-C', ROOT, 'ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const files = must('git ls-files', await execute('git', words)).split('\0');
  for (const file of files.filter((name) => name !== '' && existsSync(join(ROOT, name)))) {
    const target = join(folder, file);
    // For thousands of small files, synchronous calls use much less CPU time than asynchronous ones.
    mkdirSync(dirname(target), { recursive: true });
    copyFileSync(join(ROOT, file), target);
    if (lineEnd !== '\n' && !file.endsWith('.png'))
      writeFileSync(target, readFileSync(target, 'utf8').replaceAll('\n', lineEnd));
  }
}

/**
 * Adds the settings that a clone needs in order to build on this machine: the base image, private CAs and the
 * npm registry. A user would add these by hand.
 */
export async function addCompanyFiles(folder: string): Promise<void> {
  const { npmrc, authorities } = await readNpmSettings();
  await writeFile(join(folder, '.env'), `NODE_BASE=${await baseImage(() => undefined)}\n`);
  await writeFile(join(folder, '.npmrc'), npmrc);
  await mkdir(join(folder, 'images/certs'));
  for (const [index, certificate] of privateAuthorities(authorities).entries())
    await writeFile(join(folder, `images/certs/${index}.crt`), certificate);
}

/** Installs these versions of Node and npm into the folder, and returns the folder that has both commands. */
export async function installNodeAndNpm(folder: string, node: string, npm: string): Promise<string> {
  const nodePackage = `node-${process.platform}-${process.arch}`;
  await mkdir(join(folder, 'bin'), { recursive: true });
  const words = ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', '--no-save'];
  const packages = [`${nodePackage}@${node}`, `npm@${npm}`];
  must('npm install', await execute('npm', [...words, ...packages], { timeoutMs: 300_000 }));
  await symlink(`../node_modules/${nodePackage}/bin/node`, join(folder, 'bin/node'));
  await symlink('../node_modules/npm/bin/npm-cli.js', join(folder, 'bin/npm'));
  return join(folder, 'bin');
}
