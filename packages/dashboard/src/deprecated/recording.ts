/** @deprecated Import these from `@kubelab/inspect/recording`. */
export * from '@kubelab/inspect/recording';
/** @deprecated Import these from `@kubelab/inspect/recording-file`. */
export * from '@kubelab/inspect/recording-file';
/** @deprecated Import these from `@kubelab/dashboard/recording-template`. */
export * from '../server/recording-template.ts';
