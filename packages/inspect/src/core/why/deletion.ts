/** Why an object that was deleted is still there. Pure. */
import type { Namespace, Pod } from '@kubelab/api';
import {
  address,
  type AnyObject,
  because,
  type Explanation,
  type Facts,
  kubectl,
  said,
  through,
  title,
} from './facts.ts';
import { whyNodeIsSilent } from './pod.ts';

/** The finalizers of Kubernetes' own controllers: what each waits for, and the next step. */
const FINALIZERS = new Map<string, readonly [until: string, next: string]>([
  ['kubernetes.io/pvc-protection', ['no pod uses it', 'Delete those pods.']],
  ['kubernetes.io/pv-protection', ['no claim is bound to it', 'Delete the claim in its `spec.claimRef`.']],
  ['foregroundDeletion', ['the objects that it owns are gone', 'Ask why they do not go.']],
  [
    'orphan',
    ['the objects that it owns are released', '`kubelab status` shows whether a controller manager runs.'],
  ],
  [
    'batch.kubernetes.io/job-tracking',
    ['its Job has counted it', '`kubelab status` shows whether a controller manager runs.'],
  ],
  [
    'customresourcecleanup.apiextensions.k8s.io',
    ['all objects of its kind are gone', 'Ask why they do not go.'],
  ],
  [
    'resource.kubernetes.io/delete-protection',
    ['no pod has its devices', 'Delete the pods in its `status.reservedFor`.'],
  ],
]);

/** `awaited` explains an object that has to go first. */
export function whyStays(facts: Facts, object: AnyObject, awaited?: Explanation): Explanation {
  const { finalizers = [], deletionTimestamp } = object.metadata;
  const since = `deletionTimestamp: ${deletionTimestamp}`;
  const ending =
    facts.subject.kind === 'Pod' ? whyPodStays(facts as Facts<Pod>, object as Pod, since) : undefined;
  if (ending !== undefined) return ending;
  const troubles = facts.subject.kind === 'Namespace' ? troublesOf(object as Namespace) : [];
  const evidence = troubles.map(({ type, message }) => said(`condition ${type}`, message));
  if (awaited !== undefined)
    return through(`${title(facts)} waits for another object.`, awaited, ...evidence);
  if (troubles.some(({ type }) => type === 'NamespaceDeletionDiscoveryFailure')) {
    const answer = `${title(facts)} cannot be emptied while an API group does not answer.`;
    return because(
      'api-group',
      answer,
      evidence,
      'Mend or delete what `kubectl get apiservices` shows as not available.',
    );
  }
  // One that none of Kubernetes' controllers removes is the likelier obstacle.
  const finalizer = finalizers.find((name) => !FINALIZERS.has(name)) ?? finalizers[0];
  if (finalizer === undefined || troubles.length > 0) {
    const next = 'Wait. `kubelab status` shows whether a controller manager runs.';
    return because('ending', `${title(facts)} is being removed.`, [since, ...evidence], next);
  }
  const users = (facts.pods ?? []).map(({ metadata }) => metadata.name).slice(0, 5);
  const held = [
    since,
    `finalizers: ${finalizers.join(', ')}`,
    users.length > 0 ? `pods: ${users.join(', ')}` : undefined,
  ];
  const known = FINALIZERS.get(finalizer);
  if (known !== undefined)
    return because('finalizer', `${title(facts)} stays until ${known[0]}.`, held, known[1]);
  const path = `/metadata/finalizers/${finalizers.indexOf(finalizer)}`;
  const patch = JSON.stringify([
    { op: 'test', path, value: finalizer },
    { op: 'remove', path },
  ]);
  const remove = kubectl(facts, 'patch', address(facts), '--type=json', '-p', patch);
  const next = `Start the controller that it belongs to. To go without that one's clean-up: ${remove}.`;
  return because(
    'finalizer',
    `${title(facts)} stays until its finalizer ${finalizer} is removed.`,
    held,
    next,
  );
}

export function troublesOf({ status }: Namespace) {
  return (status?.conditions ?? []).filter((condition) => condition.status === 'True');
}

/** Undefined once the kubelet has confirmed the pod's end, which sets its grace period to zero. */
function whyPodStays(facts: Facts<Pod>, { metadata }: Pod, since: string): Explanation | undefined {
  const seconds = metadata.deletionGracePeriodSeconds ?? 0;
  if (seconds === 0) return undefined;
  const silent = whyNodeIsSilent(facts);
  if (silent !== undefined)
    return through(`The end of pod ${metadata.name} cannot be confirmed.`, silent, since);
  const answer = `${title(facts)} was deleted, and its containers have ${seconds} s to end.`;
  return because('ending', answer, [since], 'Wait. A program that ends on SIGTERM goes sooner.');
}
