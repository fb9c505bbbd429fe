import type { EndSignal, SharedSpec } from '@kubelab/lab/processes';

/** What a supervisor tells a shared process about one of its members. */
export type Order =
  | { readonly name: string; readonly op: 'start'; readonly spec: SharedSpec }
  | { readonly name: string; readonly op: EndSignal | 'pause' | 'resume' };

/** What the process tells the supervisor: a member has ended, and how. */
export interface Ended {
  readonly name: string;
  readonly how: string;
}
