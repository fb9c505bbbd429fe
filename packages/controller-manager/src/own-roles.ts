/**
 * Some controllers need permissions that upstream's RBAC roles do not grant. If an upstream API server
 * rejects such a controller's requests, the controller logs this once and backs off.
 */
import { isStatus } from '@kubelab/api';
import type { ControllerSpec } from '@kubelab/client';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { controllerNamed } from './controllers.ts';

/** A new API server creates its bootstrap roles within this time. */
const BOOTSTRAP_MS = 30_000;
const REFUSED_RETRY_MS = 300_000;

export function waitingForOwnRole(name: string, spec: ControllerSpec, clock: Clock): ControllerSpec {
  const role = controllerNamed(name)?.ownRole;
  if (role === undefined) return spec;
  let firstRefusalMs: number | undefined;
  let isReported = false;
  return {
    ...spec,
    async reconcile(key, context) {
      try {
        return await spec.reconcile(key, context);
      } catch (error) {
        if (!isStatus(error, 'Forbidden')) throw error;
        firstRefusalMs ??= clock.monotonic();
        if (clock.monotonic() - firstRefusalMs < BOOTSTRAP_MS) throw error;
        const message = `This controller needs kubelab's ClusterRole ${role} and its binding. It retries every five minutes.`;
        if (!isReported) context.log.warn(message, { err: errorMessage(error) });
        isReported = true;
        return { requeueAfterMs: REFUSED_RETRY_MS };
      }
    },
  };
}
