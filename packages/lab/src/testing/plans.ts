import type { LabPlan } from '../core/plan.ts';
import { type Allocator, type LabRequest, planLab } from '../core/planning.ts';

export const SMALL_LAB: LabRequest = {
  name: 'lab',
  driver: 'netns',
  timings: 'lab',
  nodes: 1,
  etcd: 1,
  apiservers: 1,
  nodeCpu: '4',
  nodeMemory: '4Gi',
};

/** Returns the default ports and subnet 7, without checking the machine. */
export function testAllocator(): Allocator {
  let port = 20_000;
  return {
    port: () => port++,
    apiPort: () => 6443,
    pagePort: () => 6480,
    webPorts: () => ({ web: 6080, webTls: 6043 }),
    subnet: () => 7,
  };
}

export function testPlan(request: Partial<LabRequest> = {}): LabPlan {
  return planLab({ ...SMALL_LAB, ...request }, testAllocator());
}
