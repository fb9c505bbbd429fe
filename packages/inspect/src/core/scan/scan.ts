/**
 * Finds the problems in a namespace or in the whole cluster, with the same rules that explain a single
 * object.
 */
import type { Deployment, Node, Pod, Service } from '@kubelab/api';
import { discoverResources } from '@kubelab/api/discovery';
import { controllerOf } from '@kubelab/api/owners';
import { isMemberPod } from '@kubelab/api/pods';
import { Semaphore } from '@kubelab/component-base/semaphore';
import type { WatchReport } from '../failing-watches.ts';
import { whyDown } from '../why/components.ts';
import { whyEvicted } from '../why/eviction.ts';
import { find } from '../why/explain.ts';
import { type Explanation, type Facts, isProblem, isWarning, type Subject } from '../why/facts.ts';
import { Question, READY_LOGS_MAX, remembering } from '../why/gather.ts';
import * as kinds from '../why/kinds.ts';
import type { Programs } from '../why/program.ts';
import { type Lookup, subjectOf } from '../why/rules.ts';
import { explainWatches } from '../why/watches.ts';
import { whyScaledToZero } from '../why/workloads.ts';
import { type PodCall, withFailedCalls } from './calls.ts';
import {
  bindingsFor,
  type Entry,
  foundationOf,
  groupsOf,
  isScanned,
  needsContent,
  removedPods,
} from './inventory.ts';
import { keyOf, report, type Scan, type Sighting } from './report.ts';
import { type Collection, snapshot } from './snapshot.ts';
import { levelOf, rootOf } from './triage.ts';

const { isKind, NAMESPACES, NODES, PODS } = kinds;

const AT_ONCE = 16;

/**
 * Scans `namespace`, or all namespaces if it is undefined. Rejects if the namespace does not exist or the API
 * does not respond. Without `readText`, it reads only objects, and no logs, sockets or metrics.
 * `watches` comes from the logs of the components, which are not available through the API.
 */
export async function scan(
  source: kinds.Read,
  namespace: string | undefined,
  nowMs: number,
  readText?: kinds.ReadText,
  watches?: Promise<WatchReport>,
): Promise<Scan> {
  const remembered = remembering(source);
  const { resources, failures } = await discoverResources(remembered);
  const scanned = resources.filter((kind) => isScanned(kind, namespace));
  const related = [kinds.EVENTS, kinds.SLICES, kinds.NETWORK_POLICIES, kinds.POD_METRICS];
  const read = remembering(
    snapshot(remembered, [
      ...[...scanned.filter(needsContent), ...related].map((kind): Collection => [kind, namespace]),
      [NODES, undefined],
      [kinds.LEASES, 'kube-node-lease'],
    ]),
  );
  const question = new Question(read, nowMs, readText && remembering(readText));
  const own = { ...NAMESPACES, namespace: undefined, name: namespace ?? '' };
  const look = question.lookup(own).in(namespace);
  const isMissing = async () => (await look.cluster.get(NAMESPACES, own.name)) === undefined;
  if (namespace !== undefined && (await look.optional(isMissing())))
    throw new Error(`Namespace ${namespace} not found`);

  const lists = scanned.map(async (kind) =>
    ((await look.optional(needsContent(kind) ? look.list(kind) : look.metadata(kind))) ?? []).map(
      (object) => ({
        subject: subjectOf(kind, object),
        object,
      }),
    ),
  );
  const entries = (await Promise.all(lists)).flat();
  const nodes = (await look.optional(look.cluster.list<Node>(NODES))) ?? [];
  const pods = entries.filter(({ subject }) => isKind(subject, PODS)).map(({ object }) => object as Pod);
  const around =
    namespace === undefined
      ? []
      : [own, ...(await foundationOf(pods, nodes, look)), ...(await bindingsFor(namespace, look))];
  const groups = [...around.map((subject) => [subject]), ...(await groupsOf(entries, nodes, look))];
  const workloadOf = workloadFinder(entries);
  const calls: PodCall[] = [];
  const turns = new Semaphore(AT_ONCE);
  const examine = async (group: readonly Subject[]) => {
    const facts = group[0] && (await look.optional(question.about(group[0], [])));
    if (facts === undefined || facts.isGone || isNodeDns(facts)) return [];
    const { programs = [], subject: pod } = facts as Facts & Partial<Programs>;
    for (const call of programs.flatMap((each) => each.calls))
      calls.push({ ...call, pod, workload: workloadOf(pod) });
    return sightingsOf(facts, group, workloadOf);
  };
  const examineRemoved = async (pod: Subject) => {
    const facts = await look.optional(question.about(pod, []));
    const isLost = facts?.isGone === true && facts.object && controllerOf(facts.object) === undefined;
    return isLost && whyEvicted(facts as Facts<Pod>) ? sightingsOf(facts, [pod], workloadOf) : [];
  };
  const removed = await removedPods(pods, look);
  const sightings = await Promise.all([
    components(look),
    ...removed.map((pod) => turns.run(() => examineRemoved(pod))),
    ...groups.map((group) => turns.run(() => examine(group))),
  ]);
  const isOutside = (service: Subject) => namespace !== undefined && service.namespace !== namespace;
  const outside = new Map(
    calls.flatMap(({ service }) => (service && isOutside(service) ? [[keyOf(service), service]] : [])),
  );
  for (const service of outside.values()) sightings.push(await examine([service]));
  const readyLogs = question.readyLogs.size;
  const logs =
    readyLogs > READY_LOGS_MAX ? `logs (of ${READY_LOGS_MAX} of ${readyLogs} ready containers)` : 'logs';
  const off = switchedOff(entries);
  const seen = sightings
    .flat()
    .map(
      (each): Sighting =>
        each.found.cause === 'workload' && off.has(each.subject.namespace)
          ? { ...each, level: 'notes' }
          : each,
    );
  const all = await withFailedCalls(seen, readText ? calls : [], look, {
    read: remembered,
    unread: question.unread,
  });
  const watched = await watches;
  return report([...all, ...watchSightings(watched, all, nowMs)], {
    namespace,
    hasWorkloads: entries.some(({ subject }) =>
      [PODS, ...kinds.WORKLOADS].some((kind) => isKind(subject, kind)),
    ),
    examined:
      `${entries.length} object${entries.length === 1 ? ' with its' : 's with their'} ` +
      `${readText ? `events, ${logs}, listening ports and configured addresses` : 'events'}, ` +
      'the nodes and the control plane',
    unchecked:
      `whether the applications answer correctly, because no request was sent; ` +
      (readText ? 'addresses in Secrets, files and code' : 'logs, listening ports and addresses') +
      (watched === undefined || watched.isPartial
        ? `; the watches of ${watched ? 'upstream ' : ''}components`
        : '') +
      (groups.some((group) => group.length > 1) ? '; further replicas in the same state' : ''),
    unread: [
      ...failures.map((each) => `cannot discover ${each.groupVersion}: ${each.message}`),
      ...question.unread,
      ...(watched?.unread ?? []),
    ],
  });
}

/** Without a selector, kube-dns lists the Ready nodes, which are examined anyway. Hollow nodes run no DNS. */
function isNodeDns({ subject, object }: Facts): boolean {
  const isDns =
    isKind(subject, kinds.SERVICES) && subject.namespace === 'kube-system' && subject.name === 'kube-dns';
  return isDns && (object as Service).spec?.selector === undefined;
}

async function components(look: Lookup): Promise<Sighting[]> {
  const all = [
    await look.optional(
      whyDown('controller-manager', 'workloads, Services and claims are not kept up to date', look),
    ),
    await look.optional(whyDown('scheduler', 'new pods stay Pending', look)),
  ];
  return all.flatMap((found, index) => {
    if (found?.culprit === undefined) return [];
    const name = index === 0 ? 'kube-controller-manager' : 'kube-scheduler';
    const affected = found.link === undefined ? [] : [{ ...kinds.LEASES, namespace: 'kube-system', name }];
    return {
      level: 'problems',
      subject: found.culprit,
      found: found.link?.inner ?? found,
      affected,
      isDirect: true,
    };
  });
}

function watchSightings(
  watched: WatchReport | undefined,
  others: readonly Sighting[],
  nowMs: number,
): Sighting[] {
  // SCAN-1: a broken conversion webhook also makes the watches of its custom resources fail.
  const isConversionFound = others.some(({ found }) => found.cause === 'conversion');
  const failing = (watched?.failing ?? []).filter(
    ({ error }) => !(isConversionFound && error.includes('conversion webhook')),
  );
  return [...explainWatches(failing, nowMs)].map(([name, found]) => ({
    level: 'problems',
    subject: { group: '', version: '', resource: '', kind: 'Component', namespace: undefined, name },
    found,
    affected: [],
    isDirect: true,
  }));
}

/** Returns a function that finds the workload that a user would edit to change an object. */
function workloadFinder(entries: readonly Entry[]): (subject: Subject) => Subject {
  const byKey = new Map(entries.map((entry) => [keyOf(entry.subject), entry.object]));
  const ownerOf = (subject: Subject) => {
    const object = byKey.get(keyOf(subject));
    const owner = object && /^(Pod|ReplicaSet|Job)$/.test(subject.kind) ? controllerOf(object) : undefined;
    const kind = kinds.WORKLOADS.find((each) => each.kind === owner?.kind);
    return kind && owner ? { ...kind, namespace: subject.namespace, name: owner.name } : subject;
  };
  return (subject) => ownerOf(ownerOf(subject));
}

function isScalable({ subject }: Pick<Entry, 'subject'>): boolean {
  return [kinds.DEPLOYMENTS, kinds.STATEFUL_SETS].some((kind) => isKind(subject, kind));
}

/**
 * SCAN-2: one workload may have 0 replicas by mistake, but a namespace in which several have, and none runs,
 * is switched off.
 */
function switchedOff(entries: readonly Entry[]): Set<string | undefined> {
  const byNamespace = Map.groupBy(entries.filter(isScalable), ({ subject }) => subject.namespace);
  const isOff = (all: readonly Entry[]) =>
    all.length > 1 && all.every(({ object }) => (object as Deployment).spec.replicas === 0);
  return new Set([...byNamespace].filter(([, all]) => isOff(all)).map(([namespace]) => namespace));
}

function scaledToZero(facts: Facts): Explanation[] {
  if (!isScalable(facts) || (facts.object as Deployment | undefined)?.spec.replicas !== 0) return [];
  return [whyScaledToZero(facts)];
}

function sightingsOf(
  facts: Facts,
  group: readonly Subject[],
  workloadOf: (of: Subject) => Subject,
): Sighting[] {
  const own = find(facts);
  const workload = workloadOf(facts.subject);
  if (!isProblem(own))
    return [...(('notes' in own && own.notes) || []), ...scaledToZero(facts)].map((found) => ({
      level: isWarning(found) ? 'warnings' : 'notes',
      subject: found.culprit === undefined ? workload : workloadOf(found.culprit),
      found,
      affected: found.culprit === undefined ? [] : [workload],
      isDirect: true,
    }));
  const root = rootOf({ facts, found: own });
  // The advice for a failed Job adds how to run it again.
  const found =
    facts.subject.kind === 'Job' ? { ...root.found, next: own.next, changes: own.changes } : root.found;
  const subject = found.culprit ?? workloadOf(root.facts.subject);
  const isDirect = root.facts === facts && found.culprit === undefined;
  const isStandIn = isKind(facts.subject, PODS) && isMemberPod(facts.object as Pod);
  const affected = isStandIn || isKind(facts.subject, NAMESPACES) ? [] : [workload, ...group];
  return [{ level: levelOf(root, facts), subject, found, affected, isDirect }];
}
