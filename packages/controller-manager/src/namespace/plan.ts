import { type Namespace, type NamespaceCondition, type NamespaceStatus, setCondition } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { Discovery, ServedType } from '../shared/discovery.ts';

/** The objects of one resource that still exist after their deletion was requested. */
export interface Remaining {
  /**
   * The resource in upstream's `GroupResource` format, which always contains a dot, such as `pods.` or
   * `deployments.apps`.
   */
  readonly resource: string;
  readonly count: number;
  /** The finalizers of the remaining objects. A finalizer is listed once for each object that has it. */
  readonly finalizers: readonly string[];
}

export interface ContentReport {
  readonly remaining: readonly Remaining[];
  readonly deleteErrors: readonly string[];
  readonly discoveryFailures: Discovery['failures'];
  /** Resources that returned 404 for the version that discovery listed. */
  readonly notServed?: readonly ServedType[];
}

export function isEmptied(report: ContentReport): boolean {
  return (
    report.remaining.length === 0 && report.deleteErrors.length === 0 && report.discoveryFailures.length === 0
  );
}

const INCOMPLETE = 'unable to retrieve the complete list of server APIs';

/** Builds the namespace status, with the five conditions that explain why the namespace still exists. */
export function deletionStatus(
  namespace: Cached<Namespace>,
  report: ContentReport,
  nowText: string,
): NamespaceStatus {
  const failures = report.discoveryFailures.map(({ groupVersion, message }) => `${groupVersion}: ${message}`);
  const content = report.remaining.map(
    ({ resource, count }) => `${resource} has ${count} resource instances`,
  );
  const allFinalizers = report.remaining.flatMap(({ finalizers }) => finalizers);
  const finalizers = [...Map.groupBy(allFinalizers, (name) => name)].map(
    ([name, { length }]) => `${name} in ${length} resource instances`,
  );
  const rows: [type: string, problem: string | undefined, bad: string, good: string, fine: string][] = [
    [
      'NamespaceDeletionDiscoveryFailure',
      failures.length === 0
        ? undefined
        : `Discovery failed for some groups, ${failures.length} failing: ${INCOMPLETE}: ${failures.toSorted().join(', ')}`,
      'DiscoveryFailed',
      'ResourcesDiscovered',
      'All resources successfully discovered',
    ],
    [
      'NamespaceDeletionGroupVersionParsingFailure',
      undefined,
      'GroupVersionParsingFailed',
      'ParsedGroupVersions',
      'All legacy kube types successfully parsed',
    ],
    [
      'NamespaceDeletionContentFailure',
      report.deleteErrors.length === 0
        ? undefined
        : `Failed to delete all resource types, ${report.deleteErrors.length} remaining: ${report.deleteErrors.join(', ')}`,
      'ContentDeletionFailed',
      'ContentDeleted',
      'All content successfully deleted, may be waiting on finalization',
    ],
    [
      'NamespaceContentRemaining',
      content.length === 0 ? undefined : `Some resources are remaining: ${content.join(', ')}`,
      'SomeResourcesRemain',
      'ContentRemoved',
      'All content successfully removed',
    ],
    [
      'NamespaceFinalizersRemaining',
      finalizers.length === 0
        ? undefined
        : `Some content in the namespace has finalizers remaining: ${finalizers.join(', ')}`,
      'SomeFinalizersRemain',
      'ContentHasNoFinalizers',
      'All content-preserving finalizers finished',
    ],
  ];
  let conditions: NamespaceCondition[] = [...(namespace.status?.conditions ?? [])];
  for (const [type, problem, bad, good, fine] of rows) {
    const condition =
      problem === undefined
        ? { type, status: 'False', reason: good, message: fine }
        : { type, status: 'True', reason: bad, message: problem };
    conditions = setCondition<NamespaceCondition>(conditions, condition, nowText);
  }
  return { phase: 'Terminating', conditions };
}
