import { KUBERNETES_MINOR } from './generated/version.ts';

export { KUBERNETES_MINOR };

/** The Kubernetes version that kubelab implements, and that its processes report. */
export const KUBERNETES_VERSION = `v1.${KUBERNETES_MINOR}.0+kubelab`;
