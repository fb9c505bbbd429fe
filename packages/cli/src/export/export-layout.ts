import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Manifest } from './manifest.ts';

/**
 * The export folders, in the order that `kubectl apply -R` reads them: CRDs, cluster-scoped objects,
 * namespaced objects, then `4-last`.
 *
 * `4-last` holds objects that depend on others, such as a pod that needs its ServiceAccount. It also holds
 * objects that could block the creation of others, such as a webhook configuration whose pods are not running
 * yet.
 */
export const DEFINITIONS = '1-definitions';
const CLUSTER = '2-cluster';
const NAMESPACES = '3-namespaces';
const LAST = '4-last';

/** File systems limit names to 255 bytes, and an object name can have up to 253 characters. */
const NAME_MAX = 240;

/** Returns the path of an object's file, relative to the export folder. */
export function fileOf({ apiVersion, kind, metadata }: Manifest, resource: string): string {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
  const folder = group === '' || isBuiltIn(group) ? resource : `${resource}.${group}`;
  const step = stepOf(group, kind, metadata.namespace);
  return join(step, metadata.namespace ?? '', folder, `${shortName(metadata.name)}.yaml`);
}

/**
 * Maps each file path to its object. If a path is already taken (ignoring case, as macOS does), a number is
 * added to it.
 */
export function filesOf(found: readonly { object: Manifest; resource: string }[]): Map<string, Manifest> {
  const files = new Map<string, Manifest>();
  const taken = new Set<string>();
  for (const { object, resource } of found) {
    const plain = fileOf(object, resource);
    let path = plain;
    for (let n = 2; taken.has(path.toLowerCase()); n++) path = plain.replace(/\.yaml$/, `~${n}.yaml`);
    taken.add(path.toLowerCase());
    files.set(path, object);
  }
  return files;
}

function stepOf(group: string, kind: string, namespace: string | undefined): string {
  if (kind === 'CustomResourceDefinition') return DEFINITIONS;
  if (group === 'admissionregistration.k8s.io' || (group === '' && kind === 'Pod')) return LAST;
  return namespace === undefined ? CLUSTER : NAMESPACES;
}

/** Reports whether the API group is built in. Folder names for built-in resources omit the group. */
function isBuiltIn(group: string): boolean {
  return !group.includes('.') || group.endsWith('.k8s.io');
}

function shortName(name: string): string {
  if (name.length <= NAME_MAX) return name;
  const digest = createHash('sha256').update(name).digest('hex').slice(0, 16);
  return `${name.slice(0, NAME_MAX - 17)}-${digest}`;
}
