/** `kubelab reset` gives a pod that it deletes this annotation, with the pod's uid. The kubelet then kills its containers at once. */
export const ENDED_BY_RESET = 'kubelab.dev/ended-by-reset';
