import type { Registration } from '../../registration.ts';
import { attachDetachController } from './attach-detach/controller.ts';

/** Attaches the volumes of CSI drivers to the nodes whose pods use them. */
export const csi: readonly Registration[] = [
  { name: 'attachdetach-controller', make: attachDetachController },
];
