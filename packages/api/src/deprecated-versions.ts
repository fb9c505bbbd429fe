/** The deprecated versions of built-in kinds, and the warning that requests for them receive. */
import table from './generated/deprecations.json' with { type: 'json' };
import { groupVersion, type ResourceType } from './meta.ts';

interface Lifecycle {
  readonly since: string;
  readonly removedIn?: string;
  readonly replacement?: string;
}

const LIFECYCLES = new Map<string, Lifecycle>(Object.entries(table));

type Version = Pick<ResourceType, 'group' | 'version' | 'kind'>;

export function deprecationOf({ group, version, kind }: Version): string | undefined {
  const name = `${groupVersion(group, version)} ${kind}`;
  const lifecycle = LIFECYCLES.get(name);
  if (lifecycle === undefined) return undefined;
  const { since, removedIn, replacement } = lifecycle;
  const end = removedIn === undefined ? '' : `, unavailable in ${removedIn}+`;
  return `${name} is deprecated in ${since}+${end}${replacement === undefined ? '' : `; use ${replacement}`}`;
}
