import { rm } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { type Plugin, rolldown } from 'rolldown';
import { COMPONENTS, sourceOf } from '../../packages/lab/src/self.ts';
import { descriptionsAsFiles } from './descriptions.ts';
import { builtinsOnDemand, FEWER_FILES, SMALL_TEXT, TREESHAKE, tablesAsFiles } from './quick-start.ts';

/**
 * Bundles the sources into one JavaScript file per process, one for the CLI and one for the library. Common code goes into shared chunks.
 */
const ROOT = resolve(import.meta.dirname, '../..');
const CLI = join(ROOT, 'packages/cli/src');
const OWN = /^(@kubelab\/|raft-consensus$)/;
/**
 * Modules that are never bundled: Node.js built-ins, packages that load files relative to their own location, and optional native
 * dependencies of other packages.
 */
const NEVER_BUNDLED = /^(node:|dockerode$|bufferutil$|utf-8-validate$)/;
/** Matches a reference to the script of a worker thread or a helper process. Each such script must be bundled as a separate file. */
const WORKER = /new URL\('\.\/([\w-]+)\.ts', import\.meta\.url\)/g;

export interface BundleOptions {
  /** The name of the command in help texts and hints. */
  readonly command: string;
  /** The folder with the entry files of child processes, relative to the bundle. */
  readonly siblings: string;
  /** Whether dependencies are bundled too, which avoids resolving hundreds of files. The published bundle contains only our code. */
  readonly withPackages: boolean;
}

export async function bundle(target: string, options: BundleOptions): Promise<void> {
  const entries: Record<string, string> = {
    kubelab: 'entry:kubelab',
    index: join(CLI, 'library/index.ts'),
    'build-image': join(ROOT, 'images/build-installed.ts'),
  };
  for (const component of COMPONENTS) entries[component] = `entry:${component}`;
  const build = await rolldown({
    input: entries,
    platform: 'node',
    external: (id) =>
      options.withPackages
        ? NEVER_BUNDLED.test(id)
        : !OWN.test(id) && !id.startsWith('.') && !id.startsWith('entry:') && !isAbsolute(id),
    plugins: [descriptionsAsFiles, entryFiles(options), places(target), tablesAsFiles, builtinsOnDemand],
    treeshake: TREESHAKE,
    // Keep each entry's code in its entry file. Otherwise, an entry that other modules import moves to a shared chunk, where it cannot
    // detect that it is the main module.
    preserveEntrySignatures: 'allow-extension',
    onLog: (level, log) => {
      if (level === 'warn') throw new Error(log.message);
    },
  });
  await rm(target, { recursive: true, force: true });
  const { output } = await build.write({
    ...SMALL_TEXT,
    ...FEWER_FILES,
    dir: target,
    format: 'esm',
    chunkFileNames: 'shared/[name]-[hash].js',
  });
  await build.close();
  for (const file of output) {
    if (
      file.type === 'chunk' &&
      file.isEntry &&
      COMPONENTS.some((name) => name === file.name) &&
      !file.code.includes('import.meta.main')
    )
      throw new Error(`${file.fileName} would not start its process: it does not contain import.meta.main`);
  }
}

/** Generates an entry file for each process, because a source file only starts its component when it is the main module. */
function entryFiles({ command, siblings }: BundleOptions): Plugin {
  return {
    name: 'entry-files',
    resolveId: (id) =>
      id.startsWith('entry:') ? id : /\/main-file(\.ts)?$/.test(id) ? 'entry:main-file' : null,
    load(id) {
      if (!id.startsWith('entry:')) return null;
      const name = id.slice('entry:'.length);
      if (name === 'main-file')
        return `import { fileURLToPath } from 'node:url';
          // When the command is run through npx, its name is not on the shell's PATH.
          const isByNpx = process.env.npm_command === 'exec' && process.env.npm_lifecycle_event === 'npx';
          export const KUBELAB = isByNpx ? 'npx kubelab' : ${JSON.stringify(command)};
          export const mainFile = (component) => fileURLToPath(new URL(\`BASE/${siblings}/\${component}.js\`, import.meta.url));
          export const sourceFile = mainFile;`;
      if (name === 'kubelab')
        return `import { start } from ${JSON.stringify(join(CLI, 'main.ts'))}; await start();`;
      // The `kubelab` command loads the generated file to run a component in a separate process.
      return `import { main } from ${JSON.stringify(sourceOf(name))};
        export { main };
        if (import.meta.main) await main(process.argv.slice(2));`;
    },
  };
}

/**
 * Rewrites `import.meta` so that each bundled module reports the location of its source file. Sources use it to find other files (proto
 * files, scripts, pages), which have the same paths in the package.
 */
function places(target: string): Plugin {
  return {
    name: 'places',
    transform(code, id) {
      if (!id.endsWith('.ts') || !code.includes('import.meta')) return null;
      const place = relative(dirname(target), id);
      // `META` stands for `import.meta.url` until the last step below, so that the earlier replacements do not rewrite it.
      const at = (path: string) => `new URL(${JSON.stringify(path)}, META)`;
      return code
        .replaceAll(WORKER, (_, name: string) => {
          this.emitFile({ type: 'chunk', id: join(dirname(id), `${name}.ts`), fileName: `${name}.js` });
          return at(`BASE/${name}.js`);
        })
        .replaceAll('import.meta.main', 'false')
        .replaceAll(
          'import.meta.dirname',
          `process.getBuiltinModule('node:url').fileURLToPath(${at(`BASE/../${dirname(place)}`)})`,
        )
        .replaceAll('import.meta.url', `${at(`BASE/../${place}`)}.href`)
        .replaceAll('META', 'import.meta.url');
    },
    // Shared chunks are in a subfolder of the output folder, so they reach it through `../`.
    renderChunk: (code, chunk) => code.replaceAll('BASE/', chunk.fileName.includes('/') ? '../' : './'),
  };
}
