/**
 * Bundles the sources and their libraries into CommonJS modules in the folder `shared`. Each program gets a
 * short entry file, which starts it through `loader.ts`. A checkout, the package and the image all run this
 * bundle, so it does not depend on its location: see `places.ts`.
 */
import { rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { build, type InputOptions, type Plugin } from 'rolldown';
import { ROOT } from '../../packages/lab/src/main-file.ts';
import { COMPONENTS, nodeFlags, sourceOf } from '../../packages/lab/src/self.ts';
import { descriptionsAsFiles } from './descriptions.ts';
import { libraries } from './libraries.ts';
import { FEWER_FILES, SMALL_TEXT, TREESHAKE, tablesAsFiles } from './quick-start.ts';

const CLI = join(ROOT, 'packages/cli/src');
/**
 * Matches a reference to the script of a worker thread or a helper process. Each such script must be bundled
 * as a separate file.
 */
const WORKER = /new URL\('\.\/([\w-]+)\.ts', import\.meta\.url\)/g;

/** The module ID of `v8-flags.ts` in a bundle. The loader provides this module. */
const V8_FLAGS = 'loader:v8-flags';
/** A bundled main file must not start its program, and CommonJS has no top-level `await`. */
const STARTS_PROGRAM = /^if \(import\.meta\.main\) await .*$/gm;
const LOADER = "require('./loader.js')";
const MODULES = `${LOADER}.loaderOf(__dirname + '/shared', ${LOADER}.CACHE_FOLDER)`;

const STRICT: InputOptions = {
  cwd: ROOT,
  platform: 'node',
  treeshake: TREESHAKE,
  onLog: (level, log) => {
    // This warning only says that a few more files are loaded.
    if (level === 'warn' && log.code !== 'INEFFECTIVE_CHUNK_OPTIMIZATION') throw new Error(log.message);
  },
};

export async function bundle(target: string): Promise<void> {
  const programs: Record<string, string> = {
    kubelab: 'entry:kubelab',
    'build-image': join(ROOT, 'images/build.ts'),
    ...Object.fromEntries(COMPONENTS.map((name) => [name, sourceOf(name)])),
  };
  await rm(target, { recursive: true, force: true });

  const { output } = await build({
    ...STRICT,
    input: programs,
    plugins: [
      descriptionsAsFiles,
      replacedModules,
      libraries(),
      places('require("BASE/loader.js").ROOT_URL'),
      tablesAsFiles,
    ],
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
      sourcemap: 'hidden',
      sourcemapPathTransform: (source, map) => relative(ROOT, resolve(dirname(map), source)),
      sourcemapExcludeSources: true,
    },
  });
  await build({
    ...STRICT,
    input: join(import.meta.dirname, 'loader.ts'),
    output: { ...SMALL_TEXT, file: join(target, 'loader.js'), format: 'cjs', strict: true },
  });

  await writeFile(join(target, 'package.json'), '{ "type": "commonjs" }\n');
  await writeFile(join(target, 'precompile.js'), `${MODULES}.precompile();\n`);
  for (const file of output) {
    if (file.type !== 'chunk' || !file.isEntry || !Object.hasOwn(programs, file.name)) continue;
    await writeFile(join(target, `${file.name}.js`), entryFile(file.name, basename(file.fileName)));
    // `images/member.sh` reads these.
    await writeFile(join(target, `${file.name}.flags`), `${nodeFlags(file.name).join(' ')}\n`);
  }
}

/** Bundles the library into one ES module in `dist`, which runs in the user's own process. */
export async function bundleLibrary(file: string): Promise<void> {
  await build({
    ...STRICT,
    input: join(CLI, 'library/index.ts'),
    plugins: [places('new URL("../", import.meta.url)')],
    output: { ...SMALL_TEXT, file, format: 'esm' },
  });
}

/** The `kubelab` command also imports an entry file, to run a component in its own process. */
function entryFile(program: string, module: string): string {
  const source = COMPONENTS.includes(program) && relative(ROOT, sourceOf(program));
  const fromSources = `${LOADER}.runFromSources(__dirname, '${program}', ${JSON.stringify(source)})`;
  return `${source ? `if (require.main === module && ${fromSources}) return;\n` : ''}exports.main = ${MODULES}.load(${JSON.stringify(module)}).main;
if (require.main === module) ${LOADER}.run(exports.main);
`;
}

/** Provides the modules that differ from their sources in a bundle. */
const replacedModules: Plugin = {
  name: 'replaced-modules',
  resolveId: (id) =>
    id === './v8-flags.ts' ? { id: V8_FLAGS, external: true } : id === 'entry:kubelab' ? id : null,
  load: (id) =>
    id === 'entry:kubelab' ? `export { start as main } from ${JSON.stringify(join(CLI, 'main.ts'))};` : null,
};

/**
 * Rewrites `import.meta` so that each bundled module reports the location of its source file. Sources use it
 * to find other files (proto files, scripts, pages), which have the same paths in the package. `rootUrl` is
 * the code that returns the root folder's URL.
 */
function places(rootUrl: string): Plugin {
  return {
    name: 'places',
    transform(code, id) {
      if (!id.endsWith('.ts') || !code.includes('import.meta')) return null;
      const at = (path: string) => `new URL(${JSON.stringify(relative(ROOT, path))}, __ROOT_URL__)`;
      const rewritten = code
        .replaceAll(STARTS_PROGRAM, '')
        .replaceAll(WORKER, (_, name: string) => {
          this.emitFile({ type: 'chunk', id: join(dirname(id), `${name}.ts`), fileName: `${name}.js` });
          return `new URL('BASE/${name}.js', __OWN_URL__)`;
        })
        .replaceAll('import.meta.main', 'false')
        .replaceAll(
          'import.meta.resolve',
          `process.getBuiltinModule('node:module').createRequire(import.meta.url).resolve`,
        )
        .replaceAll(
          'import.meta.dirname',
          `process.getBuiltinModule('node:url').fileURLToPath(${at(dirname(id))})`,
        )
        .replaceAll('import.meta.url', `${at(id)}.href`)
        .replaceAll('__OWN_URL__', 'import.meta.url');
      // The replacements keep every line in its place, so the source map stays valid.
      return { code: rewritten, map: null };
    },
    // Shared chunks are in a subfolder of the output folder, so they reach it through `../`.
    renderChunk: (code, chunk) => ({
      code: code
        .replaceAll('__ROOT_URL__', rootUrl)
        .replaceAll('BASE/', chunk.fileName.includes('/') ? '../' : './'),
      map: null,
    }),
  };
}
