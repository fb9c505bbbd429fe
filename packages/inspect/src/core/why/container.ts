/** Explains why a container in a pod is not ready. */
import type { ContainerStateTerminated, ContainerStatus, Pod } from '@kubelab/api';
import { humanDuration } from '@kubelab/api/age';
import { getCondition } from '@kubelab/api/conditions';
import { imagePullsOf } from '@kubelab/api/image-pulls';
import { classifyPullError } from '@kubelab/api/pull-error';
import { describePull, imageWaitOf } from '../image-wait.ts';
import type { Cause } from './causes.ts';
import { advise, change } from './changes.ts';
import { PATIENCE_MS } from './elapsed.ts';
import {
  because,
  eventText,
  type Explanation,
  type Facts,
  findEvent,
  kubectl,
  said,
  wait,
  waitOr,
} from './facts.ts';
import { EXEC_FORMAT, explainExecFormat, explainPullError, IMAGE_STEPS, imageNotes } from './image.ts';
import { CONFIG_MAPS, SECRETS } from './kinds.ts';
import { isFlapping, isPlannedExit, lengthMsOf, runMsOf, START_MS, statusesOf } from './pods.ts';
import { probeFault, type ProbeType } from './probe.ts';
import type { Programs } from './program.ts';
import type { Lookup } from './rules.ts';

/** Exit codes after SIGKILL and SIGTERM. */
const KILLED = new Set([137, 143]);

/**
 * Tries one explanation after another, in the order in which a container gets stuck on its way to being
 * ready.
 */
export function whyContainer(facts: Facts<Pod>, status: ContainerStatus): Explanation {
  const found =
    whyNoImage(facts, status) ??
    whyRejectedByRuntime(facts, status) ??
    whyNotCreated(facts, status) ??
    whyDown(facts, status) ??
    whyInitRuns(facts, status) ??
    whyKilledRecently(facts, status) ??
    whyProbeFails(facts, status) ??
    whyStarting(facts, status);
  const notes = imageNotes(containerOf(facts, status.name).own);
  return {
    ...found,
    evidence: [...found.evidence, ...notes.flatMap(({ answer, evidence }) => [answer, ...evidence])],
  };
}

function whyNoImage(facts: Facts<Pod>, status: ContainerStatus): Explanation | undefined {
  const { name } = status;
  const { reason = '', message } = status.state?.waiting ?? {};
  const imageStep = IMAGE_STEPS[reason === 'ImagePullBackOff' ? 'ErrImagePull' : reason];
  if (imageStep === undefined) return undefined;

  const { who, spec = { name }, own } = containerOf(facts, name);
  const event = findEvent(own, ['Failed'], /^Failed to pull/);
  const error = `${message} ${event?.message}`;
  const state = said(`state ${reason}`, message);

  // The state shows the last error until a retry has finished. A download that stalls also receives some
  // bytes.
  const pulls = own.events[0]?.reason === 'Pulling' ? imagePullsOf(facts.node) : [];
  const retry = describePull(pulls, spec.image);
  const isArriving = pulls.some(({ image, bytes = 0 }) => image === spec.image && bytes > 0);
  if (retry !== undefined && isArriving && classifyPullError(spec.image ?? '', error) !== 'stalled')
    return waitingForImage(facts, retry, `earlier attempt, ${state}`);

  const known = reason.includes('ImagePull') ? explainPullError(facts, spec, error) : undefined;
  return because(
    'image',
    `${who} cannot get its image "${spec.image}". ${known?.reason ?? ''}`.trim(),
    [state, retry && `retry: ${retry}`, eventText(findEvent(facts, ['FailedToRetrieveImagePullSecret']))],
    known?.next ?? imageStep,
  );
}

/**
 * A long download is not a fault, so the advice to wait does not expire. The kubelet fails one that stalls.
 */
function waitingForImage(facts: Facts<Pod>, progress: string, evidence?: string): Explanation {
  const answer = `Pod ${facts.subject.name} is waiting for an image on node ${facts.node?.metadata.name}: ${progress}.`;
  const next =
    'Wait. A node pulls one image at a time by default, and finishes a pull even if its pod is deleted.';
  return { ...because('starting', answer, [evidence], next), weight: 'pending', isIndependent: true };
}

function whyRejectedByRuntime(facts: Facts<Pod>, { name, state }: ContainerStatus): Explanation | undefined {
  const { reason = '', message } = state?.waiting ?? {};
  if (!/^(CreateContainer\w*|RunContainer|PostStartHook)Error$/.test(reason)) return undefined;

  const evidence = said(`state ${reason}`, message);
  return missingObject(facts, message, evidence) ?? whyNotStarted(facts, name, message, evidence);
}

/** Explains a container that is not running after an exit, or that is between two of many restarts. */
function whyDown(facts: Facts<Pod>, status: ContainerStatus): Explanation | undefined {
  const last = lastExitOf(status);
  const isLooping = status.restartCount > 1 && isFlapping(status, facts.nowMs);
  return last && (status.state?.running === undefined || isLooping)
    ? whyEnded(facts, status, last)
    : undefined;
}

function whyInitRuns(facts: Facts<Pod>, status: ContainerStatus): Explanation | undefined {
  const { who, mustExit, logs } = containerOf(facts, status.name);
  const runMs = runMsOf(status, facts.nowMs);
  const isLate = runMs >= PATIENCE_MS;
  if (status.state?.running === undefined || !mustExit || (lastExitOf(status) && !isLate)) return undefined;

  const answer = `${who} has been running for ${humanDuration(Math.max(0, runMs || 0))}, and must exit before the next container starts.`;
  const next = `Read ${logs} to see what it waits for. If it is meant to keep running, make it a sidecar with \`restartPolicy: Always\`.`;
  return {
    ...because(isLate ? 'init' : 'starting', answer, [], next),
    container: status.name,
    weight: isLate ? undefined : 'pending',
  };
}

/** A memory limit or a probe that has killed a container once is likely to do so again. */
function whyKilledRecently(facts: Facts<Pod>, status: ContainerStatus): Explanation | undefined {
  const last = lastExitOf(status);
  if (last === undefined || !isFlapping(status, facts.nowMs)) return undefined;

  const wasKilled = last.reason === 'OOMKilled' || probeKill(containerOf(facts, status.name).own);
  return wasKilled ? whyEnded(facts, status, last) : undefined;
}

function whyProbeFails(facts: Facts<Pod>, status: ContainerStatus): Explanation | undefined {
  const { spec, own, logs } = containerOf(facts, status.name);
  const probe = currentProbeOf(status);
  if (status.state?.running === undefined || probeFailure(own, probe) === undefined) return undefined;

  const found = whyProbe(facts, status.name, probe, `is running, but fails its ${probe} probe`, logs);

  // A startup probe is expected to fail until the kubelet gives up. A mistake needs less patience than a slow
  // start.
  const patienceMs = found.container === undefined ? START_MS / 4 : probe === 'startup' ? Infinity : START_MS;
  const delayMs = 1000 * (spec?.readinessProbe?.initialDelaySeconds ?? 0);
  return runMsOf(status, facts.nowMs) < patienceMs + delayMs ? { ...found, weight: 'pending' } : found;
}

function whyStarting(facts: Facts<Pod>, status: ContainerStatus): Explanation {
  const last = lastExitOf(status);
  if (last !== undefined && isFlapping(status, facts.nowMs))
    return { ...whyEnded(facts, status, last), weight: 'pending' };

  const { who, spec, own, logs } = containerOf(facts, status.name);
  const evidence = [eventText(own.events[0])];
  const progress = facts.object && imageWaitOf(facts.object, facts.node);
  if (progress !== undefined && status.state?.running === undefined) return waitingForImage(facts, progress);

  const activity = own.events[0]?.reason === 'Pulling' ? 'waiting for its image' : 'being created';
  const found = status.state?.running
    ? because('starting', `${who} is running, but is not ready yet.`, evidence, waitOr(`see ${logs}.`))
    : because('starting', `${who} is ${activity}.`, evidence, wait());

  const delayMs = 1000 * (spec?.[`${currentProbeOf(status)}Probe`]?.initialDelaySeconds ?? 0);
  const isExpected =
    runMsOf(status, facts.nowMs) < START_MS + delayMs || facts.events[0]?.reason === 'Pulling';
  return isExpected ? { ...found, weight: 'pending' } : found;
}

function lastExitOf({ state, lastState }: ContainerStatus): ContainerStateTerminated | undefined {
  return state?.terminated ?? lastState?.terminated;
}

function currentProbeOf({ started }: ContainerStatus): ProbeType {
  return started === true ? 'readiness' : 'startup';
}

/** Blames the command or the seccomp profile only if the runtime's message does. */
function whyNotStarted(
  facts: Facts<Pod>,
  name: string,
  message: string | undefined,
  evidence: string,
): Explanation {
  const { who, spec } = containerOf(facts, name);
  const { localhostProfile: profile } =
    spec?.securityContext?.seccompProfile ?? facts.object?.spec.securityContext?.seccompProfile ?? {};
  const failed = (what: string, next: string) => because('start', `${who} ${what}.`, [evidence], next);
  if (profile !== undefined && /seccomp/i.test(message ?? ''))
    return failed(
      `cannot load its seccomp profile ${profile}`,
      'Put a valid profile at that path below /var/lib/kubelet/seccomp on every node, or correct `localhostProfile`.',
    );
  if (EXEC_FORMAT.test(message ?? '')) {
    const { clause, next } = explainExecFormat(facts.node);
    return failed(clause, next);
  }
  if (/\bexec: "|executable file not found|no command specified/i.test(message ?? ''))
    return failed('cannot run its command', 'Correct `command`, or the image.');
  const mount = spec?.volumeMounts?.find(({ mountPath }) => message?.includes(`"${mountPath}"`));
  if (mount !== undefined && !mount.subPath && /not a directory/i.test(message ?? ''))
    return failed(
      `cannot mount volume ${mount.name} at ${mount.mountPath}, because one is a directory and the other a file`,
      'To mount one file of a ConfigMap or Secret, set `subPath` to its key. Otherwise, correct `mountPath`.',
    );
  if (profile === undefined) return failed('cannot be started', 'Correct the setting that the error names.');
  return failed(
    `cannot be started, and has the seccomp profile ${profile}`,
    'The profile may deny a system call that the start needs. If the pod starts with `type: RuntimeDefault`, the profile is the cause.',
  );
}

function probeFailure(own: Facts, type: ProbeType) {
  return findEvent(own, ['Unhealthy'], new RegExp(`^${type} probe`, 'i'));
}

/** The container's log is only asked for if the probe itself may be right. */
function whyProbe(
  facts: Facts<Pod> & Partial<Programs>,
  name: string,
  type: ProbeType,
  state: string,
  logs: string,
): Explanation {
  const { who, spec, own } = containerOf(facts, name);
  const failure = probeFailure(own, type) ?? probeKill(own);
  const fault = probeFault(spec, type, failure?.message ?? '', facts.sockets, facts.readyReplica);
  const slow = type === 'readiness' ? '' : ' A slow program needs a higher `failureThreshold`.';
  const next = fault?.next ?? `Check the probe's port, path or command, and read ${logs}.${slow}`;
  const found = because(
    'probe',
    `${who} ${state}. ${fault?.reason ?? ''}`.trim(),
    [eventText(failure)],
    next,
  );
  if (fault?.isMistake === true) return found;
  return { ...found, container: name, weight: fault?.mayBeIntended === true ? 'warning' : undefined };
}

/** Explains why a container exited. */
export function whyEnded(
  facts: Facts<Pod>,
  { containerID, name, restartCount, state }: ContainerStatus,
  end: ContainerStateTerminated,
): Explanation {
  const { who, spec, own } = containerOf(facts, name);
  const ended = said(`${end.reason}, exit code ${end.exitCode}, restarts: ${restartCount}`, end.message);
  const previous = state?.terminated === undefined ? ['--previous'] : [];
  const logs = kubectl(facts, 'logs', facts.subject.name, '-c', name, ...previous);
  if (end.reason === 'OOMKilled') {
    const limit = (spec?.resources?.limits ?? facts.object?.spec.resources?.limits)?.['memory'];
    const what = limit === undefined ? 'its node had left' : `its limit of ${limit}`;
    const next = `Raise \`resources.${limit === undefined ? 'requests' : 'limits'}.memory\`, or make the program use less.`;
    return because('memory', `${who} was killed because it needed more memory than ${what}.`, [ended], next);
  }
  if (end.reason === 'StartError' || end.reason === 'ContainerCannotRun')
    return whyNotStarted(facts, name, end.message, ended);
  if (end.reason === 'ContainerStatusUnknown' && containerID === undefined && restartCount === 0) {
    const failure = eventText(findEvent(own, ['Failed']));
    const next = 'Fix the error in its events, and recreate the pod.';
    return because(failure === undefined ? 'starting' : 'start', `${who} never started.`, [failure], next);
  }
  const kill = probeKill(own);
  // Blame the exit on the failed probe if the `Killing` event is from this run of the container. If the exit
  // code shows that the container was killed, accept an older event too, because repeated events are
  // eventually dropped.
  const isLater = Date.parse(kill?.firstTimestamp ?? '') > Date.parse(end.finishedAt ?? '');
  if (kill && !isLater && (KILLED.has(end.exitCode) || (kill.lastTimestamp ?? '') >= (end.startedAt ?? ''))) {
    const probe = /liveness probe/i.test(kill.message ?? '') ? 'liveness' : 'startup';
    const found = whyProbe(facts, name, probe, `was killed because it failed its ${probe} probe`, logs);
    return { ...found, evidence: [...found.evidence, ended] };
  }
  const hook = findEvent(own, ['FailedPostStartHook']);
  if (hook !== undefined && KILLED.has(end.exitCode)) {
    const answer = `${who} was killed because its postStart hook failed.`;
    return because('start', answer, [eventText(hook), ended], 'Correct `lifecycle.postStart`.');
  }
  const crash = (what: string, step: string) => ({
    ...because('crash', `${who} ${what}.`, [ended], step),
    container: name,
  });
  if (end.exitCode !== 0) return crash(`exited with code ${end.exitCode}`, `Read ${logs}.`);
  if (facts.object?.spec.restartPolicy !== 'Always')
    return because('completed', `${who} has completed.`, [ended], `Read ${logs}.`);
  if (isPlannedExit(end))
    return crash(
      `exited without an error after ${humanDuration(lengthMsOf(end))}`,
      `If it is not meant to exit and be restarted, read ${logs}.`,
    );
  const next = 'Give it a command that keeps running, or run it as a Job.';
  return crash('exited without an error, but is expected to keep running', next);
}

/** Returns the event that shows that a failed probe made the kubelet stop a container. */
function probeKill(own: Facts<Pod>) {
  const named = findEvent(own, ['Killing'], /failed (liveness|startup) probe/);
  const { metadata, spec } = own.object ?? {};
  if (named !== undefined || spec?.restartPolicy !== 'Never' || metadata?.deletionTimestamp !== undefined)
    return named;
  // If the failure ends the whole pod, the `Killing` event does not name the probe.
  return findEvent(own, ['Killing']) && findEvent(own, ['Unhealthy'], /^(Liveness|Startup) probe failed/);
}

/**
 * Explains problems that block the whole pod before any container is created. They are only reported in
 * events.
 */
function whyNotCreated(
  facts: Facts<Pod> & { noCertificates?: Explanation | undefined },
  { state }: ContainerStatus,
): Explanation | undefined {
  // After a restart of its node, a container stays terminated until the pod has its volumes and a sandbox.
  const lacksSandbox =
    getCondition(facts.object?.status?.conditions, 'PodReadyToStartContainers')?.status === 'False';
  const isCreating = state?.waiting !== undefined && state.waiting.reason !== 'CrashLoopBackOff';
  if (!isCreating && !lacksSandbox) return undefined;

  const needs: Readonly<Record<string, readonly [cause: Cause, what: string]>> = {
    FailedMount: ['volume', 'a volume cannot be mounted'],
    FailedAttachVolume: ['volume', 'a volume cannot be attached to its node'],
    FailedCreatePodSandBox: ['sandbox', 'its node cannot create its sandbox'],
    FailedPrepareDynamicResources: ['device', 'its devices cannot be prepared'],
  };
  // If the kubelet has gone on to pull a container's image or to create it, the problem is resolved.
  const hasImageVolume = facts.object?.spec.volumes?.some(({ image }) => image !== undefined);
  const event = findEvent(facts, [...Object.keys(needs), 'Created', ...(hasImageVolume ? [] : ['Pulling'])]);
  if (
    facts.noCertificates !== undefined &&
    (event === undefined ? lacksSandbox : event.reason === 'FailedMount')
  )
    return facts.noCertificates;
  const [cause, what] = needs[event?.reason ?? ''] ?? [];
  if (cause === undefined) return undefined;
  const answer = `Pod ${facts.subject.name} does not start because ${what}.`;
  const next = 'Fix the error in the event. The kubelet retries automatically.';
  return (
    missingObject(facts, event?.message, eventText(event)) ?? because(cause, answer, [eventText(event)], next)
  );
}

const NOT_FOUND = /\b(secret|configmap) "([^"]+)" not found/;

/** Maps the name of each Secret or ConfigMap that the pod lacks to an existing one that resembles it. */
export async function gatherSimilar(pod: Pod, look: Lookup) {
  const similar = new Map<string, string | undefined>();
  for (const each of [...statusesOf(pod).map(({ state }) => state?.waiting), ...look.events]) {
    const [, word, name] = NOT_FOUND.exec(each?.message ?? '') ?? [];
    if (name !== undefined)
      similar.set(name, await look.similar(word === 'secret' ? SECRETS : CONFIG_MAPS, name));
  }
  return similar;
}

function missingObject(
  facts: Facts & { similar?: ReadonlyMap<string, string | undefined> },
  message = '',
  evidence?: string,
): Explanation | undefined {
  const [, word, name = ''] = NOT_FOUND.exec(message) ?? [];
  const [, key, keyKind, keyOwner] = /couldn't find key (\S+) in (\w+) [^/]+\/(\S+)/.exec(message) ?? [];
  const pod = `Pod ${facts.subject.name}`;
  if (keyKind !== undefined && keyOwner !== undefined) {
    const cause = keyKind === 'Secret' ? 'secret' : 'configmap';
    const next = `Add it with ${kubectl(facts, 'edit', cause, keyOwner)}, or correct the key in the pod's spec.`;
    return because(
      cause,
      `${pod} needs the key ${key}, which is missing from ${keyKind} ${keyOwner}.`,
      [evidence],
      next,
    );
  }
  if (word === undefined) return undefined;
  const [kind, ...type] = word === 'secret' ? ['Secret', 'generic'] : ['ConfigMap'];
  const create = kubectl(facts, 'create', word, ...type, name, '--from-literal=KEY=VALUE');
  const similar = facts.similar?.get(name);
  const next =
    similar === undefined
      ? advise`Create it, for example with ${change('create-config', create)}. The pod then starts by itself.`
      : `Correct the name in the pod's spec if you meant ${kind} ${similar}. Otherwise, create ${name}.`;
  const found = because(
    word === 'secret' ? word : 'configmap',
    `${pod} needs the ${kind} ${name}, which does not exist in its namespace.`,
    [evidence],
    next,
  );
  return {
    ...found,
    culprit: { ...(word === 'secret' ? SECRETS : CONFIG_MAPS), namespace: facts.subject.namespace, name },
  };
}

/**
 * Collects the facts about one container of the pod. In the result, `own` contains only the events about that
 * container.
 */
function containerOf(facts: Facts<Pod>, name: string) {
  const isNamed = (container: { readonly name: string }) => container.name === name;
  const init = facts.object?.spec.initContainers?.find(isNamed);
  const events = facts.events.filter(({ involvedObject }) => involvedObject.fieldPath?.endsWith(`{${name}}`));
  return {
    who: `${init === undefined ? 'Container' : 'Init container'} ${name} of pod ${facts.subject.name}`,
    spec: init ?? facts.object?.spec.containers.find(isNamed),
    mustExit: init !== undefined && init.restartPolicy !== 'Always',
    own: { ...facts, events },
    logs: kubectl(facts, 'logs', facts.subject.name, '-c', name),
  };
}
