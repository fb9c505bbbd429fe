import type { Registration } from '../registration.ts';
import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import { gatewayApi } from './gateway-api/part.ts';
import { kindAddons } from './kind-addons/part.ts';

/** The optional parts of the controller manager. They are loaded at startup, because they must watch for their objects. */
export const PARTS: readonly (readonly Registration[])[] = [
  csi, // attaches volumes to nodes
  devices, // claims for devices, and eviction from tainted ones
  gatewayApi, // installs the kinds of the Gateway API
  kindAddons, // warns about edits of a kind cluster's add-ons
];
