/** Puts the libraries into the bundle, with their licences, so that it needs no `node_modules`. */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import type { Plugin } from 'rolldown';

/** Optional packages that `ws` and `debug` try to load, and work without. */
const OPTIONAL = /^(bufferutil|utf-8-validate|supports-color)$/;
/** dockerode's support for SSH and BuildKit. The kubelet uses a Unix socket, and builds no images. */
const UNUSED = /\/node_modules\/(docker-modem\/lib\/ssh|dockerode\/lib\/(session|buildkit))\.js$/;
/** How our sources load a library synchronously on first use. The bundler does not recognize it. */
const ON_FIRST_USE = /createRequire\(import\.meta\.url\)\('([^']+)'\)/g;

export function libraries(): Plugin {
  /** The main file of each library that is loaded on first use, by the id of the module that wraps it. */
  const wrapped = new Map<string, string>();

  return {
    name: 'libraries',
    resolveId: (id) => (OPTIONAL.test(id) ? { id, external: true } : wrapped.has(id) ? id : null),
    load(id) {
      if (wrapped.has(id)) return `export const library = require(${JSON.stringify(wrapped.get(id))});`;
      if (!UNUSED.test(id)) return null;
      return "module.exports = () => { throw new Error('this part of dockerode is not bundled'); };";
    },
    // A library that is loaded on first use gets its own file, so that other processes do not read it.
    transform(code, id) {
      if (!id.endsWith('.ts') || !code.includes('createRequire(')) return null;
      const rewritten = code.replaceAll(ON_FIRST_USE, (_, name: string) => {
        const file = `library-${name.replaceAll(/\W/g, '')}.js`;
        wrapped.set(`entry:${file}`, createRequire(id).resolve(name));
        this.emitFile({ type: 'chunk', id: `entry:${file}`, fileName: `shared/${file}` });
        return `__REQUIRE__('./${file}').library`;
      });
      return { code: rewritten, map: null };
    },
    renderChunk: (code) => ({ code: code.replaceAll('__REQUIRE__', 'require'), map: null }),
    generateBundle(_options, files) {
      const chunks = Object.values(files).filter((file) => file.type === 'chunk');
      const missing = chunks
        .flatMap(({ imports, dynamicImports }) => [...imports, ...dynamicImports])
        .filter(
          (id) => !(id in files || isBuiltin(id) || OPTIONAL.test(id) || /^loader:|\/loader\.js$/.test(id)),
        );
      if (missing.length > 0) throw new Error(`the bundle lacks ${missing.join(', ')}`);

      const source = licencesOf(chunks.flatMap(({ moduleIds }) => moduleIds));
      this.emitFile({ type: 'asset', fileName: 'licenses.txt', source });
    },
  };
}

/** Returns the licences of the npm packages that the given files belong to. */
function licencesOf(files: readonly string[]): string {
  const folders = new Set(
    files.flatMap((file) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []),
  );
  const sections = new Set([...folders].map(licenceOf));
  return ['The bundle contains these libraries.\n', ...[...sections].toSorted()].join(
    `\n${'='.repeat(80)}\n`,
  );
}

function licenceOf(folder: string): string {
  const read = (pattern: RegExp) =>
    readdirSync(folder)
      .filter((file) => pattern.test(file))
      .map((file) => readFileSync(join(folder, file), 'utf8').trim())
      .join('\n\n');
  const { name, version, license, author } = JSON.parse(read(/^package\.json$/)) as Manifest;

  // A few packages state their licence only in their README, or only name it.
  const text =
    read(/^(licen[cs]e|copying|notice|copyright)/i) || /^#+ licen[cs]e[^]*/im.exec(read(/^readme/i))?.[0];
  if (text === undefined && license === undefined) throw new Error(`${name} has no licence`);
  const byAuthor = `By ${typeof author === 'object' ? author.name : (author ?? 'its authors')}.`;
  return `${name} ${version} (${license ?? 'see below'})\n\n${text ?? byAuthor}\n`;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
}
