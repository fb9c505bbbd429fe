import { loadProto } from '@kubelab/rpc';
import type { DeviceMapping } from '../../core/runtime.ts';

/** The device plugin API version that plugins send when they register. */
export const API_VERSION = 'v1beta1';

const proto = () => loadProto('device-plugin');
export const registrationService = () => proto().service('v1beta1.Registration');
export const pluginService = () => proto().service('v1beta1.DevicePlugin');
/**
 * Returns the codec for the container options from a device plugin, which the checkpoint stores in encoded
 * form.
 */
export const grantCodec = () => proto().message<DeviceGrant>('v1beta1.ContainerAllocateResponse');

export interface PluginOptions {
  readonly preStartRequired: boolean;
  readonly getPreferredAllocationAvailable: boolean;
}

export interface RegisterRequest {
  readonly version: string;
  readonly endpoint: string;
  readonly resourceName: string;
  readonly options: PluginOptions | null;
}

export interface Device {
  readonly ID: string;
  readonly health: string;
  readonly topology?: { readonly nodes: readonly { readonly ID: number }[] } | null;
}

/** A device entry in the pod resources API. A device gets one entry for each of its NUMA nodes. */
export interface ShownDevice {
  readonly resourceName: string;
  readonly deviceIds: readonly string[];
  readonly topology?: { readonly nodes: readonly { readonly ID: number }[] };
}

/** The options that a container gets with its devices. */
export interface DeviceGrant {
  readonly envs: Readonly<Record<string, string>>;
  readonly mounts: readonly {
    readonly containerPath: string;
    readonly hostPath: string;
    readonly readOnly: boolean;
  }[];
  readonly devices: readonly DeviceMapping[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly cdiDevices: readonly { readonly name: string }[];
}

/** Builds a grant that contains only the named Container Device Interface (CDI) devices. */
export function cdiGrant(names: readonly string[]): DeviceGrant {
  return { envs: {}, mounts: [], devices: [], annotations: {}, cdiDevices: names.map((name) => ({ name })) };
}
