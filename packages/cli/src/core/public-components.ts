/** The programs that have an upstream counterpart. Help and completion do not mention the others. */
export const PUBLIC_COMPONENTS: readonly string[] = [
  'etcd-lite',
  'apiserver',
  'scheduler',
  'controller-manager',
  'kubelet',
  'kube-proxy',
];
