/** Answers the reads of a scan from one list per kind, so that its cost grows linearly with the cluster. */
import type { Event } from '@kubelab/api';
import { parseFieldSelector } from '@kubelab/api/fields';
import { parseLabelSelector } from '@kubelab/api/labels';
import { parseApiPath } from '../api-path.ts';
import type { AnyObject } from '../why/facts.ts';
import { EVENTS, type Kind, pathOf, type Read } from '../why/kinds.ts';

type Item = AnyObject & Partial<Pick<Event, 'involvedObject'>>;

/** A kind, and the namespace in which it is listed. */
export type Collection = readonly [kind: Kind, namespace: string | undefined];

function fieldsOf({ metadata, involvedObject: { kind = '', name = '' } = {} }: Item) {
  return { 'metadata.name': metadata.name, 'involvedObject.kind': kind, 'involvedObject.name': name };
}

/** Indexes objects by their namespace, labels and fields. The key `''` has all of them. */
function indexOf(items: readonly Item[]): Map<string, Item[]> {
  const index = new Map<string, Item[]>();
  for (const item of items) {
    const pairs = Object.entries({ ...item.metadata.labels, ...fieldsOf(item) });
    for (const key of ['', `in ${item.metadata.namespace}`, ...pairs.map((pair) => pair.join('='))])
      if (index.get(key)?.push(item) === undefined) index.set(key, [item]);
  }
  return index;
}

/** Each collection is listed when it is first needed. Other reads go to `read`. */
export function snapshot(read: Read, collections: readonly Collection[]): Read {
  const indexes = new Map<Collection, Promise<Map<string, Item[]> | undefined>>();
  const load = async (collection: Collection) => {
    const list = await read<{ items: Item[] | null }>(pathOf(...collection));
    return list && indexOf(list.items ?? []);
  };
  return async <T>(path: string, accept?: string) => {
    const [pathname = '', search] = path.split('?');
    const { group, resource, namespace, name, subresource } = parseApiPath(pathname) ?? {};
    const query = new URLSearchParams(search);
    const fields = parseFieldSelector(query.get('fieldSelector') ?? '');
    // The rules for nodes use no events, and each of these lists would search all the events of the cluster.
    if (resource === EVENTS.resource && fields.requirements[0]?.value === 'Node') return { items: [] } as T;
    const collection = collections.find(
      ([kind, within]) =>
        kind.resource === resource && kind.group === group && (within ?? namespace) === namespace,
    );
    if (collection === undefined || subresource !== undefined || query.has('resourceVersion'))
      return read<T>(path, accept);
    if (!indexes.has(collection)) indexes.set(collection, load(collection));
    const index = await indexes.get(collection);
    if (index === undefined) return undefined;
    const labels = parseLabelSelector(query.get('labelSelector') ?? '');
    const keys = [
      namespace === undefined ? '' : `in ${namespace}`,
      name === undefined ? '' : `metadata.name=${name}`,
      ...labels.requirements.map(({ key, operator, values }) =>
        operator === '=' ? `${key}=${values[0]}` : '',
      ),
      ...fields.requirements.map(({ field, operator, value }) =>
        operator === '=' ? `${field}=${value}` : '',
      ),
    ];
    const [fewest = []] = keys.map((key) => index.get(key) ?? []).toSorted((a, b) => a.length - b.length);
    const items = fewest.filter(
      (item) =>
        (namespace === undefined || item.metadata.namespace === namespace) &&
        labels.matches(item.metadata.labels) &&
        fields.matches(fieldsOf(item)),
    );
    return (name === undefined ? { items } : items.find(({ metadata }) => metadata.name === name)) as T;
  };
}
