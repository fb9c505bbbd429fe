import { cp, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { errorMessage } from '@kubelab/component-base/errors';
import { privateAuthorities } from '../packages/lab/src/folder/authorities.ts';
import { baseImage } from './base.ts';
import { buildImage } from './docker-build.ts';
import { stagePackage } from './stage-package.ts';

/**
 * Builds kubelab's container image from an installed npm package. Such a package has no sources or lock file,
 * so the installed files are copied into the image. The package ships this script as `dist/build-image.js`,
 * which takes the image name as its argument.
 */
const ROOT = resolve(import.meta.dirname, '..');

export async function main([image = 'kubelab:latest']: readonly string[]): Promise<void> {
  const context = await mkdtemp(join(tmpdir(), 'kubelab-image-'));
  try {
    await stagePackage(ROOT, context);
    await cp(join(ROOT, 'images/Dockerfile.package'), join(context, 'Dockerfile'));
    await writeFile(join(context, 'authorities.pem'), privateAuthorities().join(''));
    const base = process.env['NODE_BASE'] || (await baseImage((line) => process.stdout.write(`${line}\n`)));
    if (!(await buildImage(context, { dockerfile: 'Dockerfile', image, base }))) process.exitCode = 1;
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`);
    process.exitCode = 1;
  } finally {
    await removeTree(context);
  }
}
