/** @deprecated Import these from `@kubelab/ui-common/lesson`. */
export * from '@kubelab/ui-common/lesson';
