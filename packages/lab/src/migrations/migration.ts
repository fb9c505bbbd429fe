import type { LabPlan } from '../core/plan.ts';
import type { Allocator } from '../core/planning.ts';

/** Changes a plan with free ports of this machine, and reserves them. */
export type ClaimPorts = (change: (allocate: Allocator) => LabPlan) => Promise<LabPlan>;

/**
 * One step from what an earlier release stored to today's form.
 * MIGRATE-1: a step changes nothing that is already current, so it can be interrupted and repeated.
 */
export interface Migration {
  /** A pure change. It is applied whenever a plan is read, until the lab has started and stored the result. */
  readonly onRead?: (plan: LabPlan) => LabPlan;
  /** A change that needs the machine. It runs before any member is started. */
  readonly onStart?: (plan: LabPlan, claim: ClaimPorts) => Promise<LabPlan>;
}
