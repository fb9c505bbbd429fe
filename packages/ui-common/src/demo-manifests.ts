import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { DemoObject } from './core/demo.ts';

const FOLDER = resolve(import.meta.dirname, '../demo');
/** These files become the entries of the ConfigMap at the end of `demo.yaml`. */
const PROGRAM = ['front.mjs', 'counter.mjs', 'index.html'];

/** Returns the demo's manifests, including comments, as YAML for `kubectl apply`. */
export async function demoText(): Promise<string> {
  const entries = await Promise.all(
    PROGRAM.map(async (name) => `  ${name}: |\n${(await read(name)).replaceAll(/^(?=.)/gm, '    ')}`),
  );
  return [await read('demo.yaml'), ...entries].join('');
}

/**
 * Returns the demo's objects in the order in which they are applied. The Deployments come last, so that
 * everything their pods need already exists. A lab without an ingress controller gets no Ingress, which
 * `kubelab why` would report as broken.
 */
export async function demoObjects(hasIngress: boolean): Promise<DemoObject[]> {
  const { parseAllDocuments } = await import('yaml');
  const objects = parseAllDocuments(await demoText()).map((document) => document.toJS() as DemoObject);
  return objects
    .filter(({ kind }) => hasIngress || kind !== 'Ingress')
    .toSorted((a, b) => Number(a.kind === 'Deployment') - Number(b.kind === 'Deployment'));
}

/** Reads a demo file and normalizes its line endings, because Git may have checked it out with CRLF. */
async function read(name: string): Promise<string> {
  return (await readFile(join(FOLDER, name), 'utf8')).replaceAll('\r\n', '\n');
}
