/**
 * Reads when each version of a kind is deprecated and removed. Upstream states this in the `APILifecycle…`
 * methods of its Go types.
 */
import { packageOf, type Sources } from './sources.ts';
import { type GroupVersionKind, kindName } from './swagger.ts';

export interface Deprecation {
  readonly since: string;
  readonly removedIn?: string;
  readonly replacement?: string;
}

/** The content of `generated/deprecations.json`, keyed by names such as `v1 Endpoints`. */
export type DeprecationTable = Readonly<Record<string, Deprecation>>;

const METHOD = /^func \(\w+ \*(\w+)\) APILifecycle(Deprecated|Removed|Replacement)\(.*?\n(.*?)^\}/gms;

/**
 * Returns the kinds that are deprecated in Kubernetes 1.`minor`. `kinds` is keyed by the names of their
 * definitions.
 */
export function deprecationTable(
  sources: Sources,
  kinds: ReadonlyMap<string, GroupVersionKind>,
  minor: number,
): DeprecationTable {
  const bodies = new Map<string, string>();
  for (const file of sources('lifecycles')) {
    for (const [, type, method, body = ''] of file.text.matchAll(METHOD))
      bodies.set(`${packageOf(file)}.${type} ${method}`, body);
  }
  const table: Record<string, Deprecation> = {};
  for (const [id, kind] of kinds) {
    const [since, removed] = ['Deprecated', 'Removed'].map(
      (method) => /return 1, (\d+)/.exec(bodies.get(`${id} ${method}`) ?? '')?.[1],
    );
    if (since === undefined || Number(since) > minor) continue;
    const replacement = /Group: +"(.*?)",\s+Version: +"(.*?)",\s+Kind: +"(.*?)"/.exec(
      bodies.get(`${id} Replacement`) ?? '',
    );
    const [, group = '', version = '', other = ''] = replacement ?? [];
    table[kindName(kind)] = {
      since: `v1.${since}`,
      ...(removed !== undefined && { removedIn: `v1.${removed}` }),
      ...(replacement !== null && { replacement: kindName({ group, version, kind: other }) }),
    };
  }
  return table;
}
