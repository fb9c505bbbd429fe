import {
  checkFieldsSupported,
  fieldNamesOf,
  fieldsOf,
  type LabelMatcher,
  parseFieldSelector,
  parseLabelSelector,
} from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { CacheEntry } from '../cache/entry.ts';
import type { WatchFilter } from '../cache/watcher.ts';
import { parseShardSelector } from './shard-selector.ts';

/**
 * Indexes pods by `spec.nodeName`, so that a kubelet's list does not scan all pods, and a pod's change is not
 * offered to every kubelet's watch.
 */
export const BY_NODE = 'spec.nodeName';

/** The objects to which a list, watch or deletecollection applies. */
export interface Selection extends WatchFilter {
  /** Whether a label or field selector filters the objects further, after they have been selected by key. */
  readonly isNarrowed: boolean;
  /** Tells the client of a list that its shard selector was applied. */
  readonly shardInfo?: { readonly selector: string };
  /**
   * Evaluates the field selectors on a custom resource's own fields. The object must first be converted to
   * the requested API version.
   */
  readonly matchesView?: ((view: CacheEntry) => boolean) | undefined;
}

/**
 * Builds a Selection from the label and field selectors. Throws ApiError 400 if a selector is invalid or
 * references an unknown field.
 */
export function selectionOf(
  resource: ServedResource,
  namespace: string,
  selectors: { readonly labelSelector: string; readonly fieldSelector: string },
): Selection {
  const keyPrefix = resource.namespaced && namespace !== '' ? `${namespace}/` : '';
  const labels = selectors.labelSelector === '' ? undefined : parseLabelSelector(selectors.labelSelector);
  const label = labels?.exactLabels[0];
  if (selectors.fieldSelector === '') {
    return {
      keyPrefix,
      label,
      isNarrowed: labels !== undefined,
      matches: (entry) => labelsMatch(labels, entry),
    };
  }
  const fields = parseFieldSelector(selectors.fieldSelector);
  checkFieldsSupported(fields, fieldNamesOf(resource));
  const name = fields.exact('metadata.name');
  const hasNamespace = !resource.namespaced || namespace !== '';
  const key = name !== undefined && hasNamespace ? `${keyPrefix}${name}` : undefined;
  const node = resource.group === '' && resource.resource === 'pods' ? fields.exact(BY_NODE) : undefined;
  const computeFields = (object: CacheEntry['object']) => ({ ...fieldsOf(resource, object) });
  const fieldsMatch = (entry: CacheEntry) => fields.matches(entry.fields(resource.apiVersion, computeFields));
  const needsView =
    resource.rules.isCustom === true &&
    Object.keys(resource.rules.fields ?? {}).some((field) => selectors.fieldSelector.includes(field));
  return {
    matchesView: needsView ? fieldsMatch : undefined,
    keyPrefix,
    key,
    label,
    isNarrowed: true,
    indexed: node ? { index: BY_NODE, value: node } : undefined,
    matches: (entry) => labelsMatch(labels, entry) && (needsView || fieldsMatch(entry)),
  };
}

/** Narrows a selection to the shard that the query asks for, if any. */
export function inShard(selection: Selection, query: URLSearchParams, features: FeatureGates): Selection {
  const text = query.get('shardSelector');
  if (!text || !features.enabled('ShardedListAndWatch')) return selection;

  const shard = parseShardSelector(text);
  return {
    ...selection,
    isNarrowed: true,
    shardInfo: { selector: shard.selector },
    matches: (entry) => selection.matches(entry) && shard.matches(entry),
  };
}

function labelsMatch(labels: LabelMatcher | undefined, entry: CacheEntry): boolean {
  return labels === undefined || labels.matches(entry.labels);
}
