/**
 * Part of the bundle's loader. It lets a program run from its sources instead, if `kubelab restart` or
 * `kubelab debug` asks for that. `packages/lab/src/drivers/edited-code.ts` writes the files that it reads.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { DebugRequest } from '../../packages/lab/src/drivers/edited-code.ts';
import { ROOT } from './places.ts';

/**
 * `folder` is the bundle's, and `source` is the program's main file in the checkout. Returns false if the
 * bundle has to run.
 */
export function runFromSources(folder: string, program: string, source: string): boolean {
  const read = (name: string) =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : undefined;
  const argv = process.argv.slice(2);
  // This file names the folder of the sources, relative to the root.
  const root = read('edited');
  const debug = JSON.parse(read('debug.json') || 'null') as DebugRequest | null;
  // A static pod has kubeadm's flags, so only the path of its program names the member.
  const words = [process.argv0, ...argv];
  const isDebugged = debug?.program === program && words.some((word) => word.includes(debug.word));
  if (root === undefined && !isDebugged) return false;

  if (isDebugged) {
    argv.push(...debug.flags);
    process.getBuiltinModule('node:inspector').open(debug.port, '127.0.0.1', debug.waits);
  }

  const file = pathToFileURL(resolve(ROOT, root ?? '', source));
  void import(file.href).then(({ main }: { main: (argv: string[]) => Promise<void> }) => main(argv));
  return true;
}
