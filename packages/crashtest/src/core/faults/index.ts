import { conflict } from './conflict.ts';
import { crash } from './crash.ts';
import { downtime } from './downtime.ts';
import type { FaultType } from './fault-type.ts';
import { lag } from './lag.ts';
import { lostResponse } from './lost-response.ts';
import { oldView } from './old-view.ts';
import { relist } from './relist.ts';

/** The fault types, in the order in which reports list them. */
const FAULTS = { crash, 'lost-response': lostResponse, conflict, lag, downtime, relist, 'old-view': oldView };

export type Fault = Parameters<(typeof FAULTS)[keyof typeof FAULTS]['describe']>[0];

export const FAULT_TYPES = Object.keys(FAULTS) as readonly Fault['type'][];

export function faultType(name: Fault['type']): FaultType<Fault> {
  return FAULTS[name];
}

export function faultText(fault: Fault): string {
  return faultType(fault.type).describe(fault);
}
