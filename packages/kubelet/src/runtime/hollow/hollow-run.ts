/** How long a simulated container runs. */
import type { ContainerConfig } from '../types.ts';

export interface HollowRun {
  readonly afterMs: number;
  readonly exitCode: number;
}

/** An annotation of pods. With `.<container>` appended it only applies to one container. */
export const RUN_SECONDS = 'hollow.kubelab.dev/run-seconds';
export const EXIT_CODE = 'hollow.kubelab.dev/exit-code';

/**
 * Containers that are expected to exit, such as init containers and those of Jobs, exit immediately unless an annotation sets a duration.
 * All others run until they are stopped.
 */
export function hollowRun({
  name: container,
  isTask = false,
  podAnnotations,
}: ContainerConfig): HollowRun | undefined {
  const annotation = (name: string) => {
    const text = podAnnotations?.[`${name}.${container}`] ?? podAnnotations?.[name];
    const value = Number(text);
    return text === undefined || !Number.isFinite(value) || value < 0 ? undefined : value;
  };
  const seconds = annotation(RUN_SECONDS);
  if (seconds === undefined && !isTask) return undefined;
  return { afterMs: (seconds ?? 0) * 1000, exitCode: annotation(EXIT_CODE) ?? 0 };
}
