import type { Registration } from '../registration.ts';
import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import { gatewayApi } from './gateway-api/part.ts';

/** The controller manager runs without any of these. They are loaded at the start, because they watch for their first objects. */
export const PARTS: readonly (readonly Registration[])[] = [
  csi, // attaches volumes to nodes
  devices, // claims for devices, and eviction from tainted ones
  gatewayApi, // installs the kinds of the Gateway API
];
