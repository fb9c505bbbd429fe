/** Examines the programs in a pod: their logs, sockets, CPU use and the addresses that they call. */
import type { ContainerStatus, Pod } from '@kubelab/api';
import { builtInContainer } from '@kubelab/api/pods';
import { cpuMillis } from '@kubelab/api/quantity';
import type { ListeningSocket } from '../path/sockets.ts';
import { type Call, checkAddresses } from './addresses.ts';
import { CAUSES } from './causes.ts';
import { because, type Explanation, type Facts, type Finding, kubectl, through } from './facts.ts';
import { POD_METRICS } from './kinds.ts';
import { errorsIn, quote, readLog, whyLogged, whySilent } from './logs.ts';
import { isFlapping, runMsOf, START_MS, statusesOf } from './pods.ts';
import type { Known, Lookup } from './rules.ts';

interface Program {
  readonly name: string;
  readonly log: readonly string[];
  readonly calls: readonly Call[];
  /** What is wrong with it. Each answer is a clause about the container. */
  readonly clues: readonly Explanation[];
}

export interface Programs {
  programs: readonly Program[];
  /** Only read if a probe has failed. */
  sockets: readonly ListeningSocket[] | undefined;
}

const REPEATED_ERRORS = 3;

export async function gatherPrograms(pod: Pod, look: Lookup): Promise<Programs & Pick<Facts, 'awaited'>> {
  const programs = [];
  const failing = [];
  for (const container of [...(pod.spec.initContainers ?? []), ...pod.spec.containers]) {
    const { name } = container;
    const status = statusesOf(pod).find((each) => each.name === name);
    const { running, terminated = status?.lastState?.terminated } = status?.state ?? {};
    const isDone = running === undefined && (terminated === undefined || status?.ready === true);
    if (status === undefined || isDone || name === builtInContainer(pod)) continue;
    const hasFailed = running === undefined || isFlapping(status, look.nowMs);
    const { log, earlier } = await readLog(pod, status, hasFailed, look);
    // A ready program has got over an error if it has since logged something else.
    const current = status.ready && !hasFailed ? log.slice(-REPEATED_ERRORS) : log;
    const addresses = await look.optional(checkAddresses(pod, container, current, look));
    const logged = whyLogged(pod, name, current);
    const isRepeated = hasFailed || !status.ready || errorsIn(log).length > 1;
    const clues = [
      logged && { ...logged, weight: isRepeated ? undefined : ('minor' as const) },
      log.length === 0 ? whySilent(pod, name, earlier) : undefined,
      ...(addresses?.wrong ?? []),
      await whyThrottled(pod, status, look),
    ];
    programs.push({
      name,
      log,
      calls: addresses?.calls ?? [],
      clues: clues.filter((clue) => clue !== undefined),
    });
    failing.push(...(addresses?.failing ?? []));
  }
  const isProbed = look.events.some(({ reason }) => reason === 'Unhealthy');
  return {
    programs,
    sockets: isProbed ? await look.sockets(pod) : undefined,
    awaited: await look.firstProblem(failing),
  };
}

interface PodMetrics {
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
  const used = cpuMillis(metrics?.containers.find(({ name }) => name === status.name)?.usage.cpu ?? 0);
  if (cpuMillis(limit) === 0 || used < 0.9 * cpuMillis(limit)) return undefined;
  const next = 'Raise `resources.limits.cpu`, run more replicas, or find out what keeps the program busy.';
  const found = because('cpu', `is throttled at its CPU limit of ${limit}`, [`CPU use: ${used}m`], next);
  // Batch work and a program that is starting are expected to use all the CPU that they get.
  const isExpected = pod.spec.restartPolicy !== 'Always' || runMsOf(status, look.nowMs) < START_MS;
  return isExpected ? { ...found, weight: 'minor' } : found;
}

/** Refines what the pod's status shows. `service` is the problem of a Service that errors in a log mention. */
export function withPrograms(facts: Known<Pod, Programs>, found: Finding, service?: Explanation): Finding {
  const { programs = [], subject } = facts;
  const isCertain = ({ weight }: Explanation) => weight === undefined;
  // In a cycle of dependencies, the last Service cannot tell why it has no endpoints.
  const upstream = service?.cause === 'controller' ? undefined : service;
  const calls = `Pod ${subject.name} cannot reach Service ${facts.awaited?.subject.name}.`;
  if ('cause' in found) {
    const program = programs.find(({ name }) => name === found.container);
    if (program === undefined || !CAUSES[found.cause].isSymptom) return found;
    const clue = program.clues.find(isCertain);
    const evidence = [...new Set([...found.evidence, ...quote(program.log), ...(clue?.evidence ?? [])])];
    // Scripts rely on the cause, so a clue only replaces one that reports no failure.
    const cause = found.cause === 'starting' ? clue?.cause : found.cause;
    if (clue !== undefined)
      return { ...clue, cause: cause ?? clue.cause, answer: `${found.answer} It ${clue.answer}.`, evidence };
    return upstream === undefined
      ? { ...found, evidence }
      : through(calls, upstream, found.answer, ...evidence);
  }
  const all = programs.flatMap(({ name, log, clues }) => {
    const errors = errorsIn(log.slice(-2 * REPEATED_ERRORS));
    const read = `Read ${kubectl(facts, 'logs', subject.name, '-c', name)}.`;
    const noisy = {
      ...because('log', 'keeps logging errors', quote(errors.slice(-1)), read),
      weight: 'minor' as const,
    };
    return [...clues, ...(errors.length < REPEATED_ERRORS ? [] : [noisy])].map((clue) => ({
      ...clue,
      answer: `Container ${name} of pod ${subject.name} ${clue.answer}.`,
    }));
  });
  return (
    all.find(isCertain) ??
    (upstream && through(calls, upstream)) ?? { ...found, notes: [...(found.notes ?? []), ...all] }
  );
}
