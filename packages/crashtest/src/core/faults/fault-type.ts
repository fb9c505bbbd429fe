/**
 * The interface that a fault type implements, and the interfaces that the planner and the injector provide to
 * it.
 */
import type { KubeObject, ResourceType } from '@kubelab/api';
import type { Outcome, Step } from '../outcome.ts';
import type { Moment, Write } from '../run.ts';
import type { ApiRequest, Delivery } from '../wire.ts';

export interface FaultType<F> {
  /** Plans a trial at one of the operator's writes. */
  atWrite?(write: OperatorWrite): Candidate<F> | undefined;
  /** Plans a trial that injects the fault when the operator reads a change made by another client. */
  atChange?(change: ExternalChange): Candidate<F> | undefined;
  /** Plans trials from a whole baseline run, rather than from a single write or change. */
  inRun?(outcome: Outcome): Candidate<F>[];
  /**
   * Returns a note for the report if this fault type cannot be injected into the operator. Its trials are
   * then dropped.
   */
  whyImpossible?(operator: OperatorFacts): string | undefined;
  inject(fault: F, injection: Injection): FaultHooks;
  /**
   * Describes the fault in one sentence for the report. The sentence omits its subject, which is the
   * operator.
   */
  describe(fault: F): string;
  /** Returns a key that distinguishes trials of this type with the same `at`. */
  variantOf?(fault: F): string;
  /** Validates the fields that are specific to this fault type when a replay file is read. */
  isValid?(fault: F): boolean;
}

export interface Candidate<F> {
  readonly fault: F;
  /** Lower ranks are tried first. See `RANK`. */
  readonly rank: number;
  /** Whether the trial belongs to one of the lists that `order.ts` prefers. */
  readonly isLikely?: boolean;
}

/**
 * Estimates of how likely a trial is to find a bug, where a lower value means more likely. They only affect
 * which trials get to run within the time budget. A trial's rank is one of these values plus the penalties in
 * `plan.ts`.
 */
export const RANK = { best: 0, high: 1, good: 2, medium: 3, low: 4, lowest: 5 } as const;

/** Identifies an operator's write before it reaches the API server. */
export interface PendingWrite {
  readonly at: Moment;
  readonly subresource: string;
  /**
   * The number of earlier operator writes to this object. The fault uses this count to recognize the write to
   * target, because the fields that a write changes are not known in advance.
   */
  readonly earlierWrites: number;
}

export function isPendingWrite({ subresource, earlierWrites }: PendingWrite): boolean {
  return typeof subresource === 'string' && Number.isInteger(earlierWrites);
}

export interface OperatorWrite {
  readonly at: Moment;
  readonly write: Write;
  /** The number of earlier operator writes to the same object. */
  readonly earlierWrites: number;
  readonly laterSteps: readonly Step[];
  /** The next creation of an object with the same id. */
  readonly recreation: Moment | undefined;
  /** Whether the write creates an object with a generated name, so that a retry would create a second one. */
  readonly isDuplicable: boolean;
  readonly isWatched: boolean;
  /** Whether the operator writes nothing more until the workload's next step. */
  readonly isLast: boolean;
  /**
   * Added to the trial's rank. It is 0 for the writes at which an interruption is most likely to expose a
   * bug.
   */
  readonly penalty: number;
}

export interface ExternalChange {
  readonly at: Moment;
  /** The later change that overwrites this one. */
  readonly until: Moment | undefined;
  readonly isWorkloadStep: boolean;
  readonly isWatched: boolean;
  /**
   * A penalty that is added to the trial's rank, so that the trial runs later. Changes that are most likely
   * to expose a bug when the operator misses them have a penalty of 0.
   */
  readonly penalty: number;
}

export interface OperatorFacts {
  readonly outcomes: readonly Outcome[];
  /** The number of trials that were planned for this fault type. */
  readonly trialCount: number;
  readonly hasRead: (how: 'watch' | 'cached-list') => boolean;
}

/**
 * The phase of a fault. An `armed` fault is waiting for its trigger. An `active` fault is delaying something
 * or keeping the operator down. The fault is `over` once the trial has released it.
 */
export type Phase = 'armed' | 'active' | 'over';

/** The state of a running trial, and the actions that a fault can take. */
export interface Injection {
  readonly phase: Phase;
  /** The revision of the change at `fault.at`, once it has occurred. */
  readonly revision: number | undefined;
  /** Resolves when an active fault is released. */
  readonly released: Promise<void>;
  readonly writes: readonly Write[];
  /** The resources that the operator has sent write requests for. */
  readonly writtenResources: ReadonlySet<string>;
  /** How long ago the operator sent its last request. */
  readonly idleMs: number;
  /**
   * Whether a write has failed since the fault began. The trial then waits longer, because operators retry
   * after a delay.
   */
  hasSeenError: boolean;
  begin(phase: Exclude<Phase, 'armed'>): void;
  /** Begins the given phase, and then kills the operator. */
  killOperator(phase: Exclude<Phase, 'armed'>): void;
  /** Reports whether a watch starts from a revision older than the change at `fault.at`. */
  isBehind(watch: ApiRequest): boolean;
  /**
   * Returns the phase of the fault that applies to a watch. If the watch has pending events, this first waits
   * to learn whether one of them triggers the fault.
   */
  phaseFor(watch: ApiRequest, isStart: boolean): Promise<Phase>;
  /** Delays the delivery of a watch event or a list response. The trial counts the delay as activity. */
  delayEvent(ms: number): Promise<void>;
  idOf(object: KubeObject): string;
  /** Returns the current state of the request's target object. */
  currentObject(request: ApiRequest): Promise<KubeObject | undefined>;
  /** Returns the id of the object that a write would change or create. */
  targetOf(request: ApiRequest, body: Buffer): Promise<string>;
  /** Sends a merge patch to the API server directly. */
  patch(type: ResourceType, object: KubeObject, patch: object): Promise<KubeObject>;
}

/** A write with a `resourceVersion` as its precondition. */
export interface GuardedWrite {
  readonly request: ApiRequest;
  readonly type: ResourceType;
  readonly body: Buffer;
  readonly precondition: string;
}

/** The callbacks through which a fault acts during a trial. */
export interface FaultHooks {
  /** Called when the object change that `fault.at` identifies is observed. */
  onMoment?(): void;
  /**
   * Called when the operator's write at `fault.at` has been committed. If a fault defines this hook, the
   * operator gets no response to that write.
   */
  onCommitted?(): void;
  /** Called for every request, which is held until this returns. */
  beforeRequest?(request: ApiRequest, body: Buffer): Promise<void>;
  /** Called before a write is forwarded to the API server, but only while the fault is armed. */
  beforeGuardedWrite?(write: GuardedWrite): Promise<void>;
  /**
   * Called for a list request that allows a stale response (`resourceVersion=0`). May modify the request's
   * query.
   */
  onCachedList?(request: ApiRequest): void;
  /** Called when a watch starts and before each batch of its events. */
  onEvents?(watch: ApiRequest, isStart: boolean): Promise<Delivery>;
  /**
   * Called if the cluster has stopped changing but the fault has not been triggered yet. The trial checks for
   * this twice: after the change that `fault.until` identifies, and after the workload has finished.
   */
  onQuiet?(): void;
  /**
   * The resource whose changes the operator does not see while the fault is active, although it sees those of
   * other resources.
   */
  readonly hiddenResource?: string;
  /** If true, the operator is not restarted while the fault is active. */
  readonly keepsOperatorDown?: boolean;
  /**
   * If true, the operator still sees deleted objects while the fault is active, so it may briefly recreate
   * their dependents.
   */
  readonly showsDeletedObjects?: boolean;
}
