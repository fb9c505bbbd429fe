/**
 * The values of `up --like`. They have their own file, so that declaring the flag loads no configuration
 * code.
 */
export const LIKE_NAMES = ['minikube', 'docker-desktop', 'kubeadm'] as const;
export type LikeName = (typeof LIKE_NAMES)[number];
