import { type CertificateSigningRequest, setCondition } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

type Request = Cached<CertificateSigningRequest>;

export function hasCondition({ status }: Request, type: 'Approved' | 'Denied' | 'Failed'): boolean {
  return (status?.conditions ?? []).some((condition) => condition.type === type);
}

/** Whether the request was approved or denied. */
export function isDecided(request: Request): boolean {
  return hasCondition(request, 'Approved') || hasCondition(request, 'Denied');
}

/** Returns a copy of the request with the condition set to True. */
export function withCondition(
  request: Request,
  condition: { readonly type: string; readonly reason: string; readonly message: string },
  nowText: string,
): Request {
  const added = { ...condition, status: 'True', lastUpdateTime: nowText };
  return {
    ...request,
    status: { ...request.status, conditions: setCondition(request.status?.conditions, added, nowText) },
  };
}
