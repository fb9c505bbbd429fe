/** Indexes that match selectors and labels without scanning a whole namespace. */
import type { KubeObject, LabelMatcher } from '@kubelab/api';
import type { DeepReadonly, Informer } from '../types.ts';

const BY_LABEL = 'label';
const BY_SELECTOR = 'selector';

type Labelled = DeepReadonly<KubeObject>;

/**
 * Returns a function that finds a namespace's objects that match a selector. Call it before the informer
 * starts.
 */
export function indexByLabels<T extends KubeObject>(
  informer: Informer<T>,
): (namespace: string | undefined, selector: LabelMatcher) => DeepReadonly<T>[] {
  informer.addIndex(BY_LABEL, (object) => labelsOf(object));
  return (namespace, selector) => {
    const [fewest = informer.byNamespace(namespace ?? '')] = requiredLabels(namespace, selector)
      .map((label) => informer.byIndex(BY_LABEL, label))
      .sort((a, b) => a.length - b.length);
    return fewest.filter((object) => selector.matches((object as Labelled).metadata.labels));
  };
}

/**
 * Returns a function that finds the objects, such as Services, whose selector matches another object in their
 * namespace. Call it before the informer starts. All callers for one informer must pass the same
 * `selectorOf`.
 */
export function indexBySelector<T extends KubeObject>(
  informer: Informer<T>,
  selectorOf: (object: DeepReadonly<T>) => LabelMatcher | undefined,
): (selected: Labelled) => DeepReadonly<T>[] {
  const leastUsedLabel = (object: DeepReadonly<T>): string[] => {
    const { namespace = '' } = (object as Labelled).metadata;
    const selector = selectorOf(object);
    if (selector === undefined) return [];
    // Selectors often share a label, such as the name of a chart, and differ in another.
    const uses = (label: string) => informer.byIndex(BY_SELECTOR, label).length;
    // A selector that requires no specific label is a candidate for every object in the namespace.
    const [label = namespace] = requiredLabels(namespace, selector).sort((a, b) => uses(a) - uses(b));
    return [label];
  };
  // The index asks again when it removes an object, and must get the same answer.
  const chosen = new WeakMap<object, string[]>();
  informer.addIndex(BY_SELECTOR, (object) => {
    return chosen.getOrInsertComputed(object, () => leastUsedLabel(object));
  });
  const selectors = new WeakMap<object, LabelMatcher | undefined>();
  return (selected) =>
    [selected.metadata.namespace ?? '', ...labelsOf(selected)]
      .flatMap((value) => informer.byIndex(BY_SELECTOR, value))
      .filter((object) => {
        if (!selectors.has(object)) selectors.set(object, selectorOf(object));
        return selectors.get(object)?.matches(selected.metadata.labels) === true;
      });
}

function labelsOf({ metadata: { namespace = '', labels = {} } }: Labelled): string[] {
  return Object.entries(labels).map(([key, value]) => `${namespace}/${key}=${value}`);
}

function requiredLabels(namespace: string | undefined, selector: LabelMatcher): string[] {
  return selector.exactLabels.map((label) => `${namespace ?? ''}/${label}`);
}
