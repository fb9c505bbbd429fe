// The HTML file of a recording. It is separate from index.ts, which other commands load.
export * from './server/recording-file.ts';

/** @deprecated Import these from `@kubelab/inspect/recording`. */
export * from '@kubelab/inspect/recording';
