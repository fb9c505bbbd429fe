import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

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

/** Returns a file's import specifiers, including type-only and dynamic imports. */
export function importsOf({ text }: SourceFile): string[] {
  const statements = text.matchAll(
    /^(?:import|export)\s[^;']*?from '([^']+)'|^import '([^']+)'|\bimport\(\s*'([^']+)'\s*\)/gm,
  );
  return [...statements].map(([, from, bare, lazy]) => from ?? bare ?? lazy ?? '');
}
