/**
 * Devices (dynamic resource allocation). `resource-claim/` creates ResourceClaims from pods' templates and
 * frees unused ones; `taint-eviction/` evicts pods from tainted devices. The rest of the feature is in
 * `optional/devices/` in `apiserver`, `scheduler` and `kubelet`; its kinds are in `api/src/kinds/resource/`.
 */
import type { Registration } from '../../registration.ts';
import { resourceClaimController } from './resource-claim/controller.ts';
import { deviceTaintEvictionController } from './taint-eviction/controller.ts';

export const devices: readonly Registration[] = [
  {
    name: 'resourceclaim-controller',
    component: 'resource_claim',
    account: 'resource-claim-controller',
    make: resourceClaimController,
  },
  {
    name: 'device-taint-eviction-controller',
    component: 'device-taint-eviction',
    make: deviceTaintEvictionController,
  },
];
