import type { LabPlan, MemberPlan } from '../core/plan.ts';
import type { Allocator } from '../core/planning.ts';

/** Changes a plan with free ports of this machine, and reserves them. */
export type ClaimPorts = (change: (allocate: Allocator) => LabPlan) => Promise<LabPlan>;

/** The folders of each member. */
interface MemberFolders {
  data(member: string): string;
  config(member: string): string;
  stopMark(member: string): string;
}

/** The folder `/etc/kubernetes` of a node. Paths are relative to it. */
interface NodeFiles {
  read(file: string): Promise<string | undefined>;
  move(from: string, to: string): Promise<void>;
  /** Returns the path of the list of the digests that generated versions of the file have had. */
  recordOf(file: string): string;
}

/**
 * One step from what an earlier release stored to today's form.
 * MIGRATE-1: a step changes nothing that is already current, so it can be interrupted and repeated.
 */
export interface Migration {
  /**
   * A pure change. It is applied whenever a plan is read, until the lab has started and stored the result.
   */
  readonly onRead?: (plan: LabPlan) => LabPlan;
  /** A change that needs the machine. It runs before any member is started. */
  readonly onStart?: (plan: LabPlan, claim: ClaimPorts) => Promise<LabPlan>;
  /**
   * A change of files. It runs after all changes of the plan, when no member of another version is running.
   */
  readonly onFiles?: (
    plan: LabPlan,
    folder: MemberFolders,
    configOfNode: (staticPod: MemberPlan) => NodeFiles,
  ) => Promise<void>;
}
