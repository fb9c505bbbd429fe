import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { DemoObject } from './core/demo.ts';

const FOLDER = resolve(import.meta.dirname, '../demo');
/** These files become the entries of the ConfigMap at the end of `demo.yaml`. */
const PROGRAM = ['front.mjs', 'counter.mjs', 'index.html'];

/** The demo's manifests with their comments, as `kubectl apply` takes them. */
export async function demoText(): Promise<string> {
  const entries = await Promise.all(
    PROGRAM.map(async (name) => `  ${name}: |\n${(await read(name)).replaceAll(/^(?=.)/gm, '    ')}`),
  );
  return [await read('demo.yaml'), ...entries].join('');
}

/**
 * The demo's objects in the order in which they are applied. The Deployments come last, so that everything their pods need already exists.
 */
export async function demoObjects(): Promise<DemoObject[]> {
  const { parseAllDocuments } = await import('yaml');
  const objects = parseAllDocuments(await demoText()).map((document) => document.toJS() as DemoObject);
  return objects.toSorted((a, b) => Number(a.kind === 'Deployment') - Number(b.kind === 'Deployment'));
}

/** Git may have checked the files out with CRLF. */
async function read(name: string): Promise<string> {
  return (await readFile(join(FOLDER, name), 'utf8')).replaceAll('\r\n', '\n');
}
