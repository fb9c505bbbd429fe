export { main } from './main.ts';
export type { LabStatus } from './status/gather.ts';
export { probeDocker } from '@kubelab/lab/docker';
export { probeNetns } from '@kubelab/lab/netns';
