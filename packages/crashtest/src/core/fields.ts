/** Reduces objects to the fields that can be compared between runs. */
import type { KubeObject } from '@kubelab/api';
import type { Change } from './run.ts';

/** Maps a path such as `status.conditions[Ready].status` to its values, as sorted JSON. */
export type Fields = ReadonlyMap<string, string>;

/** Reports whether `--ignore` masks this field. An empty path means the whole object. */
export type Ignores = (kind: string, path: string) => boolean;

/**
 * Fields that depend on an object's history or on the cluster's allocations, and not on what the operator
 * decides.
 */
const MASKED = new RegExp(
  [
    /^metadata\.(uid|resourceVersion|generation|managedFields|selfLink|generateName|deletionGracePeriodSeconds)\b/,
    /^metadata\.annotations\.(deployment\.kubernetes\.io\/|deprecated\.daemonset\.|kubectl\.kubernetes\.io\/last-applied)/,
    /[cC]onditions\[[^\]]*\]\.(?!status$)/,
    /^spec\.(clusterIPs?|healthCheckNodePort|nodeName|ports\[[^\]]*\]\.nodePort)\b/,
    /^status\.(loadBalancer|collisionCount|(pod|host)IPs?|(initC|c)ontainerStatuses)\b/,
    /\[kube-api-access-/,
  ]
    .map(({ source }) => source)
    .join('|'),
);
/** Status fields that measure elapsed time, such as `status.runSeconds`. Any fault changes their values. */
const ELAPSED = /^status\..*(Seconds|Millis(econds)?|[dD]uration|[eE]lapsed|[uU]ptime)$/;
const TIME = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)?/g;

/**
 * Merges the fields of the objects that share an id. `rename` replaces generated names and UIDs in keys and
 * values.
 */
export function fieldsOf(
  objects: readonly KubeObject[],
  ignores: Ignores,
  rename: (text: string) => string = (text) => text,
): Fields {
  const values = new Map<string, string[]>();
  const leafText = ({ metadata }: KubeObject, path: string, value: unknown) => {
    if (path === 'status.observedGeneration')
      return value === metadata.generation ? 'up to date' : 'outdated';
    if (ELAPSED.test(path)) return '<duration>';
    return rename(JSON.stringify(value)).replace(TIME, '<time>');
  };
  for (const object of objects) {
    const visit = (value: unknown, path: string): void => {
      if (value === null || value === undefined || MASKED.test(path) || ignores(object.kind ?? '', path))
        return;
      // A node keeps the images of earlier runs.
      if (object.kind === 'Node' && path === 'status.images') return;
      if (Array.isArray(value)) for (const item of value) visit(item, `${path}[${rename(labelOf(item))}]`);
      else if (typeof value === 'object')
        for (const [key, inner] of Object.entries(value))
          visit(inner, path === '' ? rename(key) : `${path}.${rename(key)}`);
      else {
        if (!values.has(path)) values.set(path, []);
        values.get(path)?.push(leafText(object, path, value));
      }
    };
    visit(object, '');
  }
  return new Map([...values].map(([path, list]) => [path, list.sort().join(', ')]));
}

/**
 * Returns a list item's `name` or `type`, which is used to match the item between runs. Items that have
 * neither field are compared as an unordered collection.
 */
function labelOf(item: unknown): string {
  const { name, type } = (item ?? {}) as { name?: unknown; type?: unknown };
  return [name, type].find((label) => typeof label === 'string') ?? '';
}

/** Returns the fields that an update changed, excluding timestamps and masked fields. */
export function relevantFields({ before, object }: Change, ignores: Ignores): string[] {
  const [old, present] = [
    fieldsOf(before === undefined ? [] : [before], ignores),
    fieldsOf([object], ignores),
  ];
  return [...new Set([...old.keys(), ...present.keys()])].filter(
    (path) => old.get(path) !== present.get(path),
  );
}
