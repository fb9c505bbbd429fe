/**
 * Loads the files of a bundle, which are CommonJS modules, with a cache of their compiled code.
 *
 * V8 compiles a function when it is first called. Node's own compile cache is filled before a module runs, so
 * it contains almost no functions. This cache is filled after the process has started.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { withInitialV8Flags } from '../../packages/component-base/src/v8-flags.ts';
import { CodeCache } from './code-cache.ts';

/** The bundle uses the loader's copy of this module, so that the loader knows the flags that were changed. */
export * from '../../packages/component-base/src/v8-flags.ts';
export { runFromSources } from './from-sources.ts';
export { CACHE_FOLDER, ROOT_URL } from './places.ts';

/** How long after loading a file its code is saved, unless the process exits earlier. */
const WARM_UP_MS = 10_000;
/**
 * Different processes call different functions of a shared file, so a second run adds to the first one's
 * code.
 */
const RUNS = 2;
/** Built-in modules that many processes import but do not use. Each takes time and memory to load. */
const LOADED_ON_USE =
  /^node:(child_process|crypto|dgram|dns|dns\/promises|http2?|https|readline|tls|worker_threads)$/;
/** Node's exit code for a top-level `await` that can never finish. */
const UNSETTLED = 13;

interface Compiled {
  readonly name: string;
  readonly sourceSum: number;
  readonly script: Script;
  readonly runs: number;
}

type Module = { exports: unknown };
type Body = (exports: unknown, require: unknown, module: Module, file: string, folder: string) => void;

class Loader {
  readonly #folder: string;
  readonly #cache: CodeCache | undefined;
  readonly #nodeRequire: NodeJS.Require;
  readonly #modules = new Map<string, Module>();
  #unsaved: Compiled[] = [];

  /** `folder` contains the modules. */
  constructor(folder: string, cacheFolder: string | undefined) {
    this.#folder = folder;
    this.#nodeRequire = createRequire(join(folder, 'any.js'));
    this.#cache = cacheFolder === undefined ? undefined : new CodeCache(cacheFolder);
    process.once('exit', () => this.#save());
  }

  load(name: string): unknown {
    const loaded = this.#modules.get(name);
    if (loaded !== undefined) return loaded.exports;

    const module: Module = { exports: {} };
    const path = join(this.#folder, name);
    this.#modules.set(name, module);
    try {
      const compiled = withInitialV8Flags(() => this.#compile(name));
      if (this.#unsaved.push(compiled) === 1) setTimeout(() => this.#save(), WARM_UP_MS).unref();
      const body = compiled.script.runInThisContext() as Body;
      body.call(
        module.exports,
        module.exports,
        (id: string) => this.#require(id),
        module,
        path,
        dirname(path),
      );
    } catch (error) {
      this.#modules.delete(name);
      throw error;
    }
    return module.exports;
  }

  /**
   * Caches the top level of each file that has no cached code, for processes that cannot write to the cache.
   */
  precompile(): void {
    if (this.#cache?.prepare() !== true) return;

    for (const name of readdirSync(this.#folder).filter((file) => file.endsWith('.js'))) {
      const { sourceSum, script, runs } = this.#compile(name);
      if (runs === 0) this.#cache.write(name, sourceSum, { data: script.createCachedData(), runs });
    }
  }

  #require(id: string): unknown {
    if (id.startsWith('./')) return this.load(id.slice(2));

    // Node's built-in modules are precompiled for the initial flags too.
    const load = () => withInitialV8Flags(() => this.#nodeRequire(id) as Record<PropertyKey, unknown>);
    return LOADED_ON_USE.test(id) ? loadedOnUse(load) : load();
  }

  #compile(name: string): Compiled {
    const path = join(this.#folder, name);
    const source = readFileSync(path);
    const sourceSum = crc32(source);
    const cached = this.#cache?.read(name, sourceSum);
    const text = `(function (exports, require, module, __filename, __dirname) {${source.toString()}\n})`;
    const script = new Script(text, { filename: path, ...(cached && { cachedData: cached.data }) });

    const runs = cached === undefined || script.cachedDataRejected === true ? 0 : cached.runs;
    return { name, sourceSum, script, runs };
  }

  /** If one file is new to the cache, the process has probably called new functions in the others too. */
  #save(): void {
    const cache = this.#cache;
    const files = this.#unsaved;
    this.#unsaved = [];
    if (cache === undefined || files.every(({ runs }) => runs >= RUNS) || !cache.prepare()) return;

    for (const { name, sourceSum, script, runs } of files) {
      const data = withInitialV8Flags(() => script.createCachedData());
      // Another process may have saved more functions by now. For example, a leader runs more than a standby.
      const saved = cache.read(name, sourceSum);
      const hasMore = saved === undefined || saved.runs < runs || data.length > saved.data.length;
      if (hasMore || script.cachedDataRejected === true)
        cache.write(name, sourceSum, { data, runs: runs + 1 });
      else if (saved.runs < Math.min(runs + 1, RUNS))
        cache.write(name, sourceSum, { ...saved, runs: runs + 1 });
    }
  }
}

let loader: Loader | undefined;

/** Returns the loader of this process. A second one would load second copies of the shared modules. */
export function loaderOf(folder: string, cacheFolder: string | undefined): Loader {
  // V8 has already sized its heap. With this flag set, it would reject the code that other processes cached.
  setFlagsFromString('--initial-old-space-size=0');
  return (loader ??= new Loader(folder, cacheFolder));
}

/** Returns an object that loads a module when one of its exports is read, and then keeps that export. */
function loadedOnUse(load: () => Record<PropertyKey, unknown>): object {
  const handler: ProxyHandler<object> = {
    get(_target, key, receiver: object) {
      if (key === '__esModule') return undefined;
      const value = load()[key];
      Object.defineProperty(receiver, key, { value, writable: true, configurable: true });
      return value;
    },
  };
  return Object.create(new Proxy({}, handler)) as object;
}

/** Runs a program's main function. As with a top-level `await`, the process fails if it never finishes. */
export function run(main: (argv: readonly string[]) => Promise<void>): void {
  const fail = () => {
    process.stderr.write('Error: the program is waiting for something that can never happen\n');
    process.exitCode = UNSETTLED;
  };
  process.once('beforeExit', fail);
  void main(process.argv.slice(2)).finally(() => process.off('beforeExit', fail));
}
