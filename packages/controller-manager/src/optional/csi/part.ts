/**
 * CSI volumes. `attach-detach/` attaches them to the nodes whose pods use them. The rest of the feature is in
 * `optional/csi/` in `apiserver`, `scheduler` and `kubelet`; its kinds are in `api/src/kinds/storage/`.
 */
import type { Registration } from '../../registration.ts';
import { attachDetachController } from './attach-detach/controller.ts';

export const csi: readonly Registration[] = [
  { name: 'attachdetach-controller', make: attachDetachController },
];
