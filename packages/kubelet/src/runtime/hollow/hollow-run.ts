/** Determines how long a simulated container runs. */
import type { ContainerConfig } from '../types.ts';

export interface HollowRun {
  readonly afterMs: number;
  readonly exitCode: number;
}

/** A pod annotation that sets how long containers run. With the suffix `.<container>`, it applies only to that container. */
export const RUN_SECONDS = 'hollow.kubelab.dev/run-seconds';
export const EXIT_CODE = 'hollow.kubelab.dev/exit-code';

/**
 * Plans the exit of a simulated container. Containers that are expected to exit, such as init containers and Job containers, exit
 * immediately unless an annotation sets a duration. All others run until they are stopped.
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
