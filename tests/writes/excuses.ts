/** The differences from Kubernetes that do not count. */
import { isObject } from '@kubelab/api/server';
import type { Request } from '../../packages/apiserver/src/testing/writes/sequence.ts';

/** Returns the reason why a difference after this request does not count, or undefined. */
export function excuseFor(difference: string, { body }: Request): string | undefined {
  const empty = emptyCollections(body, []);
  const isAboutEmpty = empty.some((names) =>
    names.some((name) => new RegExp(`\\b${name}\\b`).test(difference)),
  );
  if (isAboutEmpty || (empty.length > 0 && difference.includes('.metadata.generation')))
    return 'Go tells an empty list or map from an absent one';
  return undefined;
}

/**
 * The fields of the API that are maps. Other empty objects are structs, which kubelab does distinguish from
 * absent ones.
 */
const MAPS =
  /^(\w*([lL]abels|[aA]nnotations|[dD]ata|[pP]arameters|[aA]ttributes|[oO]ptions|[cC]apacity)|nodeSelector|limits|requests|hard|overhead|podFixed)$/;

/**
 * Returns the paths of the empty lists and maps in a request body, without common segments such as `spec` and
 * `metadata`.
 */
function emptyCollections(value: unknown, path: readonly string[]): string[][] {
  if (typeof value !== 'object' || value === null) return [];
  const entries = Object.entries(value);
  if (entries.length === 0 && (Array.isArray(value) || MAPS.test(path.at(-1) ?? '')))
    return [
      path.filter(
        (name) => /^[a-z]\w*$/.test(name) && !['spec', 'status', 'metadata', 'template'].includes(name),
      ),
    ];
  // An operation of a JSON patch has its own path. Removing a list's first element may leave the list empty.
  if (isObject(value) && typeof value['op'] === 'string' && typeof value['path'] === 'string') {
    const [target, last] = [value['path'].split('/').slice(0, -1), value['path'].split('/').at(-1) ?? ''];
    return value['op'] === 'remove' && last === '0'
      ? emptyCollections([], target)
      : emptyCollections(value['value'], [...target, last]);
  }
  return entries.flatMap(([name, item]) =>
    name === 'managedFields' ? [] : emptyCollections(item, [...path, name]),
  );
}
