import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, realpath, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve, sep } from 'node:path';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { errorMessage } from '@kubelab/component-base/errors';
import { privateAuthorities } from '../packages/lab/src/folder/authorities.ts';
import { baseImage } from './base.ts';
import { buildImage } from './docker-build.ts';

/**
 * Builds kubelab's container image from an installed npm package. Such a package has no sources or lock file, so the installed files are
 * copied into the image. The package ships this script as `dist/build-image.js`, which takes the image name as its argument.
 */
const ROOT = resolve(import.meta.dirname, '..');
const [image = 'kubelab:latest'] = process.argv.slice(2);

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

const context = await mkdtemp(join(tmpdir(), 'kubelab-image-'));
try {
  await stage(context);
  await writeFile(join(context, 'authorities.pem'), privateAuthorities().join(''));
  const base = process.env['NODE_BASE'] || (await baseImage((line) => process.stdout.write(`${line}\n`)));
  if (!(await buildImage(context, { dockerfile: 'Dockerfile', image, base }))) process.exitCode = 1;
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n`);
  process.exitCode = 1;
} finally {
  await removeTree(context);
}

/** Copies the package and its dependencies to their paths below `node_modules`. */
async function stage(target: string): Promise<void> {
  const own = await realpath(ROOT);
  const top = `${sep}node_modules${sep}`;
  const above = own.includes(top) ? own.slice(0, own.indexOf(top)) : dirname(own);
  const staged = new Set<string>();
  const add = async (folder: string): Promise<void> => {
    if (staged.has(folder)) return;
    staged.add(folder);
    const { dependencies = {} } = JSON.parse(
      await readFile(join(folder, 'package.json'), 'utf8'),
    ) as Manifest;
    const place = folder === own ? join('node_modules', 'kubelab') : placeOf(folder);
    await mkdir(dirname(join(target, place)), { recursive: true });
    // Nested packages are skipped here, and copied separately if they are needed.
    await cp(folder, join(target, place), {
      recursive: true,
      filter: (from) =>
        !from.slice(folder.length).includes(`${sep}node_modules`) && !/\.(map|d\.[cm]?ts)$/.test(from),
    });
    for (const name of Object.keys(dependencies)) {
      const found = find(folder, name);
      if (found !== undefined) await add(await realpath(found));
    }
  };
  const placeOf = (folder: string) => {
    if (folder.startsWith(own + sep)) return join('node_modules', 'kubelab', folder.slice(own.length + 1));
    return folder.slice(above.length + 1);
  };
  await add(own);
  await cp(join(ROOT, 'images/Dockerfile.package'), join(target, 'Dockerfile'));
}

/** Resolves a package as Node.js does, by searching `node_modules` in `from` and in each parent directory. */
function find(from: string, name: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const path = join(folder, 'node_modules', name);
    if (existsSync(join(path, 'package.json'))) return path;
    if (dirname(folder) === folder) return undefined;
  }
}
