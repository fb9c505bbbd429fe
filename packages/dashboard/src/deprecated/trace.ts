/** @deprecated Import these from `@kubelab/inspect/trace`. */
export * from '@kubelab/inspect/trace';
