import { createHash } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';

/**
 * The public npm CDN from which the sample recording loads its libraries, in the versions that are installed here. The sample cannot bundle
 * them, because it is committed and the repository must not contain third-party code. The browser verifies each library against the hash of
 * the installed file.
 */
export const LIBRARIES_ORIGIN = 'https://cdn.jsdelivr.net';

/** Maps each library module that the UI imports to its file. Paths are relative to the library's npm package. */
const ENTRIES = {
  preact: 'dist/preact.mjs',
  'preact/hooks': 'hooks/dist/hooks.mjs',
  'preact/compat': 'compat/dist/compat.mjs',
  'preact/jsx-runtime': 'jsx-runtime/dist/jsxRuntime.mjs',
  yaml: 'browser/index.js',
};
/** Glob patterns for the additional files that the entry points in `ENTRIES` import. */
const FURTHER_FILES = { yaml: 'browser/dist/**/*.js' };

export const LINKED_MODULES = Object.keys(ENTRIES);

/** Returns the UI's import map as text. */
export function importMap(): string {
  const entries = Object.entries(ENTRIES).map(([module, path]) => ({ module, ...linkTo(module, path) }));
  const further = Object.entries(FURTHER_FILES).flatMap(([name, pattern]) =>
    globSync(pattern, { cwd: folderOf(name) })
      .toSorted()
      .map((path) => linkTo(name, path)),
  );
  return JSON.stringify({
    imports: Object.fromEntries(entries.map(({ module, url }) => [module, url])),
    integrity: Object.fromEntries([...entries, ...further].map(({ url, hash }) => [url, hash])),
  });
}

function linkTo(module: string, path: string): { readonly url: string; readonly hash: string } {
  const [name = ''] = module.split('/');
  const read = (file: string) => readFileSync(new URL(file, folderOf(name)));
  const { version } = JSON.parse(read('package.json').toString()) as { version: string };
  return {
    url: `${LIBRARIES_ORIGIN}/npm/${name}@${version}/${path}`,
    hash: `sha256-${createHash('sha256').update(read(path)).digest('base64')}`,
  };
}

function folderOf(name: string): URL {
  return new URL('.', import.meta.resolve(`${name}/package.json`));
}
