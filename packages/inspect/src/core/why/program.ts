/** Examines the programs in a pod: their logs, sockets, CPU use and the addresses that they call. */
import type { ContainerStatus, KubeObject, Pod, Service } from '@kubelab/api';
import { builtInContainer, DECLARED_USAGE, isMemberPod, isPodReady } from '@kubelab/api/pods';
import { cpuMillis } from '@kubelab/api/quantity';
import type { ListeningSocket } from '../path/sockets.ts';
import { type Call, checkAddresses } from './addresses.ts';
import { CAUSES } from './causes.ts';
import {
  because,
  type Explanation,
  type Facts,
  type Finding,
  isWarning,
  kubectlIn,
  type Subject,
  through,
} from './facts.ts';
import { EXEC_FORMAT, explainExecFormat } from './image.ts';
import { POD_METRICS, PODS, SERVICES } from './kinds.ts';
import { currentErrors, type Errors, quote, readLog, whyLogged } from './logs.ts';
import { whyNoSpace } from './no-space.ts';
import { isSystemPod } from './own-objects.ts';
import { isFlapping, oldest, runMsOf, selecting, START_MS, statusesOf, templateOf } from './pods.ts';
import { type Known, type Lookup, subjectOf } from './rules.ts';
import { whySubPath } from './sub-path.ts';

interface Program {
  readonly name: string;
  readonly log: readonly string[];
  readonly calls: readonly Call[];
  /** What is wrong with it. Each answer is a clause about the container. */
  readonly clues: readonly Explanation[];
  readonly errors: Errors | undefined;
  /** The errors of a server that it calls, if it has errors itself. */
  readonly server: Explanation | undefined;
}

export interface Programs {
  programs: readonly Program[];
  /** Only read if a probe has failed. */
  sockets: readonly ListeningSocket[] | undefined;
  /** If the pod fails a probe: the name of a ready pod from the same template. */
  readyReplica: string | undefined;
}

const SERVERS_MAX = 5;
const UNREACHABLE = /TLS handshake|timed out|connection (refused|reset)|ECONN|failed to reach/;

export async function gatherPrograms(pod: Pod, look: Lookup): Promise<Programs & Pick<Facts, 'awaited'>> {
  const programs: Program[] = [];
  const failing = [];
  for (const container of [...(pod.spec.initContainers ?? []), ...pod.spec.containers]) {
    const { name } = container;
    const status = statusesOf(pod).find((each) => each.name === name);
    const { running, terminated = status?.lastState?.terminated } = status?.state ?? {};
    const isDone = running === undefined && (terminated === undefined || status?.ready === true);
    if (status === undefined || isDone || name === builtInContainer(pod)) continue;
    const hasFailed = running === undefined || isFlapping(status, look.nowMs);
    const lines = await readLog(pod, status, hasFailed, look);
    const log = lines.map(({ text }) => text);
    const isWorking = status.ready && !hasFailed;
    // A container that is ready again after a restart may have new errors.
    const latest = status.ready && hasFailed ? await readLog(pod, status, false, look) : lines;
    // The cluster's own pods start together, so at first they cannot reach each other.
    const isOfStart = ({ text, ms }: (typeof lines)[number]) =>
      isSystemPod(pod) && runMsOf(status, ms) < START_MS && UNREACHABLE.test(text);
    const telling = latest.filter((line) => !isOfStart(line));
    const errors = status.ready ? currentErrors(telling, status, look.nowMs) : undefined;
    const isCurrent = errors !== undefined && isWarning(errors.found);
    const addresses = await look.optional(
      checkAddresses(pod, container, [...(isWorking ? [] : log), ...(isCurrent ? errors.lines : [])], look),
    );
    const relevant = isWorking ? (errors?.lines ?? []) : log;
    const logged =
      whyLogged(pod, name, relevant) ?? (await look.optional(whyNoSpace(pod, container, relevant, look)));
    // A program that has been silent since an error may or may not have recovered.
    const weight =
      !isWorking || errors === undefined || errors.isRepeating ? undefined : isCurrent ? 'warning' : 'note';
    const clues = [
      logged ? ({ ...logged, weight } as const) : errors && { ...errors.found, next: readStep(pod, name) },
      ...(addresses?.wrong ?? []),
      await whyThrottled(pod, status, look),
      await look.optional(whySubPath(pod, container, relevant, look)),
    ];
    const { calls = [], failing: named = [] } = addresses ?? {};
    const called = isCurrent ? calls.flatMap(({ service, isGuess }) => (isGuess ? [] : (service ?? []))) : [];
    programs.push({
      name,
      log,
      calls,
      clues: clues.filter((clue) => clue !== undefined),
      errors,
      server: await look.optional(serverErrors(pod, [...named, ...called], look)),
    });
    failing.push(...(addresses?.failing ?? []));
  }
  const isProbed = look.events.some(({ reason }) => reason === 'Unhealthy');
  return {
    programs,
    sockets: isProbed ? await look.sockets(pod) : undefined,
    readyReplica: isProbed && !isPodReady(pod) ? await look.optional(readyReplicaOf(pod, look)) : undefined,
    awaited: await look.firstProblem(failing),
  };
}

async function readyReplicaOf(pod: Pod, look: Lookup): Promise<string | undefined> {
  const isReplica = (other: Pod) => templateOf(other) === templateOf(pod) && isPodReady(other);
  return (await look.list<Pod>(PODS)).find(isReplica)?.metadata.name;
}

function readStep({ metadata }: Pod, container: string): string {
  return `Read ${kubectlIn(metadata.namespace, 'logs', metadata.name, '-c', container)}.`;
}

/** Finds a pod behind one of the client's Services that logs errors too. */
async function serverErrors(
  client: Pod,
  services: readonly Subject[],
  look: Lookup,
): Promise<Explanation | undefined> {
  for (const { namespace, name } of services.slice(0, SERVERS_MAX)) {
    const { selector } = (await look.in(namespace).get<Service>(SERVICES, name))?.spec ?? {};
    const pods = selector
      ? await look.in(namespace).list<Pod>(PODS, selecting({ matchLabels: selector }))
      : [];
    const pod = oldest(pods.filter((each) => isPodReady(each) && !isMemberPod(each)));
    if (pod === undefined) continue;
    for (const status of statusesOf(pod).filter(
      (each) => each.state?.running && each.name !== builtInContainer(pod),
    )) {
      const { found } = currentErrors(await readLog(pod, status, false, look), status, look.nowMs) ?? {};
      if (found === undefined || !isWarning(found)) continue;
      const answer =
        `Container ${status.name} of pod ${pod.metadata.name} ${found.answer}. ` +
        `Pod ${client.metadata.name}, which has errors too, calls it through Service ${name}.`;
      return { ...found, answer, next: readStep(pod, status.name), culprit: subjectOf(PODS, pod) };
    }
  }
  return undefined;
}

interface PodMetrics extends KubeObject {
  readonly containers: readonly { readonly name: string; readonly usage: { readonly cpu?: string } }[];
}

export async function whyThrottled(
  pod: Pod,
  status: ContainerStatus,
  look: Lookup,
): Promise<Explanation | undefined> {
  const limit = pod.spec.containers.find(({ name }) => name === status.name)?.resources?.limits?.['cpu'];
  if (limit === undefined || !look.isLive || status.state?.running === undefined) return undefined;
  const metrics = await look.optional(look.get<PodMetrics>(POD_METRICS, pod.metadata.name));
  if (metrics?.metadata.annotations?.[DECLARED_USAGE] !== undefined) return undefined;

  const used = cpuMillis(metrics?.containers.find(({ name }) => name === status.name)?.usage.cpu ?? 0);
  if (cpuMillis(limit) === 0 || used < 0.9 * cpuMillis(limit)) return undefined;
  const next = 'Raise `resources.limits.cpu`, run more replicas, or find out what keeps the program busy.';
  const found = because('cpu', `is throttled at its CPU limit of ${limit}`, [`CPU use: ${used}m`], next);
  // Batch work and a program that is starting are expected to use all the CPU that they get.
  const isExpected = pod.spec.restartPolicy !== 'Always' || runMsOf(status, look.nowMs) < START_MS;
  return isExpected ? { ...found, weight: 'note' } : found;
}

/** The runtime reports this error in the container's log, because the process has started by then. */
function whyNotExecutable(
  { node }: Facts,
  { cause }: Explanation,
  { log }: Program,
): Explanation | undefined {
  if (cause !== 'crash' || !EXEC_FORMAT.test(log.at(-1) ?? '')) return undefined;

  const { clause, next } = explainExecFormat(node);
  return because(cause, clause, [], next);
}

/**
 * Refines what the pod's status shows. `service` is the problem of a Service that errors in a log mention.
 */
export function withPrograms(facts: Known<Pod, Programs>, found: Finding, service?: Explanation): Finding {
  const { programs = [], subject } = facts;
  const isCertain = (clue: Explanation) => clue.weight === undefined && !isWarning(clue);
  // In a cycle of dependencies, the last Service cannot tell why it has no endpoints.
  const upstream = service?.cause === 'controller' ? undefined : service;
  const calls = `Pod ${subject.name} cannot reach Service ${facts.awaited?.subject.name}.`;
  if ('cause' in found) {
    const program = programs.find(({ name }) => name === found.container);
    if (program === undefined || !CAUSES[found.cause].isSymptom) return found;
    const clue = whyNotExecutable(facts, found, program) ?? program.clues.find(isCertain);
    const server = program.server === undefined ? [] : [program.server.answer, ...program.server.evidence];
    const evidence = [
      ...new Set([...found.evidence, ...quote(program.log), ...(clue?.evidence ?? []), ...server]),
    ];
    // Scripts rely on the cause, so a clue only replaces one that reports no failure.
    const cause = found.cause === 'starting' ? clue?.cause : found.cause;
    if (clue !== undefined)
      return { ...clue, cause: cause ?? clue.cause, answer: `${found.answer} It ${clue.answer}.`, evidence };
    return upstream === undefined
      ? { ...found, evidence }
      : through(calls, upstream, found.answer, ...evidence);
  }
  const all = programs.flatMap(({ name, clues, server }) => [
    ...(server === undefined ? [] : [server]),
    ...clues.map((clue) => ({ ...clue, answer: `Container ${name} of pod ${subject.name} ${clue.answer}.` })),
  ]);
  return (
    all.find(isCertain) ??
    (upstream && through(calls, upstream)) ?? { ...found, notes: [...(found.notes ?? []), ...all] }
  );
}
