import { dirname, join } from 'node:path';
import type { SourceFile } from './source-files.ts';

/** A header says what the file does, and then, in a paragraph of its own, what upstream calls it. */
const HEADER = /^\/\*\*\n(?: \*(?: .*)?\n)+? \*\n \* In (Kubernetes|etcd): /;

/**
 * Checks the files in the numbered list below "Reading order" in a package's README, and returns those that
 * do not begin with a header. A folder stands for the files in it.
 */
export function missingHeaders(files: readonly SourceFile[], pkg: string, readme: string): string[] {
  const list = /^## Reading order\n\n((?:.+\n)+)/m.exec(readme)?.[1] ?? '';
  const paths = [...list.matchAll(/`([\w./-]+(?:\.ts|\/))`(?:\]\(([^)]+)\))?/g)].map(([, name = '', link]) =>
    join('packages', pkg, link ?? join('src', name)),
  );
  if (paths.length === 0) return [`packages/${pkg}/README.md has no reading order`];

  return paths.flatMap((listed) => {
    const found = files.filter(({ path, isTest }) => !isTest && [path, `${dirname(path)}/`].includes(listed));
    if (found.length === 0) return [`${listed} does not exist`];
    return found.filter(({ text }) => !HEADER.test(text)).map(({ path }) => `${path} has no header`);
  });
}
