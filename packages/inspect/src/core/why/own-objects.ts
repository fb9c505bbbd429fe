/**
 * WHY-4: `why` does not advise editing an object that kubelab created, unless that undoes a change of the
 * user's.
 */
import type { OwnerReference, Pod } from '@kubelab/api';
import { controllerOf } from '@kubelab/api/owners';
import { builtInContainer } from '@kubelab/api/pods';
import type { Cause } from './causes.ts';
import { type Action, advise, type Steps } from './changes.ts';
import { type AnyObject, chainOf, type Explanation, type Facts, kubectl, lastEditMs } from './facts.ts';
import { DAEMON_SETS, DEPLOYMENTS, isKind, PODS, REPLICA_SETS } from './kinds.ts';
import { INSTALL_CNI_STEP } from './node.ts';
import type { Lookup } from './rules.ts';

/** The causes whose usual fix is an edit of the object itself. */
const FIXED_BY_EDIT: ReadonlySet<Cause> = new Set<Cause>([
  'configmap',
  'cpu',
  'crash',
  'dns',
  'image',
  'memory',
  'no-nodes',
  'permission',
  'port',
  'port-conflict',
  'probe',
  'selector',
  'start',
  'storage-limit',
  'surge',
  'unschedulable',
]);
const OF_OTHER_OBJECTS: ReadonlySet<Action> = new Set<Action>(['remove-taint', 'start-member', 'uncordon']);
const OWN_SERVICES = ['Service kube-system/kube-dns', 'Service default/kubernetes'];

/** Whether the pod runs a part of the cluster itself. Such a pod reaches the other parts without Services. */
export function isSystemPod({ metadata: { namespace, labels = {}, annotations = {} } }: Pod): boolean {
  const isAddon = ['kube-dns', 'kube-proxy'].includes(labels['k8s-app'] ?? '');
  return namespace === 'kube-system' && (isAddon || 'kubelab.dev/member' in annotations);
}

/** Finds out whether kubelab created the object that `look` is about, or the workload that it belongs to. */
export async function originOf(object: AnyObject, look: Lookup): Promise<Facts['origin']> {
  let { kind } = look.subject;
  let top: AnyObject | undefined = object;
  if (isKind(look.subject, PODS)) {
    if (!isSystemPod(object as Pod) && builtInContainer(object) === undefined) return undefined;
    // The API does not show whether the file has been edited.
    if (controllerOf(object)?.kind === 'Node')
      return { name: 'the manifest of this static pod', isUnchanged: false };

    for (const type of [REPLICA_SETS, DEPLOYMENTS, DAEMON_SETS]) {
      const owner: OwnerReference | undefined = top && controllerOf(top);
      if (owner?.kind === type.kind) [kind, top] = [type.kind, await look.get<AnyObject>(type, owner.name)];
    }
  }
  if (top === undefined) return undefined;

  const { namespace, name, labels = {}, generation, creationTimestamp } = top.metadata;
  if (!('kubernetes.io/bootstrapping' in labels) && !OWN_SERVICES.includes(`${kind} ${namespace}/${name}`))
    return undefined;
  const isUnchanged =
    generation === undefined ? lastEditMs(top) <= Date.parse(creationTimestamp) + 1000 : generation === 1;
  return { name: `${kind} ${name}`, isUnchanged };
}

/** Replaces the advice to edit an object that kubelab created. */
export function withoutOwnEdits(facts: Facts, found: Explanation): Explanation {
  const { origin } = facts;
  const isAboutOther = chainOf(found).some(({ source }) => source);
  const isHarmless = ['Read ', 'Create it', INSTALL_CNI_STEP].some((start) => found.next.startsWith(start));
  if (origin === undefined || !FIXED_BY_EDIT.has(found.cause) || isAboutOther || isHarmless) return found;

  const isRunning = isKind(facts.subject, PODS) && (facts.object as Pod).status?.phase === 'Running';
  const log = isRunning ? `read ${kubectl(facts, 'logs', facts.subject.name)}, and ` : '';
  const check = found.culprit?.kind === 'Node' ? `why node/${found.culprit.name}` : 'status';
  const elsewhere = `${log}check \`kubelab ${check}\` and what you have changed in the cluster or on its nodes.`;
  if (!origin.isUnchanged) {
    const next = `kubelab created ${origin.name}. If you have not edited it, leave it as it is, ${elsewhere}`;
    return { ...found, next: `${next} If you have: ${found.next}` };
  }

  const steps = (found.changes ?? [])
    .filter(({ action }) => OF_OTHER_OBJECTS.has(action))
    .reduce(
      (all: Steps, each) => advise`${all} A possible fix is ${each}.`,
      advise`${origin.name} has not changed since kubelab created it, so do not edit it. Instead, ${elsewhere}`,
    );
  return { ...found, ...steps };
}
