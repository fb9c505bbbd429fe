/** Why an object that was deleted still exists. */
import type { PersistentVolume, Pod } from '@kubelab/api';
import { isLeaving } from '../objects.ts';
import { dependentsOf } from './dependents.ts';
import {
  address,
  type AnyObject,
  because,
  CHECK_CONTROLLER,
  type Explanation,
  type Facts,
  kubectl,
  kubectlIn,
  nameOf,
  some,
  through,
  title,
} from './facts.ts';
import { PODS } from './kinds.ts';
import { claimsOf, hasFinished } from './pods.ts';
import type { Rules } from './rules.ts';

const CLAIM_PROTECTION = 'kubernetes.io/pvc-protection';
const VOLUME_PROTECTION = 'kubernetes.io/pv-protection';
const FOREGROUND = 'foregroundDeletion';

/** The finalizers of Kubernetes' own controllers: what each waits for, and the next step. */
const FINALIZERS = new Map<string, readonly [until: string, next: string]>([
  [CLAIM_PROTECTION, ['no pod uses it', CHECK_CONTROLLER]],
  [VOLUME_PROTECTION, ['no claim is bound to it', CHECK_CONTROLLER]],
  [FOREGROUND, ['the objects that it owns are deleted', CHECK_CONTROLLER]],
  ['orphan', ['the objects that it owns are orphaned', CHECK_CONTROLLER]],
  ['batch.kubernetes.io/job-tracking', ['its Job has counted it', CHECK_CONTROLLER]],
  ['customresourcecleanup.apiextensions.k8s.io', ['all objects of its kind are deleted', 'Wait.']],
  [
    'resource.kubernetes.io/delete-protection',
    ['no pod uses its devices', 'Delete the pods in its `status.reservedFor`.'],
  ],
]);

export const deletionRules: Rules<AnyObject, { users: readonly string[] }> = {
  async gather(object, look) {
    const { finalizers = [], name, uid } = object.metadata;
    if (finalizers.includes(FOREGROUND)) {
      const blocking = (await dependentsOf(object, look, 'all')).find((each) =>
        each.object.metadata.ownerReferences?.some(
          (owner) => owner.uid === uid && owner.blockOwnerDeletion === true,
        ),
      )?.subject;
      if (blocking !== undefined)
        return { awaited: await look.in(blocking.namespace).about(blocking, blocking.name) };
    }
    if (!finalizers.includes(CLAIM_PROTECTION)) return {};
    const pods = (await look.list<Pod>(PODS)).filter(
      (pod) => pod.spec.nodeName !== undefined && claimsOf(pod).includes(name),
    );
    const users = pods.filter((pod) => !isLeaving(pod));
    return {
      users: users.toSorted((a, b) => Number(hasFinished(a)) - Number(hasFinished(b))).map(nameOf),
      awaited: users.length > 0 ? undefined : await look.about(PODS, pods[0]?.metadata.name),
    };
  },
  explain(facts, awaited) {
    const { object, users = [] } = facts;
    const { finalizers = [], deletionTimestamp } = object.metadata;
    const since = `deletionTimestamp: ${deletionTimestamp}`;
    const held = [since, `finalizers: ${finalizers.join(', ')}`];
    const waiting = whyAwaited(facts, awaited, ...held);
    if (waiting !== undefined) return waiting;
    const until = (what: string) => `${title(facts)} is stuck in Terminating until ${what}.`;
    if (users.length > 0) {
      const remove = kubectl(facts, 'delete', 'pod', ...users.slice(0, 5));
      const next = `Delete those pods with ${remove}. Scale down a workload that would recreate them.`;
      return because('finalizer', until('no pod uses it'), [...held, `pods: ${some(users)}`], next);
    }
    const { spec, status } = object as PersistentVolume;
    if (finalizers.includes(VOLUME_PROTECTION) && status?.phase === 'Bound') {
      const next = `Delete the claim with ${kubectlIn(spec?.claimRef?.namespace, 'delete', 'pvc', spec?.claimRef?.name ?? '')}.`;
      return because('finalizer', until('no claim is bound to it'), held, next);
    }
    // A finalizer that none of Kubernetes' controllers removes is the likelier obstacle.
    const finalizer = finalizers.find((name) => !FINALIZERS.has(name)) ?? finalizers[0];
    if (finalizer === undefined)
      return because('ending', `${title(facts)} is being deleted.`, [since], CHECK_CONTROLLER);
    const known = FINALIZERS.get(finalizer);
    if (known !== undefined) return because('finalizer', until(known[0]), held, known[1]);
    const path = `/metadata/finalizers/${finalizers.indexOf(finalizer)}`;
    const change = JSON.stringify([
      { op: 'test', path, value: finalizer },
      { op: 'remove', path },
    ]);
    const command = kubectl(facts, 'patch', address(facts), '--type=json', '-p', change);
    const next = `Start the controller that owns this finalizer. To skip its cleanup, run ${command}.`;
    return because('finalizer', until(`its finalizer ${finalizer} is removed`), held, next);
  },
};

/** Explains a deletion that waits for `facts.awaited` to be deleted first. `problem` is that object's own. */
export function whyAwaited(
  facts: Facts,
  problem: Explanation | undefined,
  ...evidence: (string | undefined)[]
): Explanation | undefined {
  const { awaited } = facts;
  if (awaited?.object === undefined || awaited.isGone) return undefined;
  const waits = `${title(facts)} is waiting for ${title(awaited)} to be deleted.`;
  if (problem !== undefined && isLeaving(awaited.object)) return through(waits, problem, ...evidence);
  const next = `Wait. If nothing changes, ${kubectl(awaited, 'delete', address(awaited))} deletes it or shows what prevents that.`;
  return because('ending', waits, evidence, next);
}
