/**
 * Flattens a cluster's responses into "facts", so that two clusters can be compared. A fact is a field path
 * and its value.
 */
export type Facts = ReadonlyMap<string, string>;

export interface Difference {
  /** The location of the difference, in the format `scenario: step: path`. */
  readonly at: string;
  readonly kubelab: string | undefined;
  readonly upstream: string | undefined;
}

/** Values that depend on randomness, the clock or the order of requests. */
const CHOSEN: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, '<time>'],
  [/\b10(\.\d+){3}\b/g, '<ip>'],
  [/-\d{8}\b/g, '-<minute>'],
  // Matches the random suffixes of generated names, and pod template hashes.
  [/(?<=^|[-=])[bcdfghjklmnpqrstvwxz2456789]{5,10}\b/g, '*'],
];

/** Only the presence of these fields is compared, because each project words its messages differently. */
const PRESENT = /^(message|resourceVersion|containerID|imageID|nodePort|healthCheckNodePort|token|continue)$/;

export function withoutChance(text: string): string {
  return CHOSEN.reduce((result, [pattern, mark]) => result.replaceAll(pattern, mark), text);
}

export function factsOf(value: unknown): Facts {
  return new Map(leaves(value, ''));
}

function* leaves(value: unknown, path: string): Generator<[string, string]> {
  if (typeof value !== 'object' || value === null) {
    yield [path, typeof value === 'string' ? withoutChance(value) : JSON.stringify(value)];
    return;
  }
  // Ignore `managedFields`, because which controller wrote a field, and in how many steps, varies from run to
  // run.
  const entries = Object.entries(value).filter(
    ([key, inner]) => key !== 'managedFields' && inner !== undefined,
  );
  if (entries.length === 0) yield [path, Array.isArray(value) ? '[]' : '{}'];
  for (const [key, inner] of entries) {
    // Key conditions by type, because their order is not significant.
    const name = path.endsWith('conditions') ? (inner as { type: string }).type : key;
    const at = path === '' ? name : `${path}.${name}`;
    if (PRESENT.test(key) && inner !== '') yield [at, '<present>'];
    else yield* leaves(inner, at);
  }
}

export function differencesOf(where: string, kubelab: Facts, upstream: Facts): Difference[] {
  return [...new Set([...kubelab.keys(), ...upstream.keys()])]
    .filter((path) => kubelab.get(path) !== upstream.get(path))
    .map((path) => ({ at: `${where}: ${path}`, kubelab: kubelab.get(path), upstream: upstream.get(path) }));
}

export function lineOf({ at, kubelab = '(absent)', upstream = '(absent)' }: Difference): string {
  return `${at} | kubelab ${kubelab} | upstream ${upstream}`;
}
