/** Adds the checkout's exports to `released-exports.txt`. Run it for each release. It never removes a name. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readExportList } from './export-list.ts';

const file = join(import.meta.dirname, 'released-exports.txt');
const released = readExportList(file);

const packages = join(import.meta.dirname, '../packages');
for (const path of globSync('*/package.json', { cwd: packages })) {
  const { name, exports = {} } = JSON.parse(readFileSync(join(packages, path), 'utf8')) as {
    name: string;
    exports?: string | Record<string, string>;
  };
  for (const [key, target] of Object.entries(typeof exports === 'string' ? { '.': exports } : exports)) {
    if (key.includes('*') || !target.endsWith('.ts')) continue;
    const entry = name + key.slice(1);
    const names = Object.keys((await import(entry)) as object);
    if (names.length > 0) released.set(entry, [...(released.get(entry) ?? []), ...names]);
  }
}

const blocks = [...released.keys()].sort().map((entry) => {
  const names = [...new Set(released.get(entry))].sort().join(' ');
  return `${entry}\n${names.replaceAll(/(.{1,128})(?: |$)/g, '  $1\n')}`;
});
writeFileSync(file, blocks.join(''));
