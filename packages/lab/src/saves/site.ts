import type { MemberKind } from '../core/plan.ts';
import type { NodeSettings } from '../core/settings.ts';
import type { NodeCnis } from './node-cni.ts';
import type { NodeConfigurations } from './node-configuration.ts';
import type { Place } from '../drivers/volume-archive.ts';
import type { SaveFolder } from './save-folder.ts';
import type { GatewayAccess } from './store-gateway.ts';

/** The operations that saves and resets need from a lab. */
export interface Site {
  readonly saves: SaveFolder;
  access(): Promise<GatewayAccess>;
  /** Returns the settings of the lab's own nodes, by node name. */
  nodes(): Promise<Readonly<Record<string, NodeSettings>>>;
  places(): Promise<readonly Place[]>;
  /** Returns the systemd units and configuration files of the running nodes, if they use systemd. */
  configurations?(): Promise<NodeConfigurations | undefined>;
  /** Returns the state of the CNI plugin on the running nodes, if the user provides the plugin. */
  cnis?(): Promise<NodeCnis | undefined>;
  /** Starts, resumes and reconnects members as needed, apart from those in `except`. */
  revive(except?: readonly string[]): Promise<readonly Revived[]>;
  /** Kills the members of these kinds, and returns the function that starts them again. */
  hold(kinds: readonly MemberKind[]): Promise<() => Promise<void>>;
}

export interface Revived {
  readonly name: string;
  /**
   * True if the node or component was not running. False if it was only paused or disconnected from the
   * network.
   */
  readonly wasDown: boolean;
}
