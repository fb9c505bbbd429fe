/** Determines from a pod's annotations how its simulated containers start, fail and exit. */
import type { Clock } from '@kubelab/component-base';
import type { ContainerConfig } from '../../core/runtime.ts';
import type { Outcome, PodObject } from '../../core/types.ts';

export interface HollowRun {
  readonly afterMs: number;
  readonly exitCode: number;
  readonly oomKilled?: boolean;
}

const PREFIX = 'hollow.kubelab.dev/';
export const RUN_SECONDS = `${PREFIX}run-seconds`;
export const EXIT_CODE = `${PREFIX}exit-code`;

/**
 * Reads a container's annotations. One with the suffix `.<container>` overrides the one for the whole pod.
 */
function settingsOf(annotations: ContainerConfig['podAnnotations'], container: string) {
  const text = (name: string) => annotations?.[`${name}.${container}`] ?? annotations?.[name];
  const number = (name: string) => {
    const value = Number(text(name));
    return Number.isFinite(value) && value >= 0 ? value : undefined;
  };
  return { text, number };
}

/**
 * Plans the exit of a simulated container. Containers that are expected to exit, such as init containers and
 * Job containers, exit immediately unless an annotation sets a duration. Others run until they are stopped.
 */
export function hollowRun({ name, isTask = false, podAnnotations }: ContainerConfig): HollowRun | undefined {
  const { number } = settingsOf(podAnnotations, name);
  const seconds = number(RUN_SECONDS);
  const oomSeconds = number(`${PREFIX}oom-after-seconds`);
  if (oomSeconds !== undefined && oomSeconds <= (seconds ?? Infinity))
    return { afterMs: oomSeconds * 1000, exitCode: 137, oomKilled: true };
  if (seconds === undefined && !isTask) return undefined;
  return { afterMs: (seconds ?? 0) * 1000, exitCode: number(EXIT_CODE) ?? 0 };
}

/** Returns the result of a probe of a simulated container that has been running for `ageMs`. */
export function hollowProbe(pod: PodObject, container: string, kind: string, ageMs: number): Outcome {
  const { number } = settingsOf(pod.metadata.annotations, container);
  const age = Math.max(0, ageMs / 1000);
  if (age < (number(`${PREFIX}start-seconds`) ?? 0))
    return { ok: false, output: 'the hollow container is annotated to start slowly' };
  const after = number(`${PREFIX}unready-after-seconds`);
  const seconds = number(`${PREFIX}unready-seconds`) ?? (after === undefined ? 0 : Infinity);
  const since = age - (after ?? 0);
  return kind === 'readiness' && since >= 0 && since < seconds
    ? { ok: false, output: 'the hollow container is annotated to be unready' }
    : { ok: true, output: '' };
}

/** Returns a function that simulates a slow or failing image pull, if the annotations ask for one. */
export function hollowPull(pod: PodObject, container: string, clock: Clock) {
  const { text, number } = settingsOf(pod.metadata.annotations, container);
  const seconds = number(`${PREFIX}pull-seconds`);
  const error = text(`${PREFIX}pull-error`);
  if (!seconds && !error) return undefined;
  return async (): Promise<void> => {
    if (seconds) await clock.sleep(seconds * 1000);
    if (error) throw new Error(error);
  };
}
