/**
 * Events about the node itself, which `kubectl describe node` lists. Upstream: `nodestatus/setters.go`,
 * `kubelet_node_status.go`.
 */
import { getCondition } from '@kubelab/api';
import type { NodeObject } from './types.ts';

export interface NodeEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

/** The event reason for each node condition and status. */
const REASONS = {
  MemoryPressure: { True: 'NodeHasInsufficientMemory', False: 'NodeHasSufficientMemory' },
  DiskPressure: { True: 'NodeHasDiskPressure', False: 'NodeHasNoDiskPressure' },
  PIDPressure: { True: 'NodeHasInsufficientPID', False: 'NodeHasSufficientPID' },
  Ready: { True: 'NodeReady', False: 'NodeNotReady' },
} as const;

/** Returns the events for the changes between two versions of the Node. */
export function nodeEvents(before: NodeObject | undefined, after: NodeObject): NodeEvent[] {
  const { name } = after.metadata;
  const isNow = (reason: string): NodeEvent => ({
    type: 'Normal',
    reason,
    message: `Node ${name} status is now: ${reason}`,
  });
  const events = Object.entries(REASONS).flatMap(([type, reasons]) => {
    const status = getCondition(after.status?.conditions, type)?.status;
    if (status !== 'True' && status !== 'False') return [];
    const known = getCondition(before?.status?.conditions, type)?.status;
    // A new Node always starts as NotReady, so its first Ready condition needs no event.
    return known === status || (known === undefined && type === 'Ready') ? [] : [isNow(reasons[status])];
  });
  const [wasOpen, isOpen] = [before, after].map((node) => node?.spec?.unschedulable !== true);
  if (wasOpen !== isOpen) events.push(isNow(isOpen === true ? 'NodeSchedulable' : 'NodeNotSchedulable'));
  const bootId = after.status?.nodeInfo?.bootID ?? '';
  const bootIdBefore = before?.status?.nodeInfo?.bootID ?? '';
  if (bootIdBefore !== '' && bootId !== bootIdBefore)
    events.push({
      type: 'Warning',
      reason: 'Rebooted',
      message: `Node ${name} has been rebooted, boot id: ${bootId}`,
    });
  return events;
}
