/** Operation IDs, such as `listCoreV1NamespacedPod`. Client generators use them as method names. */
import type { ServedResource } from '../scheme.ts';

/**
 * Builds an operation ID. `before` is a word such as `Collection` or `Namespaced` that goes before the kind.
 * `after` is the subresource or `ForAllNamespaces`, and goes after the kind.
 */
export function operationId(verb: string, resource: ServedResource, before: string, after: string): string {
  const place = `${identifier(groupOf(resource), true)}${identifier(resource.version, true)}`;
  return `${verb}${place}${before}${resource.kind}${identifier(after, true)}`;
}

/**
 * Returns the operation's tag, such as `core_v1`. Client generators put operations with the same tag in one
 * class.
 */
export function operationTag(resource: ServedResource): string {
  return `${identifier(groupOf(resource), false)}_${identifier(resource.version, false)}`;
}

function groupOf({ group }: ServedResource): string {
  return group === '' ? 'core' : group.replace(/\.k8s\.io$/, '');
}

/** Removes characters that are not valid in an identifier, and capitalizes the word that follows them. */
function identifier(text: string, isCapitalized: boolean): string {
  const words = text.replaceAll(/[^a-zA-Z0-9_]+(\w?)/g, (_, next: string) => next.toUpperCase());
  return isCapitalized ? `${words.slice(0, 1).toUpperCase()}${words.slice(1)}` : words;
}
