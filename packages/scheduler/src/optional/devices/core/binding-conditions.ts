/**
 * Some devices are only prepared after they are allocated. Their drivers report readiness in binding
 * conditions. Pure.
 */
import { isConditionTrue } from '@kubelab/api';
import type { AnyClaim } from './types.ts';

/** Upstream's default for `bindingTimeout`. */
export const BINDING_TIMEOUT_MS = 600_000;

export type Readiness =
  { readonly is: 'ready' | 'waiting' } | { readonly is: 'failed'; readonly why: string };

export function readinessOf({ metadata, status }: AnyClaim, nowMs: number): Readiness {
  const { allocation, devices = [] } = status ?? {};
  const results = (allocation?.devices?.results ?? []).filter(
    ({ bindingConditions = [] }) => bindingConditions.length > 0,
  );
  let isReady = allocation !== undefined;
  for (const { driver, pool, device, bindingConditions = [], bindingFailureConditions = [] } of results) {
    const report = devices.find((one) => one.driver === driver && one.pool === pool && one.device === device);
    const holds = (name: string) => isConditionTrue(report?.conditions, name);
    const failure = bindingFailureConditions.find(holds);
    if (failure !== undefined) {
      const { reason, message } = report?.conditions?.find(({ type }) => type === failure) ?? {};
      const details = `claim=${metadata.name}, reason=${reason}, message=${JSON.stringify(message)}`;
      return { is: 'failed', why: `device binding failed: ${details}` };
    }
    isReady &&= bindingConditions.every(holds);
  }
  if (isReady) return { is: 'ready' };
  const sinceMs = Date.parse(allocation?.allocationTimestamp ?? '');
  const isLate = results.length > 0 && nowMs - sinceMs > BINDING_TIMEOUT_MS;
  return isLate ? { is: 'failed', why: `device binding timeout: claim=${metadata.name}` } : { is: 'waiting' };
}
