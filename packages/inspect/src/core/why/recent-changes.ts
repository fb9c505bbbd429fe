/**
 * Finds what changed shortly before a pod began to fail: its workload's template, or an object that it reads.
 */
import type { Pod, PodTemplateSpec } from '@kubelab/api';
import { humanDuration } from '@kubelab/api/age';
import { controllerOf } from '@kubelab/api/owners';
import { differences, pathText } from '../recording/differences.ts';
import { CAUSES, type Cause } from './causes.ts';
import { advise, change, type Steps } from './changes.ts';
import {
  type AnyObject,
  type Explanation,
  type Finding,
  isWarning,
  kubectlIn,
  lastEditMs,
  nameOf,
  some,
} from './facts.ts';
import { CONFIG_MAPS, REPLICA_SETS, REVISIONS, SECRETS } from './kinds.ts';
import { RECENT_MS, statusesOf } from './pods.ts';
import type { Lookup } from './rules.ts';

export interface RecentChanges {
  readonly evidence: readonly string[];
  readonly undo: Steps | undefined;
}

/** A ReplicaSet or a ControllerRevision. */
interface Revision extends AnyObject {
  readonly revision?: number;
  readonly spec?: { readonly template?: PodTemplateSpec };
  readonly data?: Pick<Revision, 'spec'>;
  readonly status?: { readonly replicas?: number; readonly readyReplicas?: number };
}

/** `errorsMs` are the times at which the pod's ready containers began to log errors. */
export async function gatherRecentChanges(
  pod: Pod,
  errorsMs: readonly number[],
  look: Lookup,
): Promise<RecentChanges> {
  const signs = [
    ...look.events.flatMap(({ reason = '', firstTimestamp }) =>
      /^(BackOff|Failed|Unhealthy)$/.test(reason) ? firstTimestamp : [],
    ),
    ...statusesOf(pod).map(
      ({ state, lastState }) => (lastState?.terminated ?? state?.terminated)?.finishedAt,
    ),
  ];
  const failedMs = Math.min(
    ...errorsMs,
    ...signs.map((time) => Date.parse(time ?? '') || look.nowMs),
    look.nowMs,
  );
  const when = (ms: number) =>
    ms <= failedMs && failedMs - ms < RECENT_MS
      ? `changed ${humanDuration(Math.max(0, look.nowMs - ms))} ago`
      : undefined;
  const edits: string[] = [];
  for (const [kind, names] of referencesOf(pod))
    for (const object of names.length === 0 ? [] : await look.metadata(kind)) {
      const editedMs = lastEditMs(object);
      const isEdited =
        names.includes(nameOf(object)) && editedMs > Date.parse(object.metadata.creationTimestamp) + 1000;
      if (isEdited && when(editedMs))
        edits.push(`${when(editedMs)}: ${kind.kind} ${nameOf(object)}, which the pod reads`);
    }
  const rollout = await rolloutOf(pod, look);
  const time = rollout && when(rollout.ms);
  if (rollout === undefined || time === undefined) return { evidence: edits, undo: undefined };
  // Undoing the rollout would not restore an object that was edited too.
  return {
    evidence: [`${time}: ${rollout.text}`, ...edits],
    undo: edits.length === 0 ? rollout.undo : undefined,
  };
}

function referencesOf({ spec: { containers, initContainers = [], volumes = [] } }: Pod) {
  const all = [...containers, ...initContainers];
  const whole = all.flatMap(({ envFrom = [] }) => envFrom);
  const keys = all.flatMap(({ env = [] }) => env).flatMap(({ valueFrom }) => valueFrom ?? []);
  const projected = volumes.flatMap((volume) => volume.projected?.sources ?? []);
  const configMaps = [
    ...whole.map(({ configMapRef }) => configMapRef?.name),
    ...keys.map(({ configMapKeyRef }) => configMapKeyRef?.name),
    ...[...volumes, ...projected].map(({ configMap }) => configMap?.name),
  ];
  const secrets = [
    ...whole.map(({ secretRef }) => secretRef?.name),
    ...keys.map(({ secretKeyRef }) => secretKeyRef?.name),
    ...volumes.map(({ secret }) => secret?.secretName),
    ...projected.map(({ secret }) => secret?.name),
  ];
  return [
    [CONFIG_MAPS, configMaps.filter(Boolean)],
    [SECRETS, secrets.filter(Boolean)],
  ] as const;
}

/**
 * Describes the rollout that created the pod, if it is its workload's latest and there was an earlier
 * revision.
 */
async function rolloutOf(pod: Pod, look: Lookup) {
  const owner = controllerOf(pod);
  if (owner === undefined || !/^(Replica|Stateful|Daemon)Set$/.test(owner.kind)) return undefined;
  const isDeployed = owner.kind === 'ReplicaSet';
  const all = await look.list<Revision>(isDeployed ? REPLICA_SETS : REVISIONS);
  const hash = pod.metadata.labels?.['controller-revision-hash'];
  const own = all.find((each) =>
    (isDeployed ? [owner.name] : [hash, `${owner.name}-${hash}`]).includes(nameOf(each)),
  );
  const workload = own && controllerOf(own);
  if (own === undefined || workload === undefined) return undefined;
  const numberOf = ({ revision, metadata }: Revision) =>
    revision ?? Number(metadata.annotations?.['deployment.kubernetes.io/revision']);
  const [latest, ...older] = all
    .filter((each) => controllerOf(each)?.uid === workload.uid)
    .toSorted((a, b) => numberOf(b) - numberOf(a));
  // A revision that still has pods shows whether it works.
  const previous = older.find(({ status }) => status?.replicas) ?? older[0];
  if (latest !== own || previous === undefined) return undefined;
  const specOf = (revision: Revision) => (revision.data ?? revision).spec?.template?.spec;
  // Values other than images are not shown, because they can hold passwords.
  const fields = differences(specOf(previous), specOf(own)).map(({ path, before, after }) =>
    path.at(-1) === 'image' ? `${pathText(path)} from ${String(before)} to ${String(after)}` : pathText(path),
  );
  const { replicas = 0, readyReplicas = 0 } = previous.status ?? {};
  const target = `${workload.kind.toLowerCase()}/${workload.name}`;
  const command = kubectlIn(
    pod.metadata.namespace,
    'rollout',
    'undo',
    target,
    `--to-revision=${numberOf(previous)}`,
  );
  const reason =
    replicas > 0
      ? `Revision ${numberOf(previous)} has ready pods, and`
      : `If revision ${numberOf(previous)} worked,`;
  return {
    ms: Date.parse(own.metadata.creationTimestamp),
    text: `the template of ${workload.kind} ${workload.name}, ${fields.length === 0 ? 'only in its metadata' : `in ${some(fields)}`}`,
    undo:
      fields.length === 0 || readyReplicas < replicas
        ? undefined
        : advise`${reason} you can return to it with ${change('undo-rollout', command)}.`,
  };
}

/** Besides symptoms, these are the failures that a template can cause by itself. */
const OF_TEMPLATE: readonly Cause[] = ['image', 'log', 'memory', 'start'];

export function withRecentChanges(found: Finding, recent: RecentChanges | undefined): Finding {
  if (recent === undefined) return found;
  const extend = (own: Explanation): Explanation => {
    const root = own.link?.inner ?? own;
    const isUndoable =
      root.source === undefined && (CAUSES[own.cause].isSymptom ?? OF_TEMPLATE.includes(own.cause));
    const evidence = [...own.evidence, ...recent.evidence];
    return { ...own, evidence, ...(isUndoable && recent.undo && advise`${own} ${recent.undo}`) };
  };
  if ('outcome' in found)
    return {
      ...found,
      notes: (found.notes ?? []).map((note) => (isWarning(note) && !note.culprit ? extend(note) : note)),
    };
  return found.weight === 'pending' || found.cause === 'starting' || found.cause === 'completed'
    ? found
    : extend(found);
}
