/**
 * DaemonSet controller — runs one pod on every node that matches the set.
 * Reads: daemonsets, nodes, pods, controllerrevisions (cache).
 * Writes: pods, controllerrevisions, daemonsets/status.
 * Invariants
 *   DS-1  at most one live pod of a DaemonSet on a node; none on a node that does not match
 *   DS-2  an update deletes no more available daemon pods than maxUnavailable allows
 *   DS-3  at most BURST_PODS_MAX creates and as many deletes per reconcile
 *   DS-4  with maxSurge, a working daemon pod is only deleted after its replacement on the node has become
 *         available
 */
import { DaemonSet, labelSelectorMatcher, Node, objectKey, semanticEqual } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey, type Result } from '@kubelab/client';
import { type CachedRevision, hashLabelOf, revisionHistory } from '../shared/history.ts';
import { OwnedPods, podFromTemplate } from '../shared/owned-pods.ts';
import type { CachedPod } from '../shared/pods.ts';
import { restAfter } from '../shared/rest.ts';
import { enqueueSelf } from '../shared/watching.ts';
import {
  type DaemonPlan,
  daemonStatus,
  planDaemons,
  REVISION_HASH,
  type CachedDaemonSet,
  targetNode,
  templateForNode,
} from './plan.ts';

const WORKERS = 2;
/**
 * The API server stores the pod template's generation in this DaemonSet annotation. Each pod has the
 * generation in its `POD_GENERATION` label.
 */
const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';
const POD_GENERATION = 'pod-template-generation';

export function daemonSetController(deps: ControllerDeps): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const sets = informers.of(DaemonSet);
  const nodes = informers.of(Node);
  const history = revisionHistory(deps, DaemonSet);
  const ownedPods = new OwnedPods(deps, {
    type: DaemonSet,
    owners: sets,
    matcherOf: (set) => labelSelectorMatcher(set.spec.selector),
  });

  return {
    name: 'daemonset',
    workers: WORKERS,
    watch(enqueue) {
      const wakeAll = () => {
        for (const set of sets.list()) enqueue(objectKey(set));
      };
      enqueueSelf(sets, enqueue);
      history.watch(enqueue);
      ownedPods.watch(enqueue);
      nodes.addHandler({
        onAdd: wakeAll,
        onDelete: wakeAll,
        onUpdate: (old, node) => {
          const isSame =
            semanticEqual(old.spec.taints, node.spec.taints) &&
            semanticEqual(old.metadata.labels, node.metadata.labels);
          if (!isSame) wakeAll();
        },
      });
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey): Promise<Result> {
    const set = sets.get(key);
    if (set === undefined) return done;
    const mayWrite = ownedPods.areMet(set) && set.metadata.deletionTimestamp === undefined;
    const owned = await ownedPods.claim(set);
    const ofPods = new Set(owned.map((pod) => pod.metadata.labels?.[REVISION_HASH]));
    const hasPods = (revision: CachedRevision) => ofPods.has(hashLabelOf(revision));
    const { own, present } = await history.sync(set, hasPods);
    if (present === undefined) return done;
    const hash = hashLabelOf(present);
    let thrown: unknown;
    let retryMs: number | undefined;
    if (mayWrite) {
      const plan = planDaemons(set, nodes.list(), owned, hash, clock.now());
      retryMs = plan.retryMs;
      thrown = await carryOut(set, plan, hash);
    }
    const { status, nextCheckMs } = daemonStatus(set, nodes.list(), owned, hash, clock.now());
    if (!semanticEqual(set.status, status)) await client.updateStatus(DaemonSet, { ...set, status });
    await history.truncate(set, own, (revision) => hasPods(revision) || hashLabelOf(revision) === hash);
    if (thrown !== undefined) throw thrown;
    return restAfter(nodes.list().length, ownedPods.nextCheckMs(set, retryMs, nextCheckMs));
  }

  /** Attempts every write, and returns the first error. */
  async function carryOut(set: CachedDaemonSet, plan: DaemonPlan, hash: string): Promise<unknown> {
    const make = (index: number) => {
      const template = templateForNode(set.spec.template, plan.createOn[index] ?? '', hash);
      const pod = podFromTemplate(set, DaemonSet, template);
      const generation = set.metadata.annotations?.[TEMPLATE_GENERATION];
      if (generation !== undefined)
        pod.metadata.labels = { ...pod.metadata.labels, [POD_GENERATION]: generation };
      return pod;
    };
    for (const pod of plan.ended) reportTerminated(set, pod);
    const createError = await ownedPods.create(set, plan.createOn.length, make);
    const removeError = await ownedPods.remove(set, plan.remove);
    return createError ?? removeError;
  }

  function reportTerminated(set: CachedDaemonSet, pod: CachedPod): void {
    const where = `daemon pod ${pod.metadata.namespace}/${pod.metadata.name} on node ${targetNode(pod)}`;
    if (pod.status?.phase === 'Failed')
      events.event(set, 'Warning', 'FailedDaemonPod', `Found failed ${where}, will try to kill it`);
    else events.event(set, 'Normal', 'SucceededDaemonPod', `Found succeeded ${where}, will try to delete it`);
  }
}
