/**
 * What Kubernetes promises once the faults have ended. Each function yields what is not yet as it should be.
 */
import {
  ControllerRevision,
  CronJob,
  DaemonSet,
  Deployment,
  Endpoints,
  EndpointSlice,
  getCondition,
  isPodReady,
  isPodTerminal,
  Job,
  type KubeObject,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  ResourceQuota,
  Service,
  StatefulSet,
} from '@kubelab/api';
import { isNodeDnsDeployment } from '@kubelab/api/cluster-dns';
import { NAMESPACE } from '../manifests.ts';
import { nameOf, type State } from '../state.ts';
import type { SimNode } from '../world/node.ts';
import { allocatedValues } from './safety.ts';

type Problems = Generator<string>;

export async function problemsOf(state: State, nodes: readonly SimNode[]): Promise<string[]> {
  const problems: string[] = [];
  for (const node of nodes) {
    const running = (await node.running()).map(({ pod }) => `${pod.name} ${pod.uid}`);
    problems.push(...nodeProblems(state, node.name, running));
  }
  return [
    ...problems,
    ...leftovers(state),
    ...workloads(state, nodes),
    ...jobs(state),
    ...services(state),
    ...accounts(state),
  ];
}

/** Compares two values. The order of a list does not matter. */
function* expect(object: KubeObject | string, what: string, actual: unknown, wanted: unknown): Problems {
  const [is, should] = [actual, wanted].map((value) =>
    JSON.stringify(Array.isArray(value) ? value.map(String).toSorted() : (value ?? 0)),
  );
  if (is !== should)
    yield `${typeof object === 'string' ? object : nameOf(object)}: ${what} is ${is}, not ${should}`;
}

const live = (pods: readonly Pod[]) => pods.filter((pod) => !isPodTerminal(pod));
const names = (objects: readonly KubeObject[]) => objects.map(({ metadata }) => metadata.name);
const labelled = (state: State, app?: string) =>
  live(state.all(Pod)).filter(({ metadata }) => metadata.labels?.['app'] === app);

function* nodeProblems(state: State, name: string, running: readonly string[]): Problems {
  const node = state.named(Node, name);
  yield* expect(name, 'Ready', getCondition(node?.status?.conditions, 'Ready')?.status, 'True');
  yield* expect(name, 'taints', node?.spec.taints?.map(({ key }) => key) ?? [], []);
  const pods = live(state.all(Pod)).filter(({ spec }) => spec.nodeName === name);
  yield* expect(
    name,
    'running',
    running,
    pods.map(({ metadata }) => `${metadata.name} ${metadata.uid}`),
  );
}

function* leftovers(state: State): Problems {
  const namespaces = names(state.all(Namespace));
  for (const object of state.byUid.values()) {
    const { deletionTimestamp, namespace, ownerReferences = [], name } = object.metadata;
    // A claim is protected for as long as a pod uses it.
    const isProtected =
      object.kind === 'PersistentVolumeClaim' && state.named(Pod, name.replace('data-', ''))?.spec.nodeName;
    if (deletionTimestamp !== undefined && !isProtected) yield `${nameOf(object)} is stuck in Terminating`;
    if (namespace !== undefined && !namespaces.includes(namespace))
      yield `${nameOf(object)} has outlived its namespace`;
    if (deletionTimestamp === undefined && ownerReferences.some(({ uid }) => !state.byUid.has(uid)))
      yield `${nameOf(object)} has outlived its owner`;
  }
  for (const volume of state.all(PersistentVolume)) {
    const uid = volume.spec?.claimRef?.uid;
    if (uid !== undefined && !state.byUid.has(uid)) yield `${nameOf(volume)} has outlived its claim`;
    yield* expect(volume, 'phase', volume.status?.phase, uid === undefined ? 'Available' : 'Bound');
    const claim = state.byUid.get(uid ?? '') as PersistentVolumeClaim | undefined;
    if (claim !== undefined) yield* expect(claim, 'volumeName', claim.spec?.volumeName, volume.metadata.name);
  }
  yield* expect(
    'etcd',
    'the list of reserved addresses and ports',
    [...state.reservations].map((key) => key.split('/').at(-1)),
    allocatedValues(state),
  );
}

function* workloads(state: State, nodes: readonly SimNode[]): Problems {
  function* rolledOut(
    owner: Deployment | StatefulSet | DaemonSet,
    pods: readonly Pod[],
    count: number | undefined,
    fields: string[],
  ): Problems {
    yield* expect(owner, 'the number of pods', pods.length, count);
    yield* expect(owner, 'observedGeneration', owner.status?.observedGeneration, owner.metadata.generation);
    yield* expect(owner, 'the list of its pods', names(pods), names(labelled(state, owner.metadata.name)));
    for (const field of fields) yield* expect(owner, field, Reflect.get(owner.status ?? {}, field), count);
    for (const pod of pods)
      yield* expect(
        pod,
        'version',
        pod.metadata.annotations?.['version'],
        owner.spec.template.metadata?.annotations?.['version'],
      );
  }
  for (const pod of live(state.all(Pod))) yield* expect(pod, 'Ready', isPodReady(pod), true);
  const counts = ['replicas', 'readyReplicas', 'updatedReplicas', 'availableReplicas'];
  for (const deployment of state.all(Deployment)) {
    // The replicas of this Deployment are the nodes' DNS servers, not pods.
    if (isNodeDnsDeployment(deployment)) continue;
    const pods = state.ownedBy(deployment, ReplicaSet).flatMap((set) => live(state.ownedBy(set, Pod)));
    yield* rolledOut(deployment, pods, deployment.spec.replicas, counts);
  }
  for (const set of state.all(StatefulSet)) {
    const pods = state.ownedBy(set, Pod);
    yield* rolledOut(set, pods, set.spec.replicas, counts);
    yield* expect(
      set,
      'the list of ordinals',
      names(pods),
      pods.map((_, index) => `db-${index}`),
    );
    for (const pod of pods)
      yield* expect(
        pod,
        'its claim',
        state.named(PersistentVolumeClaim, `data-${pod.metadata.name}`)?.status?.phase,
        'Bound',
      );
  }
  for (const set of [...state.all(StatefulSet), ...state.all(DaemonSet)]) {
    const [newest, next] = state.ownedBy(set, ControllerRevision).toSorted((a, b) => b.revision - a.revision);
    if (next !== undefined && newest?.revision === next.revision)
      yield `${nameOf(set)} has two newest revisions`;
  }
  for (const set of state.all(DaemonSet)) {
    const pods = state.ownedBy(set, Pod);
    yield* rolledOut(set, pods, nodes.length, ['numberReady', 'numberAvailable', 'updatedNumberScheduled']);
    yield* expect(
      set,
      'the list of nodes',
      pods.map(({ spec }) => spec.nodeName),
      nodes.map(({ name }) => name),
    );
  }
}

function* jobs(state: State): Problems {
  const is = (job: Job, type: string) => getCondition(job.status?.conditions, type)?.status === 'True';
  for (const job of state.all(Job)) {
    if (is(job, 'Complete') === is(job, 'Failed')) yield `${nameOf(job)} must be either Complete or Failed`;
    if (is(job, 'Complete') && (job.status?.succeeded ?? 0) < (job.spec.completions ?? 1))
      yield `${nameOf(job)} completed too early`;
    yield* expect(job, 'active', job.status?.active, 0);
  }
  for (const pod of state.all(Pod)) yield* expect(pod, 'finalizers', pod.metadata.finalizers ?? [], []);
  for (const cron of state.all(CronJob)) {
    yield* expect(cron, 'the number of active Jobs', cron.status?.active?.length, 0);
    const kept = state.ownedBy(cron, Job).filter((job) => is(job, 'Complete'));
    if (kept.length > (cron.spec.successfulJobsHistoryLimit ?? 3))
      yield `${nameOf(cron)} keeps too many Jobs`;
  }
}

function* services(state: State): Problems {
  for (const service of state.all(Service, NAMESPACE)) {
    const wanted = labelled(state, service.spec.selector?.['app']).map(({ status }) => status?.podIP);
    const endpoints = state.ownedBy(service, EndpointSlice).flatMap((slice) => slice.endpoints ?? []);
    // An endpoint may appear in more than one slice.
    const listed = new Set(
      endpoints.map(({ addresses, conditions }) => (conditions?.ready === true ? addresses[0] : 'unready')),
    );
    yield* expect(service, 'the content of its EndpointSlices', [...listed], wanted);
    const subsets = state.named(Endpoints, service.metadata.name)?.subsets ?? [];
    yield* expect(
      service,
      'the content of its Endpoints',
      subsets.flatMap(({ addresses = [] }) => addresses.map(({ ip }) => ip)),
      wanted,
    );
  }
}

function* accounts(state: State): Problems {
  for (const quota of state.all(ResourceQuota)) {
    const used = quota.status?.used ?? {};
    yield* expect(quota, 'the usage of pods', Number(used['pods']), live(state.all(Pod, NAMESPACE)).length);
    yield* expect(
      quota,
      'the usage of Services',
      Number(used['services']),
      state.all(Service, NAMESPACE).length,
    );
  }
  for (const budget of state.all(PodDisruptionBudget)) {
    const healthy = labelled(state, budget.metadata.name).length;
    yield* expect(budget, 'disruptionsAllowed', budget.status?.disruptionsAllowed, Math.max(0, healthy - 1));
  }
}
