/**
 * `kubelab reset` sets this annotation to the pod's uid before deleting a pod. The kubelet then kills its
 * containers immediately.
 */
export const ENDED_BY_RESET = 'kubelab.dev/ended-by-reset';
