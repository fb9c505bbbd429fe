/** @deprecated Import these from `@kubelab/ui-common/channel`. */
export * from '@kubelab/ui-common/channel';
