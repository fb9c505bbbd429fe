import type { MakeGracePolicy } from '../node-lifecycle/grace-policy.ts';
import type { Registration } from '../registration.ts';
import { adaptiveGrace } from './adaptive-grace/part.ts';
import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import { gatewayApi } from './gateway-api/part.ts';
import { kindAddons } from './kind-addons/part.ts';
import { storageMigration } from './storage-migration/part.ts';

/**
 * The optional parts of the controller manager. They are loaded at startup, because they must watch for their
 * objects.
 */
export const PARTS: readonly (readonly Registration[])[] = [
  csi, // attaches volumes to nodes
  devices, // manages claims for devices, and evicts pods that use tainted devices
  gatewayApi, // installs the Gateway API resource types
  kindAddons, // warns about edits of a kind cluster's add-ons
  storageMigration, // rewrites the stored objects of a resource
];

/** The parts of the node lifecycle controller. Without them, its grace period is fixed, as in Kubernetes. */
export const NODE_LIFECYCLE_PARTS: { readonly adaptiveGrace?: MakeGracePolicy } = {
  adaptiveGrace, // gives nodes more time on a slow machine
};
