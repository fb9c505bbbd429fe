/** Explains why a deleted object still exists. */
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '@kubelab/api';
import { controllerOf } from '@kubelab/api/owners';
import { isPodTerminal, isTerminating } from '@kubelab/api/pods';
import { claimNamesOf } from '@kubelab/api/volume-match';
import { advise, change, type Steps } from './changes.ts';
import { dependentsOf } from './dependents.ts';
import {
  address,
  type Advice,
  type AnyObject,
  because,
  CHECK_FINALIZER_OWNER,
  CHECK_CONTROLLER,
  type Explanation,
  type Facts,
  kubectl,
  kubectlIn,
  nameOf,
  patchIn,
  some,
  through,
  title,
  wait,
  waitThen,
} from './facts.ts';
import { CLAIMS, isKind, PODS, VOLUMES } from './kinds.ts';
import { lossWarning } from './pods.ts';
import type { Known, Lookup, Rules } from './rules.ts';

const CLAIM_PROTECTION = 'kubernetes.io/pvc-protection';
const VOLUME_PROTECTION = 'kubernetes.io/pv-protection';
const FOREGROUND = 'foregroundDeletion';

/**
 * Maps each finalizer of a built-in Kubernetes controller to the condition that it waits for and the advice
 * for the user.
 */
const FINALIZERS = new Map<string, readonly [until: string, next: Advice]>([
  [CLAIM_PROTECTION, ['no pod uses it', CHECK_CONTROLLER]],
  [VOLUME_PROTECTION, ['no claim is bound to it', CHECK_CONTROLLER]],
  [FOREGROUND, ['the objects that it owns are deleted', CHECK_CONTROLLER]],
  ['orphan', ['the objects that it owns are orphaned', CHECK_CONTROLLER]],
  ['batch.kubernetes.io/job-tracking', ['its Job has counted it', CHECK_CONTROLLER]],
  ['customresourcecleanup.apiextensions.k8s.io', ['all objects of its kind are deleted', wait()]],
  [
    'resource.kubernetes.io/delete-protection',
    [
      'no pod uses its devices',
      'The pods in its `status.reservedFor` still use them. Let those pods finish, or delete them if you no longer need them.',
    ],
  ],
]);

/**
 * Finalizers that guard something that is still in use, or that release storage. Removing one by hand is
 * never suggested.
 */
const PROTECTIVE = /protect|^external-attacher\/|^([^/]+\.)?(kubernetes|k8s)\.io\//;

interface Related {
  /** The pods that use the claim, or the volume's claim. */
  users: readonly Pod[];
  /** The volume of a claim. */
  volume: PersistentVolume | undefined;
}

export const deletionRules: Rules<AnyObject, Related> = {
  async gather(object, look) {
    const name = isKind(look.subject, CLAIMS) && (object as PersistentVolumeClaim).spec?.volumeName;
    const volume = name ? await look.optional(look.cluster.get<PersistentVolume>(VOLUMES, name)) : undefined;
    return { volume, ...(await gatherBlockers(object, look)) };
  },
  explain(facts, awaited) {
    const found = whyHeld(facts, awaited);
    const { spec, status } = facts.object as PersistentVolumeClaim;
    if (!isKind(facts.subject, CLAIMS) || status?.phase !== 'Bound') return found;
    return {
      ...found,
      ...advise`${dataWarning(spec?.volumeName, facts.volume)} ${found}`,
      whenOverdue: undefined,
    };
  },
};

/**
 * WHY-2: describes what happens to a volume's data when its claim is deleted. Assumes data loss if the volume
 * could not be read.
 */
function dataWarning(name: string | undefined, volume: PersistentVolume | undefined): Steps | string {
  const policy = volume?.spec?.persistentVolumeReclaimPolicy;
  if (policy === 'Retain') return `The data of volume ${name} is kept, because its reclaim policy is Retain.`;
  const retain = patchIn(undefined, `pv/${name}`, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  const loss = policy === undefined ? 'may be destroyed' : `is destroyed (reclaim policy ${policy})`;
  return advise`Warning: when the claim is removed, the data of volume ${name} ${loss}.
          To keep it, first run ${change('retain-volume', retain)}.`;
}

async function gatherBlockers(object: AnyObject, look: Lookup) {
  const { finalizers = [], uid } = object.metadata;
  if (finalizers.includes(FOREGROUND)) {
    const blocking = (await dependentsOf(object, look, 'all')).find((each) =>
      each.object.metadata.ownerReferences?.some(
        (owner) => owner.uid === uid && owner.blockOwnerDeletion === true,
      ),
    )?.subject;
    if (blocking !== undefined)
      return { awaited: await look.in(blocking.namespace).about(blocking, blocking.name) };
  }
  const claim = finalizers.includes(VOLUME_PROTECTION)
    ? (object as PersistentVolume).spec?.claimRef
    : finalizers.includes(CLAIM_PROTECTION) && object.metadata;
  if (!claim) return {};
  const pods = (await look.in(claim.namespace).list<Pod>(PODS)).filter(
    (pod) => pod.spec.nodeName !== undefined && claimNamesOf(pod).includes(claim.name ?? ''),
  );
  if (claim !== object.metadata) return { users: pods };
  const users = pods.filter((pod) => !isTerminating(pod));
  return {
    users: users.toSorted((a, b) => Number(isPodTerminal(a)) - Number(isPodTerminal(b))),
    awaited: users.length > 0 ? undefined : await look.about(PODS, pods[0]?.metadata.name),
  };
}

function whyHeld(facts: Known<AnyObject, Related>, awaited?: Explanation): Explanation {
  const { object, users = [] } = facts;
  const { finalizers = [], deletionTimestamp } = object.metadata;
  const since = `deletionTimestamp: ${deletionTimestamp}`;
  const held = [since, `finalizers: ${finalizers.join(', ')}`];
  const waiting = whyAwaited(facts, awaited, ...held);
  if (waiting !== undefined) return waiting;
  const until = (what: string) => `${title(facts)} is stuck in Terminating until ${what}.`;
  const used = users.length === 0 ? undefined : `pods: ${some(users.map(nameOf))}`;
  const { spec, status } = object as PersistentVolume;
  if (finalizers.includes(VOLUME_PROTECTION) && status?.phase === 'Bound') {
    const { namespace, name = '' } = spec?.claimRef ?? {};
    const answer = `${title(facts)} is Terminating, but pods can use it as before until its claim ${namespace}/${name} is deleted.`;
    const remove = change('delete-claim', kubectlIn(namespace, 'delete', 'pvc', name));
    const warning = dataWarning(nameOf(object), object as PersistentVolume);
    const last = used === undefined ? advise`To complete it, run ${remove}.` : 'Pods still use the claim.';
    const next = advise`Keep the claim while you need the volume. ${warning} The deletion cannot be canceled. ${last}`;
    return because('finalizer', answer, [...held, used], next);
  }
  if (finalizers.includes(CLAIM_PROTECTION) && used !== undefined) {
    const owner = users.map((pod) => (isPodTerminal(pod) ? undefined : controllerOf(pod))).find(Boolean);
    const remove = kubectl(facts, 'delete', 'pod', ...users.slice(0, 5).map(nameOf));
    const next =
      owner === undefined
        ? advise`To complete the deletion, run ${change('delete-pod', remove, users.map(lossWarning).find(Boolean))}.`
        : `${owner.kind} ${owner.name} would replace a deleted pod with one that needs the claim too. ` +
          `Remove the volume from the workload, or scale the workload to 0, which stops the application.`;
    return because('finalizer', until('no pod uses it'), [...held, used], next);
  }
  // Prefer a finalizer that no built-in controller removes, because it is more likely to be blocking the
  // deletion.
  const finalizer = finalizers.find((name) => !FINALIZERS.has(name)) ?? finalizers[0];
  if (finalizer === undefined)
    return because('ending', `${title(facts)} is being deleted.`, [since], CHECK_CONTROLLER);
  const known = FINALIZERS.get(finalizer);
  if (known !== undefined) return because('finalizer', until(known[0]), held, known[1]);
  const removed = until(`its finalizer ${finalizer} is removed`);
  if (PROTECTIVE.test(finalizer)) {
    const next =
      'Read the log of the controller that owns it. Do not remove the finalizer: it protects a resource that may still be in use.';
    return because('finalizer', removed, held, next);
  }
  const path = `/metadata/finalizers/${finalizers.indexOf(finalizer)}`;
  const removal = JSON.stringify([
    { op: 'test', path, value: finalizer },
    { op: 'remove', path },
  ]);
  const command = kubectl(facts, 'patch', address(facts), '--type=json', '-p', removal);
  const remove = change('remove-finalizer', command);
  const next = advise`${CHECK_FINALIZER_OWNER} As a last resort, remove it with ${remove}.`;
  return because('finalizer', removed, held, next);
}

/**
 * Explains a deletion that is blocked until another object, `facts.awaited`, has been deleted. `problem`
 * explains what is wrong with that other object, if anything.
 */
export function whyAwaited(
  facts: Facts,
  problem: Explanation | undefined,
  ...evidence: (string | undefined)[]
): Explanation | undefined {
  const { awaited } = facts;
  if (awaited?.object === undefined || awaited.isGone) return undefined;
  const waits = `${title(facts)} is waiting for ${title(awaited)} to be deleted.`;
  if (problem !== undefined && isTerminating(awaited.object)) return through(waits, problem, ...evidence);
  const remove = kubectl(awaited, 'delete', address(awaited), '--dry-run=server');
  const next = waitThen(`${remove} shows whether its deletion is rejected.`);
  return because('ending', waits, evidence, next);
}
