import type { MemberKind } from '../core/plan.ts';
import type { NodeSettings } from '../core/settings.ts';
import type { Place } from './volume-archive.ts';
import type { SaveFolder } from './save-folder.ts';
import type { GatewayAccess } from './store-gateway.ts';

/** A lab as saves and resets need it. The command and the supervisor know its plan; the image server only knows its containers. */
export interface Site {
  readonly saves: SaveFolder;
  access(): Promise<GatewayAccess>;
  /** The lab's own nodes by name. */
  nodes(): Promise<Readonly<Record<string, NodeSettings>>>;
  places(): Promise<readonly Place[]>;
  /** Starts, resumes and reconnects all members that need it, apart from those named. */
  revive(except?: readonly string[]): Promise<readonly Revived[]>;
  /** Kills the members of these kinds, and returns the function that starts them again. */
  hold(kinds: readonly MemberKind[]): Promise<() => Promise<void>>;
}

export interface Revived {
  readonly name: string;
  /** False for a member that was only paused or cut off. */
  readonly wasDown: boolean;
}
