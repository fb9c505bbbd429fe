import { csi } from './csi/part.ts';
import { devices } from './devices/part.ts';
import type { OptionalPart } from './part.ts';

/** The scheduler runs without any of these. They are loaded at the start, because they watch for their first objects. */
export const PARTS: readonly OptionalPart[] = [
  devices, // gives ResourceClaims their devices
  csi, // the limits and the free space that storage drivers report
];
