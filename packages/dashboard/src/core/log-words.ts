/** A summary of one entry of etcd's log, without the values. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** `create`, `update`, `delete`, `other`, or one of etcd's own operations in `OWN`. */
  readonly operation: string;
  /** The keys that the entry writes. Empty for etcd's internal entries, such as membership changes. */
  readonly keys: readonly string[];
}

const OWN: Readonly<Record<string, string>> = {
  compact: 'old revisions are compacted',
  lease: 'an etcd lease is granted, renewed or revoked',
  members: 'the cluster membership changes',
  authentication: 'etcd users or roles change',
  alarm: 'an alarm is raised or cleared',
  'new-leader': 'a new leader begins its term',
};

/** Describes a log entry, for example `update of deployment default/web`. */
export function entryWords({ operation, keys }: Pick<LogEntry, 'operation' | 'keys'>): string {
  const own = OWN[operation];
  if (own !== undefined) return own;
  const [first = ''] = keys;
  const more = keys.length > 1 ? ` and ${keys.length - 1} more` : '';
  return `${operation === 'other' ? 'a check' : operation} of ${keyWords(first)}${more}`;
}

const PREFIX = '/registry/';
/** Some resources use legacy names in etcd keys. */
const OLD_NAMES: Readonly<Record<string, string>> = {
  minions: 'node',
  'services/specs': 'service',
  'services/endpoints': 'endpoints',
};

/**
 * Turns `/registry/pods/default/web-1` into `pod default/web-1`. Some of upstream's keys have the API group
 * before the resource name, and that group is dropped.
 */
export function keyWords(key: string): string {
  if (!key.startsWith(PREFIX)) return `key ${key}`;
  const parts = key.slice(PREFIX.length).split('/');
  if (parts[0]?.includes('.') === true && parts.length > 2) parts.shift();
  const double = OLD_NAMES[parts.slice(0, 2).join('/')];
  if (double !== undefined) return `${double} ${parts.slice(2).join('/')}`;
  const [resource = '', ...rest] = parts;
  return `${OLD_NAMES[resource] ?? singular(resource)} ${rest.join('/')}`.trim();
}

function singular(resource: string): string {
  if (resource.endsWith('ies')) return `${resource.slice(0, -3)}y`;
  if (/(ss|x|ch)es$/.test(resource)) return resource.slice(0, -2);
  return resource.endsWith('s') && !resource.endsWith('ss') ? resource.slice(0, -1) : resource;
}
