/** The paths in /proc and /sys that would let a container see or change too much of the machine. */
import { existsSync } from 'node:fs';
import { cpus } from 'node:os';
import type { ContainerSecurity } from '../core/runtime.ts';

const MASKED = [
  '/proc/asound',
  '/proc/acpi',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
  ...cpus()
    .map((_, number) => `/sys/devices/system/cpu/cpu${number}/thermal_throttle`)
    .filter((path) => existsSync(path)),
];
const READONLY = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'];

/**
 * Returns upstream's lists. Every runtime gets them, because a runtime's own defaults depend on its version.
 */
export function protectedPaths({ privileged, unmaskedProc }: ContainerSecurity) {
  const hidesNothing = privileged || unmaskedProc === true;
  return { maskedPaths: hidesNothing ? [] : MASKED, readonlyPaths: hidesNothing ? [] : READONLY };
}
