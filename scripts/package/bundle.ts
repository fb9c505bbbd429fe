import { rm, writeFile } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { build, type InputOptions, type Plugin } from 'rolldown';
import { COMPONENTS, sourceOf } from '../../packages/lab/src/self.ts';
import { descriptionsAsFiles } from './descriptions.ts';
import { FEWER_FILES, SMALL_TEXT, TREESHAKE, tablesAsFiles } from './quick-start.ts';

/**
 * Bundles the sources into CommonJS modules in the folder `shared`. Each program gets a short entry file,
 * which starts it through `loader.ts`.
 */
const ROOT = resolve(import.meta.dirname, '../..');
const CLI = join(ROOT, 'packages/cli/src');
const OWN = /^(@kubelab\/|raft-consensus$)/;
/**
 * Modules that are never bundled: Node.js built-ins, packages that load files relative to their own location,
 * and optional native dependencies of other packages.
 */
const NEVER_BUNDLED = /^(node:|dockerode$|bufferutil$|utf-8-validate$)/;
/**
 * Matches a reference to the script of a worker thread or a helper process. Each such script must be bundled
 * as a separate file.
 */
const WORKER = /new URL\('\.\/([\w-]+)\.ts', import\.meta\.url\)/g;

/** The module ID of `v8-flags.ts` in a bundle. The loader provides this module. */
const V8_FLAGS = 'loader:v8-flags';
/** A bundled main file must not start its program, and CommonJS has no top-level `await`. */
const STARTS_PROGRAM = /^if \(import\.meta\.main\) await .*$/gm;

export interface BundleOptions {
  /** The name of the command in help texts and hints. */
  readonly command: string;
  /** The folder with the entry files of child processes, relative to the bundle. */
  readonly siblings: string;
  /**
   * Whether dependencies are bundled too, which avoids resolving hundreds of files. The published bundle
   * contains only our code.
   */
  readonly withPackages: boolean;
  /** A JavaScript expression for the folder of the code cache. The entry files evaluate it. */
  readonly cacheFolder: string;
}

const STRICT: InputOptions = {
  platform: 'node',
  treeshake: TREESHAKE,
  onLog: (level, log) => {
    // This warning only says that a few more files are loaded.
    if (level === 'warn' && log.code !== 'INEFFECTIVE_CHUNK_OPTIMIZATION') throw new Error(log.message);
  },
};

export async function bundle(target: string, options: BundleOptions): Promise<void> {
  const programs: Record<string, string> = {
    kubelab: 'entry:kubelab',
    'build-image': join(ROOT, 'images/build-installed.ts'),
    ...Object.fromEntries(COMPONENTS.map((name) => [name, sourceOf(name)])),
  };
  await rm(target, { recursive: true, force: true });

  const { output } = await build({
    ...STRICT,
    input: programs,
    external: (id) => (options.withPackages ? NEVER_BUNDLED.test(id) : isPackage(id)),
    plugins: [descriptionsAsFiles, replacedModules(options), places(target), tablesAsFiles],
    preserveEntrySignatures: 'allow-extension',
    output: {
      ...SMALL_TEXT,
      ...FEWER_FILES,
      dir: target,
      format: 'cjs',
      strict: true,
      // The loader has no `import()`, so it must become a `require`.
      dynamicImportInCjs: false,
      entryFileNames: 'shared/[name]-[hash].js',
      chunkFileNames: 'shared/[name]-[hash].js',
      paths: { [V8_FLAGS]: '../loader.js' },
      // Only a checkout has the sources that the maps refer to.
      sourcemap: options.withPackages && 'hidden',
      sourcemapExcludeSources: true,
    },
  });
  await build({
    ...STRICT,
    input: join(import.meta.dirname, 'loader.ts'),
    output: { ...SMALL_TEXT, file: join(target, 'loader.js'), format: 'cjs', strict: true },
  });

  await writeFile(join(target, 'package.json'), '{ "type": "commonjs" }\n');
  await writeFile(join(target, 'precompile.js'), `${loaderFor(options)}.precompile();\n`);
  for (const file of output) {
    if (file.type === 'chunk' && file.isEntry && Object.hasOwn(programs, file.name))
      await writeFile(
        join(target, `${file.name}.js`),
        entryFile(file.name, basename(file.fileName), options),
      );
  }
}

/** Bundles the library into one ES module, which runs in the user's own process. */
export async function bundleLibrary(file: string): Promise<void> {
  await build({
    ...STRICT,
    input: join(CLI, 'library/index.ts'),
    external: isPackage,
    plugins: [places(dirname(file))],
    output: { ...SMALL_TEXT, file, format: 'esm' },
  });
}

function isPackage(id: string): boolean {
  return !OWN.test(id) && !id.startsWith('.') && !id.startsWith('entry:') && !isAbsolute(id);
}

/** The `kubelab` command also imports an entry file, to run a component in its own process. */
function entryFile(program: string, module: string, options: BundleOptions): string {
  const source = options.withPackages && COMPONENTS.includes(program) && relative(ROOT, sourceOf(program));
  const fromSources = `require('./loader.js').runFromSources(__dirname, '${program}', ${JSON.stringify(source)})`;
  return `${source ? `if (require.main === module && ${fromSources}) return;\n` : ''}exports.main = ${loaderFor(options)}.load(${JSON.stringify(module)}).main;
if (require.main === module) require('./loader.js').run(exports.main);
`;
}

function loaderFor({ cacheFolder }: BundleOptions): string {
  return `require('./loader.js').loaderOf(__dirname + '/shared', ${cacheFolder})`;
}

/** Provides the modules that differ from their sources in a bundle. */
function replacedModules({ command, siblings }: BundleOptions): Plugin {
  return {
    name: 'replaced-modules',
    resolveId(id) {
      if (id === './v8-flags.ts') return { id: V8_FLAGS, external: true };
      return id.startsWith('entry:') ? id : /\/main-file(\.ts)?$/.test(id) ? 'entry:main-file' : null;
    },
    load(id) {
      if (id === 'entry:kubelab')
        return `export { start as main } from ${JSON.stringify(join(CLI, 'main.ts'))};`;
      if (id !== 'entry:main-file') return null;
      return `import { fileURLToPath } from 'node:url';
        // When the command is run through npx, its name is not on the shell's PATH.
        const isByNpx = process.env.npm_command === 'exec' && process.env.npm_lifecycle_event === 'npx';
        export const KUBELAB = isByNpx ? 'npx --no-install kubelab' : ${JSON.stringify(command)};
        export const mainFile = (component) => fileURLToPath(new URL(\`BASE/${siblings}/\${component}.js\`, import.meta.url));
        export const sourceFile = mainFile;`;
    },
  };
}

/**
 * Rewrites `import.meta` so that each bundled module reports the location of its source file. Sources use it
 * to find other files (proto files, scripts, pages), which have the same paths in the package.
 */
function places(target: string): Plugin {
  return {
    name: 'places',
    transform(code, id) {
      if (!id.endsWith('.ts') || !code.includes('import.meta')) return null;
      const place = relative(dirname(target), id);
      // `META` stands for `import.meta.url` until the last step below, so that the earlier replacements do
      // not rewrite it.
      const at = (path: string) => `new URL(${JSON.stringify(path)}, META)`;
      const rewritten = code
        .replaceAll(STARTS_PROGRAM, '')
        .replaceAll(WORKER, (_, name: string) => {
          this.emitFile({ type: 'chunk', id: join(dirname(id), `${name}.ts`), fileName: `${name}.js` });
          return at(`BASE/${name}.js`);
        })
        .replaceAll('import.meta.main', 'false')
        .replaceAll(
          'import.meta.resolve',
          `process.getBuiltinModule('node:module').createRequire(import.meta.url).resolve`,
        )
        .replaceAll(
          'import.meta.dirname',
          `process.getBuiltinModule('node:url').fileURLToPath(${at(`BASE/../${dirname(place)}`)})`,
        )
        .replaceAll('import.meta.url', `${at(`BASE/../${place}`)}.href`)
        .replaceAll('META', 'import.meta.url');
      // The replacements keep every line in its place, so the source map stays valid.
      return { code: rewritten, map: null };
    },
    // Shared chunks are in a subfolder of the output folder, so they reach it through `../`.
    renderChunk: (code, chunk) => ({
      code: code.replaceAll('BASE/', chunk.fileName.includes('/') ? '../' : './'),
      map: null,
    }),
  };
}
