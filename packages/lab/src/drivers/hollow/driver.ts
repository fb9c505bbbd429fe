import type { DriverLab } from '../driver.ts';
import { ProcessDriver } from '../process-driver.ts';

/** Runs nodes whose kubelets simulate pods in memory, without an engine, privileges or containers. */
export class HollowDriver extends ProcessDriver {
  prepare(): Promise<void> {
    return Promise.resolve();
  }
  dockerCommand(): Promise<readonly string[]> {
    return Promise.reject(
      new Error('a hollow node has no container engine: run "kubectl get pods -o wide" to see its pods'),
    );
  }
  /** Hollow labs have no DNS, because nothing in them resolves names. */
  resolves(): Promise<boolean> {
    return Promise.resolve(true);
  }
  destroy(lab: DriverLab): Promise<void> {
    return this.stopAll(lab);
  }
}
