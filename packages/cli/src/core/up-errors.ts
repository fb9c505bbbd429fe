/**
 * Errors from `up`. They carry enough detail for a caller with different flags, such as `kubelab kind`, to
 * write its own hint.
 */
import { UsageError } from '@kubelab/component-base';
import type { DriverName, Obstacle } from '@kubelab/lab/plan';

/**
 * Thrown if the settings do not work with the chosen driver. `drivers` lists the drivers that support them.
 */
export class WrongDriverError extends UsageError {
  readonly drivers: readonly DriverName[];

  constructor(message: string, hint: string, drivers: readonly DriverName[]) {
    super(message, hint);
    this.drivers = drivers;
  }
}

/** Thrown if the container engine cannot run nodes. */
export class EngineError extends Error {
  readonly summary: string;
  readonly fix: string;

  constructor({ why, mend }: Obstacle) {
    const summary = `the docker driver does not work on this machine: ${why}`;
    const netns =
      process.platform === 'linux' ? '"kubelab up --driver netns" as root creates real nodes, and ' : '';
    const hollow = '"kubelab up --driver hollow" creates nodes that run no containers';
    super(`${summary}.\nTo fix that, ${mend}.\nWithout an engine, ${netns}${hollow}.`);
    this.summary = summary;
    this.fix = mend;
  }
}

export const UNCHANGEABLE_HINT = 'leave the setting out, or choose another --name';

/** Returns the usage error for an attempt to change a setting that is fixed when the lab is created. */
export function unchangeable(message: string): UsageError {
  return new UsageError(message, UNCHANGEABLE_HINT);
}
