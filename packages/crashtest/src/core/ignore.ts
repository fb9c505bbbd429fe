/** Matches objects and fields against the `--ignore` patterns. */
import type { KubeObject } from '@kubelab/api';
import type { DiscoveredResource } from '@kubelab/api/discovery';
import { kindNamed } from '@kubelab/inspect/why';
import { fieldsOf, type Ignores } from './fields.ts';

/**
 * Builds a matcher from `--ignore` patterns. A pattern is a kind (`ConfigMap`), a field (`status.lastSeen`),
 * or both (`Database:status.lastSeen`). A field also matches its subfields, and `*` matches any text.
 *
 * Once API discovery results are available from `resources()`, a kind can be written in any form that kubectl
 * accepts.
 */
export function ignoring(
  patterns: readonly string[],
  resources: () => readonly DiscoveredResource[] | undefined,
): Ignores {
  const literal = matching(patterns);
  const resolved = new Map<string, Ignores>();
  let known: readonly DiscoveredResource[] | undefined;
  return (kind, path) => {
    if (known !== resources()) {
      known = resources();
      for (const pattern of patterns) {
        const [name = '', ...field] = pattern.split(':');
        const named = kindNamed(known ?? [], name)?.kind;
        const matches = matching([[named, ...field].join(':')]);
        if (named !== undefined)
          resolved.set(pattern, (other, inner) => other === named && matches(other, inner));
      }
    }
    return literal(kind, path) || resolved.values().some((matches) => matches(kind, path));
  };
}

function matching(patterns: readonly string[]): Ignores {
  const parts = patterns.map((pattern) =>
    pattern
      .replace(/^\./, '')
      .replace(/[.+?^${}()|[\]\\]/g, '\\$&')
      .replace(/^(\w+):(\\\.)?/, '$1\\.')
      .replaceAll('*', '.*'),
  );
  const matcher = new RegExp(`(^|\\.)(${parts.join('|')})($|[.[])`, 'i');
  const kinds = new RegExp(`^(${parts.join('|')})$`, 'i');
  return (kind, path) =>
    patterns.length > 0 && (kinds.test(kind) || kinds.test(`${kind}s`) || matcher.test(`${kind}.${path}`));
}

/** Returns the patterns that match nothing in these objects. */
export function unusedPatterns(
  patterns: readonly string[],
  resources: readonly DiscoveredResource[],
  objects: readonly KubeObject[],
): string[] {
  return patterns.filter((pattern) => {
    const ignores = ignoring([pattern], () => resources);
    // Events are compared, although they are not among the observed objects.
    let isUsed = ignores('Event', '');
    return !objects.some((object) => {
      fieldsOf([object], (kind, path) => (isUsed ||= ignores(kind, path)));
      return isUsed;
    });
  });
}
