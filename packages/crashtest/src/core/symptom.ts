/** Something that went wrong in one run. */
export interface Symptom {
  readonly type:
    | 'missing'
    | 'extra'
    | 'terminating'
    | 'recreated'
    | 'repeated'
    | 'field'
    | 'condition'
    | 'invariant'
    | 'operator-exited'
    | 'never-settles'
    | 'workload-failed'
    | 'check-failed';
  readonly object?: string;
  /** A field's path, the reason of repeated Events, or the source of an invariant. */
  readonly field?: string;
  readonly expected?: string | undefined;
  readonly actual?: string | undefined;
  readonly message: string;
}
