import { globSync, readFileSync } from 'node:fs';
import { extname, join, relative, resolve } from 'node:path';

export interface SourceFile {
  /** The name of the file's package. For a file outside `packages/`, the name of its top-level folder. */
  readonly pkg: string;
  /** Path relative to the repository. */
  readonly path: string;
  readonly text: string;
  readonly isTest: boolean;
}

export function sourceFile(path: string, text: string): SourceFile {
  const pkg = path.replace(/^packages\//, '').split('/')[0] ?? '';
  return { pkg, path, text, isTest: /\.test\.ts$|(^|\/)testing\//.test(path) };
}

/** Reads all TypeScript files in the repository, except generated files. */
export function readSourceFiles(root: string): SourceFile[] {
  const patterns = ['packages/*/{src,page/src}/**/*.{ts,tsx}', '{tests,scripts,images,bench}/**/*.ts'];
  return globSync(patterns, { cwd: root })
    .filter((path) => !/\/(src\/generated|node_modules)\//.test(path))
    .toSorted()
    .map((path) => sourceFile(path, readFileSync(join(root, path), 'utf8')));
}

/** Returns the paths of all shell scripts. A script without an extension is recognized by its first line. */
export function shellScripts(root: string): string[] {
  const patterns = ['*', '{.ci,.devcontainer,bench,images,lessons,packages/*/src,scripts,tests}/**'];
  const isScript = (path: string) =>
    extname(path) === '' ? /^#!.*\b(ba)?sh\b/.test(readFileSync(path, 'utf8')) : /\.(ba)?sh$/.test(path);

  return globSync(patterns, { cwd: root, withFileTypes: true, exclude: ['**/node_modules'] })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => resolve(root, parentPath, name))
    .filter(isScript)
    .map((path) => relative(root, path))
    .toSorted();
}

/** Returns a file's import specifiers, including type-only and dynamic imports. */
export function importsOf({ text }: SourceFile): string[] {
  const statements = text.matchAll(
    /^(?:import|export)\s[^;']*?from '([^']+)'|^import '([^']+)'|\bimport\(\s*'([^']+)'\s*\)/gm,
  );
  return [...statements].map(([, from, bare, lazy]) => from ?? bare ?? lazy ?? '');
}
