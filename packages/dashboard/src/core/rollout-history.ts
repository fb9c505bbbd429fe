/** The revisions of a Deployment, and the patch of `kubectl rollout undo`. */
import type { Meta } from '@kubelab/inspect/objects';
import { fieldOf } from '@kubelab/inspect/recording';
import { type FieldChange, fieldChanges } from './field-changes.ts';

interface Workload {
  readonly metadata: Meta;
  readonly spec?: unknown;
}

interface Template {
  readonly metadata?: { readonly labels?: Readonly<Record<string, string>> };
}

export interface Revision {
  /** A bigint, because the annotation may have more digits than a number can hold. */
  readonly number: bigint;
  readonly cause: string | undefined;
  readonly template: Template;
  /** What a rollback to this revision changes in the pod template. */
  readonly changes: readonly FieldChange[];
}

const REVISION = 'deployment.kubernetes.io/revision';
const CAUSE = 'kubernetes.io/change-cause';

/** Returns the revisions whose pod template differs from the Deployment's, newest first. */
export function earlierRevisions(deployment: Workload, replicaSets: readonly Workload[]): Revision[] {
  return replicaSets
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === deployment.metadata.uid))
    .map((set) => {
      const { [REVISION]: number = '', [CAUSE]: cause } = set.metadata.annotations ?? {};
      const template = templateOf(set);
      const changes = fieldChanges(templateOf(deployment), template);
      return { number: /^\d+$/.test(number) ? BigInt(number) : 0n, cause, template, changes };
    })
    .filter(({ changes }) => changes.length > 0)
    .sort((a, b) => (b.number > a.number ? 1 : -1));
}

/** Returns a JSON patch that fails if the Deployment's UID or template is no longer the given one. */
export function rollbackPatch({ metadata, spec }: Workload, { template, cause }: Revision): unknown[] {
  const causePath = `/metadata/annotations/${CAUSE.replace('/', '~1')}`;
  const hasCause = metadata.annotations?.[CAUSE] !== undefined;
  return [
    { op: 'test', path: '/metadata/uid', value: metadata.uid },
    { op: 'test', path: '/spec/template', value: fieldOf(spec, 'template') },
    { op: 'replace', path: '/spec/template', value: template },
    ...(cause === undefined ? [] : [{ op: 'add', path: causePath, value: cause }]),
    ...(cause === undefined && hasCause ? [{ op: 'remove', path: causePath }] : []),
  ];
}

function templateOf({ spec }: Workload): Template {
  const template = (fieldOf(spec, 'template') ?? {}) as Template;
  const { 'pod-template-hash': _, ...labels } = template.metadata?.labels ?? {};
  return { ...template, metadata: { ...template.metadata, labels } };
}
