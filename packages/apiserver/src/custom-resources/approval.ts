/**
 * A CRD in a Kubernetes-owned group must state in an annotation whether the Kubernetes project has approved
 * it.
 */
import type { CustomResourceDefinition } from '@kubelab/api';

export const APPROVAL_ANNOTATION = 'api-approved.kubernetes.io';
const COMMUNITY_GROUP = /(^|\.)(k8s|kubernetes)\.io$/;
const SEE = 'see https://github.com/kubernetes/enhancements/pull/1111';
const NEEDED = `protected groups must have approval annotation "${APPROVAL_ANNOTATION}"`;

export interface Approval {
  /** The reason of the condition `KubernetesAPIApprovalPolicyConformant`. */
  readonly reason: 'ApprovedAnnotation' | 'InvalidAnnotation' | 'MissingAnnotation' | 'UnapprovedAnnotation';
  readonly message: string;
}

/** Checks the CRD's API approval annotation. Returns undefined if its group needs no approval. */
export function approvalOf({ metadata, spec }: CustomResourceDefinition): Approval | undefined {
  if (!COMMUNITY_GROUP.test(spec.group)) return undefined;
  const text = metadata.annotations?.[APPROVAL_ANNOTATION] ?? '';
  if (text === '') return { reason: 'MissingAnnotation', message: `${NEEDED}, ${SEE}` };
  if (text.startsWith('unapproved'))
    return { reason: 'UnapprovedAnnotation', message: `not approved: ${JSON.stringify(text)}` };
  if (/^[a-z][a-z\d+.-]*:\/\/[^/\s]/i.test(text) && URL.canParse(text))
    return { reason: 'ApprovedAnnotation', message: `approved in ${text}` };
  const message = `${NEEDED} with either a URL or a reason starting with "unapproved", ${SEE}`;
  return { reason: 'InvalidAnnotation', message };
}
