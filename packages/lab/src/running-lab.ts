/** The types with which the control service describes a running lab. */
import type { MemberKind, MemberPlan } from './core/plan.ts';
import type { MemberState, OpenLab } from './drivers/driver.ts';
import type { TlsFiles } from './request.ts';
import type { Readable } from 'node:stream';

/** How the control service reaches a lab. This differs between the supervisor and the image server. */
export interface LabAccess {
  /** The lab's images folder, which also holds its saves and its fault log. */
  readonly images: string;
  /** Reads the plan again on each call, because commands can change it. */
  open(): Promise<OpenLab>;
  etcd(lab: OpenLab): Promise<StoreAccess>;
  /** Returns each member's log. If members share a log, `component` identifies the member's lines. */
  logs(
    lab: OpenLab,
  ): readonly (ShownMember & { readonly log: MemberLog; readonly component?: string | undefined })[];
  usage(lab: OpenLab): Promise<readonly Usage[]>;
}

export interface RunningMember {
  readonly name: string;
  readonly kind: MemberKind;
  readonly state: MemberState;
  readonly pid?: number | undefined;
  readonly isCut: boolean;
  /** The path of the upstream program, if the member is not kubelab's own. */
  readonly program?: string | undefined;
  /**
   * True if the member is the leader, but cannot be identified as such from a Lease. That is the case for
   * upstream programs, and for members that run without leader election.
   */
  readonly isLeader?: true | undefined;
  /** True if the control service runs in this member. */
  readonly runsControl?: true | undefined;
}

/** The properties of a member that are needed to show it as a pod. */
export type ShownMember = Pick<MemberPlan, 'name' | 'kind' | 'index' | 'address'>;

/** The URLs of the etcd members by name, and a client certificate for them. */
export interface StoreAccess extends TlsFiles {
  readonly urls: ReadonlyMap<string, string>;
}

export interface MemberLog {
  /** Returns the lines that have been written so far. */
  written(): Readable | Promise<Readable>;
  /**
   * Streams the lines that are logged after those that `written()` returned, until the stream is destroyed.
   */
  coming(): Readable | Promise<Readable>;
}

/** The resource usage of one process or container, and the members that run in it. */
export interface Usage {
  readonly members: readonly ShownMember[];
  readonly cpuNanoCores: number;
  readonly memoryBytes: number;
}
