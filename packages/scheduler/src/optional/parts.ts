import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import type { OptionalPart } from './part.ts';

/**
 * The optional parts of the scheduler. They are loaded at startup, because they must watch for their objects.
 */
export const PARTS: readonly OptionalPart[] = [
  devices, // allocates devices to ResourceClaims
  csi, // checks the limits and the free space that storage drivers report
];
