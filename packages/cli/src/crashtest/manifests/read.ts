/** Reads an operator's install files. */
import { existsSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { KubeObject } from '@kubelab/api';
import { isObject, parseYaml } from '@kubelab/api/server';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { readText } from '@kubelab/component-base/text';
import { findProgram, run } from '@kubelab/lab/processes';
import { keptKubectl } from '../../kubectl/provide.ts';

const KUSTOMIZATION = /^(kustomization\.ya?ml|Kustomization)$/;
const SEPARATOR = /^---(?=\s|$)/m;

/** Reads the objects from each source: a file, a folder, a kustomization, or `-` for standard input. */
export async function readManifests(
  sources: readonly string[],
  stdin = '',
  what = '--manifests',
): Promise<KubeObject[]> {
  const objects: KubeObject[] = [];
  for (const source of sources)
    try {
      const found = source === '-' ? parseManifests(stdin) : await readSource(source);
      if (found.length === 0) throw new Error('it has no objects');
      objects.push(...found);
    } catch (error) {
      throw new UsageError(`cannot read ${what} ${source}: ${errorMessage(error)}`);
    }
  return objects;
}

async function readSource(path: string): Promise<KubeObject[]> {
  if (!existsSync(path)) throw new Error('no such file or folder');
  if (KUSTOMIZATION.test(basename(path))) return kustomize(dirname(path));
  if (!(await stat(path)).isDirectory()) return parseManifests(await readText(path));
  const names = (await readdir(path)).sort();
  if (names.some((name) => KUSTOMIZATION.test(name))) return kustomize(path);
  const read = (name: string) =>
    readSource(join(path, name)).catch((cause: unknown) => {
      throw new Error(`${name}: ${errorMessage(cause)}`, { cause });
    });
  return (await Promise.all(names.filter((name) => /\.(ya?ml|json)$/.test(name)).map(read))).flat();
}

async function kustomize(folder: string): Promise<KubeObject[]> {
  const kubectl = (await findProgram('kubectl')) ?? [keptKubectl()].find(existsSync);
  if (kubectl === undefined) throw new Error('a kustomization needs kubectl, which is not installed');
  return parseManifests(await run([kubectl, 'kustomize', resolve(folder)]));
}

function parseManifests(text: string): KubeObject[] {
  return text.split(SEPARATOR).flatMap((document, index) => {
    try {
      return objectsIn(parseYaml(document).value);
    } catch (cause) {
      throw new Error(`document ${index + 1}: ${errorMessage(cause)}`, { cause });
    }
  });
}

function objectsIn(value: unknown): KubeObject[] {
  if (value === null || value === undefined) return [];
  if (isObject(value) && Array.isArray(value.items)) return value.items.flatMap(objectsIn);
  const object = value as Partial<KubeObject>;
  if ([object.apiVersion, object.kind, object.metadata?.name].every((field) => typeof field === 'string'))
    return [value as KubeObject];
  throw new Error('apiVersion, kind or metadata.name is missing');
}
