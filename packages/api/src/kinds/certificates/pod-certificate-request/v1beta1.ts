/**
 * Converts PodCertificateRequests to and from v1beta1, whose spec has two more fields. v1 cannot express
 * them, so they stay in the stored spec. Only v1beta1 can set them, because v1 drops unknown fields.
 */
import type { Conversion } from '../../../kind-rules.ts';

export const requestInV1beta1: Conversion = {
  fromStored: (object) => ({ ...object, apiVersion: 'certificates.k8s.io/v1beta1' }),
  toStored: (object) => ({ ...object, apiVersion: 'certificates.k8s.io/v1' }),
};
