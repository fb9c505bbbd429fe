export { main } from './main.ts';
export type { LabStatus, MemberReport } from './status/gather.ts';
export { probeDocker } from '@kubelab/lab/drivers/docker/probe';
export { probeNetns } from '@kubelab/lab/drivers/netns/driver';
