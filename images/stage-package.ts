import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, realpath, symlink } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

/**
 * Copies an installed package to `node_modules/kubelab` in `target`, with the dependencies that Node.js would
 * find for it. Package managers arrange those differently, so the copy has its own layout: the first version
 * of a package is at the top, and any other version is linked into the packages that use it.
 */
export async function stagePackage(root: string, target: string): Promise<void> {
  const top = join(target, 'node_modules');
  /** The place of each package's copy, by the package's real path. */
  const places = new Map([[await realpath(root), join(top, 'kubelab')]]);
  const names = new Set(['kubelab']);
  // The loop also visits the packages that it adds.
  for (const [folder, place] of places) {
    await cp(folder, place, {
      recursive: true,
      filter: (from) =>
        !from.slice(folder.length).includes(`${sep}node_modules`) && !/\.(map|d\.[cm]?ts)$/.test(from),
    });
    const { dependencies = {} } = JSON.parse(
      await readFile(join(folder, 'package.json'), 'utf8'),
    ) as Manifest;
    for (const name of Object.keys(dependencies)) {
      const found = find(folder, name);
      if (found === undefined && place === join(top, 'kubelab'))
        throw new Error(
          `${name} is in no node_modules folder: install kubelab with npm, pnpm or Yarn's node-modules linker`,
        );
      // A project may have removed a dependency that is not loaded, such as a package of types.
      if (found === undefined) continue;
      const real = await realpath(found);
      const copy = places.get(real) ?? join(top, names.has(name) ? `.other/${places.size}` : '', name);
      places.set(real, copy);
      names.add(name);
      if (copy === join(top, name)) continue;
      const link = join(place, 'node_modules', name);
      await mkdir(dirname(link), { recursive: true });
      await symlink(relative(dirname(link), copy), link);
    }
  }
}

/** Resolves a package as Node.js does, by searching `node_modules` in `from` and in each parent directory. */
function find(from: string, name: string): string | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const path = join(folder, 'node_modules', name);
    if (existsSync(join(path, 'package.json'))) return path;
    if (dirname(folder) === folder) return undefined;
  }
}
