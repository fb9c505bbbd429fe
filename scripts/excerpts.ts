/**
 * Inserts source code excerpts into documents. A source file marks an excerpt with the lines
 * `// #region NAME` and `// #endregion`. A document shows it between `<!-- excerpt: NAME -->` and
 * `<!-- /excerpt -->`.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

export const ROOT = resolve(import.meta.dirname, '..');

export interface Excerpt {
  /** The source file, relative to the repository. */
  readonly path: string;
  readonly code: string;
}

const REGION = /^( *)\/\/ #region (\S+)\n([\s\S]*?)\n *\/\/ #endregion$/gm;
const PLACE = /<!-- excerpt: (\S+) -->\n[\s\S]*?<!-- \/excerpt -->/g;

export function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

export function documentPaths(): string[] {
  return globSync('docs/{,reference/,results/,internals/}*.md', { cwd: ROOT });
}

export function excerptsOfSources(): Map<string, Excerpt> {
  const excerpts = new Map<string, Excerpt>();
  for (const path of globSync('packages/*/src/**/*.ts', { cwd: ROOT })) {
    for (const [, indent = '', name = '', code = ''] of read(path).matchAll(REGION)) {
      if (excerpts.has(name)) throw new Error(`${path}: another file already has a region "${name}"`);
      excerpts.set(name, { path, code: code.replaceAll(new RegExp(`^${indent}`, 'gm'), '') });
    }
  }
  return excerpts;
}

export function namesIn(document: string): string[] {
  return [...document.matchAll(PLACE)].map(([, name = '']) => name);
}

/** Returns the document with each excerpt replaced by the current code. */
export function woven(path: string, document: string, excerpts: ReadonlyMap<string, Excerpt>): string {
  return document.replaceAll(PLACE, (_, name: string) => {
    const excerpt = excerpts.get(name);
    if (excerpt === undefined)
      throw new Error(`${path} shows "${name}", but no source file has such a region`);
    const link = `<sub>[${excerpt.path}](${relative(dirname(path), excerpt.path)})</sub>`;
    return [`<!-- excerpt: ${name} -->`, '```ts', excerpt.code, '```', link, '<!-- /excerpt -->'].join('\n');
  });
}
