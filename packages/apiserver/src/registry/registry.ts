import type { Admission, AdmissionPlugin } from '../contracts/admission.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Objects } from '../objects/objects.ts';
import type { GapWarnings } from '../unimplemented/warnings.ts';
import type { GatedRules } from '../versions/gated-rules.ts';
import type { Allocator } from './allocator.ts';
import type { CertificateMetrics } from './certificate-metrics.ts';

export interface Registry {
  readonly objects: Objects;
  /** The effects of feature gates on writes. */
  readonly gated: GatedRules;
  readonly flags: Pick<ApiServerFlags, 'watch-cache' | 'min-request-timeout'>;
  readonly gaps: GapWarnings;
  readonly admission: Admission;
  readonly certificates: CertificateMetrics;
  /** Allocators reserve and release etcd keys in the same transaction that writes the object. */
  readonly allocators: readonly Allocator[];
  /**
   * Admission checks that depend on the user, such as RBAC's rule that users cannot grant permissions that
   * they do not hold.
   */
  readonly guards: readonly AdmissionPlugin[];
}
