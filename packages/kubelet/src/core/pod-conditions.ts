import { getCondition, transitionTime } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import type { ResizeProblem } from './resize.ts';
import { ALL_RESTARTING, canRestartAll } from './restart-policy.ts';
import { type ContainerStatus, type PodCondition, type PodObject, sidecarNames } from './types.ts';

export interface ConditionsInput {
  readonly pod: PodObject;
  readonly phase: string;
  readonly initContainerStatuses: readonly ContainerStatus[];
  readonly containerStatuses: readonly ContainerStatus[];
  readonly isInitialized: boolean;
  /** True while the containers are being removed for a `RestartAllContainers` rule. */
  readonly isRestarting: boolean;
  /** Why containers cannot be started in the pod's sandbox yet. */
  readonly sandboxProblem: string | undefined;
  readonly previous: readonly DeepReadonly<PodCondition>[];
  readonly resizeProblem?: ResizeProblem | undefined;
  readonly resizing?: { readonly error?: string } | undefined;
  /** Why the kubelet is stopping the pod, if the cause is node pressure or a node shutdown. */
  readonly disruption?: string | undefined;
  /** The current time, in RFC 3339 format. */
  readonly now: string;
}

/**
 * Returns the conditions that the kubelet sets, followed by those that other components have set, such as
 * readiness gates. The latter are copied unchanged.
 */
export function podConditions(input: ConditionsInput): PodCondition[] {
  const containersReady = containersReadyCondition(input);
  const ours = [
    sandboxCondition(input),
    initializedCondition(input),
    readyCondition(input, containersReady),
    { ...containersReady, type: 'ContainersReady' },
    { type: 'PodScheduled', status: 'True' },
    ...(canRestartAll(input.pod) ? [restartingCondition(input)] : []),
    ...resizeConditions(input),
    ...(input.disruption === undefined ? [] : [{ ...EVICTED, message: input.disruption }]),
  ];
  const types = new Set([...ours.map(({ type }) => type), ...RESIZE_TYPES]);
  const others = input.previous.filter(({ type }) => !types.has(type)).map((condition) => ({ ...condition }));
  const { generation } = input.pod.metadata;
  return [
    ...ours.map((condition) => ({
      ...condition,
      lastTransitionTime: transitionTime(
        getCondition(input.previous, condition.type),
        condition.status,
        input.now,
      ), // STATUS-2
      ...(generation === undefined ? {} : { observedGeneration: generation }),
    })),
    ...others,
  ];
}

/** These conditions are absent if there is nothing to report. */
const RESIZE_TYPES = ['PodResizePending', 'PodResizeInProgress'];

const EVICTED: Verdict = {
  type: 'DisruptionTarget',
  status: 'True',
  reason: 'TerminationByKubelet',
};

const OWN_TYPES: ReadonlySet<string> = new Set([
  'PodReadyToStartContainers',
  'Initialized',
  'Ready',
  'ContainersReady',
  'PodScheduled',
  ALL_RESTARTING.condition,
  ...RESIZE_TYPES,
]);

/**
 * Reports whether the kubelet owns this condition. For `DisruptionTarget` this depends on the reason, because
 * the API server, the scheduler and controllers also set it.
 */
export function isOwnCondition({ type, reason }: DeepReadonly<PodCondition>): boolean {
  return OWN_TYPES.has(type) || (type === EVICTED.type && reason === EVICTED.reason);
}

/**
 * Returns the kubelet-owned conditions from `ours`, followed by other components' conditions from `inApi`.
 */
export function mergeConditions(
  ours: readonly DeepReadonly<PodCondition>[] = [],
  inApi: readonly DeepReadonly<PodCondition>[] = [],
): PodCondition[] {
  const own = ours.filter(isOwnCondition);
  const types = new Set([...OWN_TYPES, ...own.map(({ type }) => type)]);
  return [...own, ...inApi.filter(({ type }) => !types.has(type))];
}

/**
 * Matches the condition with which the scheduler says that it has dealt with a deferred resize, by preempting
 * other pods if necessary. The scheduler ignores the pod until the kubelet removes the condition.
 */
export function isResizeEvaluation({ type, reason }: DeepReadonly<PodCondition>): boolean {
  return type === 'SchedulerEvaluationCompleted' && reason === 'DeferredPodResize';
}

function sandboxCondition({ sandboxProblem: message }: ConditionsInput): Verdict {
  const type = 'PodReadyToStartContainers';
  return message === undefined
    ? { type, status: 'True' }
    : { type, status: 'False', reason: 'PodSandboxNotReady', message };
}

function resizeConditions({ resizeProblem, resizing }: ConditionsInput): Verdict[] {
  const failure = resizing?.error === undefined ? {} : { reason: 'Error', message: resizing.error };
  return [
    ...(resizeProblem === undefined ? [] : [{ type: 'PodResizePending', status: 'True', ...resizeProblem }]),
    ...(resizing === undefined ? [] : [{ type: 'PodResizeInProgress', status: 'True', ...failure }]),
  ];
}

function restartingCondition({ phase, isRestarting }: ConditionsInput): Verdict {
  const type = ALL_RESTARTING.condition;
  if (phase === 'Succeeded') return { type, status: 'False', reason: 'PodCompleted' };
  if (phase === 'Failed') return { type, status: 'False', reason: 'PodFailed' };
  if (!isRestarting) return { type, status: 'False' };
  return {
    type,
    status: 'True',
    reason: 'RestartAllContainersStarted',
    message: 'container exited with restart policy rule',
  };
}

type Verdict = Pick<PodCondition, 'type' | 'status' | 'reason' | 'message'>;

function initializedCondition(input: ConditionsInput): Verdict {
  const type = 'Initialized';
  if (input.phase === 'Succeeded') return { type, status: 'True', reason: 'PodCompleted' };
  const wasInitialized = getCondition(input.previous, type)?.status === 'True';
  if (input.isInitialized || wasInitialized) return { type, status: 'True' };
  const sidecars = sidecarNames(input.pod);
  const incomplete = input.initContainerStatuses
    .filter((status) => !(sidecars.has(status.name) ? status.started === true : status.ready))
    .map((status) => status.name);
  return {
    type,
    status: 'False',
    reason: 'ContainersNotInitialized',
    message: `containers with incomplete status: [${incomplete.join(' ')}]`,
  };
}

function containersReadyCondition(input: ConditionsInput): Verdict {
  const type = 'ContainersReady';
  if (input.phase === 'Succeeded') return { type, status: 'False', reason: 'PodCompleted' };
  if (input.phase === 'Failed') return { type, status: 'False', reason: 'PodFailed' };
  const sidecars = sidecarNames(input.pod);
  const unready = [
    ...input.initContainerStatuses.filter((status) => sidecars.has(status.name)),
    ...input.containerStatuses,
  ]
    .filter((status) => !status.ready)
    .map((status) => status.name);
  if (unready.length === 0) return { type, status: 'True' };
  return {
    type,
    status: 'False',
    reason: 'ContainersNotReady',
    message: `containers with unready status: [${unready.join(' ')}]`,
  };
}

/** Computes the Ready condition, which requires ContainersReady and every readiness gate to be true. */
function readyCondition(input: ConditionsInput, containersReady: Verdict): Verdict {
  if (containersReady.status !== 'True') return { ...containersReady, type: 'Ready' };
  const closed = (input.pod.spec.readinessGates ?? [])
    .map(({ conditionType }) => ({ conditionType, found: getCondition(input.previous, conditionType) }))
    .filter(({ found }) => found?.status !== 'True');
  if (closed.length === 0) return { type: 'Ready', status: 'True' };
  const text = closed.map(({ conditionType, found }) =>
    found === undefined
      ? `corresponding condition of pod readiness gate "${conditionType}" does not exist.`
      : `the status of pod readiness gate "${conditionType}" is not "True", but ${found.status}`,
  );
  return { type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady', message: text.join(', ') };
}
