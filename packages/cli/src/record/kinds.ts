/**
 * Describes the resource kinds in a recording and computes their table columns, because a recording has no
 * API server to do that. Pure.
 */
import type { CustomResourceDefinition, KubeObject } from '@kubelab/api';
import {
  ageOf,
  compareVersions,
  everyResource,
  findResource,
  humanDuration,
  tableOf,
  type TablePrinter,
} from '@kubelab/api/server';
import { printerOf } from '@kubelab/apiserver/columns';
import type { Cell, RecordedKind } from '@kubelab/inspect/recording';

export type Printer = Pick<TablePrinter<KubeObject>, 'columns' | 'cells'>;

export type Place = Readonly<Record<'group' | 'resource' | 'key', string>>;

/**
 * The built-in kinds in their storage version. The group `events.k8s.io` is only another view of the core
 * group's events.
 */
const STORED = everyResource
  .filter(({ isStored, group }) => isStored && group !== 'events.k8s.io')
  .sort((a, b) => compareVersions(a.version, b.version));

/**
 * Parses an etcd key into group, resource and object key. Returns undefined for the API servers' internal
 * keys.
 */
export function placeOf(storeKey: string): Place | undefined {
  const builtIn = STORED.find(
    ({ storagePrefix }) => storeKey.startsWith(storagePrefix) && storeKey[storagePrefix.length] === '/',
  );
  if (builtIn !== undefined)
    return {
      group: builtIn.group,
      resource: builtIn.resource,
      key: storeKey.slice(builtIn.storagePrefix.length + 1),
    };
  const [, group, resource = '', key = ''] =
    /^\/registry\/([^/]+\.[^/]+)\/([^/]+)\/(.+)$/.exec(storeKey) ?? [];
  return group === undefined ? undefined : { group, resource, key };
}

/** Returns a kind's names and table columns. For a custom resource, `definition` is its CRD, if known. */
export function describeKind(
  group: string,
  resource: string,
  definition: CustomResourceDefinition | undefined,
): { readonly kind: RecordedKind; readonly printer: Printer } {
  const builtIn = STORED.find((each) => each.group === group && each.resource === resource);
  const stored = definition?.spec.versions.find(({ storage }) => storage);
  const version = builtIn?.version ?? stored?.name ?? 'v1';
  const served = findResource(group, version, resource);
  const printer: Printer =
    served === undefined
      ? printerOf(stored?.additionalPrinterColumns)
      : {
          columns: tableOf(served, [], { nowMs: 0 }).columnDefinitions,
          cells: (object, nowMs) =>
            tableOf(served, [object], { nowMs, includeObject: 'None' }).rows[0]?.cells ?? [],
        };
  const kind = builtIn?.kind ?? definition?.spec.names.kind ?? resource;
  const isNamespaced = builtIn?.namespaced ?? definition?.spec.scope !== 'Cluster';
  return { kind: { group, version, resource, kind, isNamespaced, columns: printer.columns }, printer };
}

/**
 * The text that a table printer shows for an age when the current time is NaN. `cellsOf` uses it to locate
 * ages in cells.
 */
const SOME_AGE = humanDuration(Number.NaN);

/**
 * Returns the object's table row as of the time when the object was written. Each age in the row is replaced
 * with the timestamp from which it was computed.
 */
export function cellsOf(printer: Printer, object: KubeObject, nowMs: number): Cell[] {
  try {
    const timeless = printer.cells(object, Number.NaN);
    return printer.cells(object, nowMs).map((cell, index): Cell => {
      const [before = '', after] = String(timeless[index]).split(SOME_AGE);
      if (after === undefined) return cell;
      const fits = (time: string) => `${before}${ageOf(time, nowMs)}${after}` === cell;
      const since = timesIn(object).find(fits);
      return since === undefined ? cell : [before, since, after];
    });
  } catch {
    // Fall back to the name alone. The object may be malformed, because etcdctl can write anything.
    return [object.metadata.name];
  }
}

function* timesIn({ metadata, ...rest }: KubeObject): Generator<string> {
  if (metadata.creationTimestamp) yield metadata.creationTimestamp;
  yield* JSON.stringify(rest).match(/\d{4}-\d\d-\d\dT[\d:.]+Z/g) ?? [];
}
