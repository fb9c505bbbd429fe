import { Channel } from '@kubelab/rpc/client';
import {
  type Device,
  type DeviceGrant,
  type PluginOptions,
  pluginService,
  type ShownDevice,
} from './messages.ts';

export interface DevicePluginOptions {
  readonly resource: string;
  readonly socket: string;
  readonly options: PluginOptions;
  /** Called when the plugin sends its list of devices. */
  onDevices(): void;
  /** Called when the plugin disconnects or ends its device stream. */
  onEnd(): void;
}

const HEALTHY = 'Healthy';
/** The timeout for calls to a plugin. It is long, because a plugin may reset a device before it responds. */
const ANSWER_MS = 60_000;
const PRE_START_MS = 30_000;

/** A client for a registered device plugin, which also tracks the plugin's devices. */
export class DevicePlugin {
  readonly #options: DevicePluginOptions;
  readonly #channel: Channel;
  #devices: readonly Device[] = [];
  #isOver = false;

  constructor(options: DevicePluginOptions) {
    this.#options = options;
    this.#channel = new Channel(`unix://${options.socket}`, { keepaliveTimeMs: 0 });
    const list = this.#channel.serverStream<{ readonly devices: readonly Device[] }>(
      pluginService(),
      'ListAndWatch',
      {},
    );
    list.on('data', ({ devices }) => {
      this.#devices = devices;
      if (!this.#isOver) options.onDevices();
    });
    list.on('error', () => this.#end());
    list.on('end', () => this.#end());
  }

  get devices(): ReadonlySet<string> {
    return new Set(this.#devices.map(({ ID }) => ID));
  }

  get healthy(): ReadonlySet<string> {
    if (this.#isOver) return new Set();
    return new Set(this.#devices.filter(({ health }) => health === HEALTHY).map(({ ID }) => ID));
  }

  /** Returns the device's health as last reported by the plugin. */
  healthOf(deviceId: string): string | undefined {
    return this.#devices.find(({ ID }) => ID === deviceId)?.health;
  }

  /** Returns the device in the format of the pod resources API. */
  show(deviceId: string): readonly ShownDevice[] {
    const shown = { resourceName: this.#options.resource, deviceIds: [deviceId] };
    const nodes = this.#devices.find(({ ID }) => ID === deviceId)?.topology?.nodes ?? [];
    return nodes.length === 0 ? [shown] : nodes.map((node) => ({ ...shown, topology: { nodes: [node] } }));
  }

  /** Returns the free devices that the plugin prefers, or undefined if it has no preference. */
  async preferred(
    free: readonly string[],
    included: readonly string[],
    count: number,
  ): Promise<readonly string[] | undefined> {
    if (!this.#options.options.getPreferredAllocationAvailable) return undefined;
    const request = {
      availableDeviceIDs: [...included, ...free],
      mustIncludeDeviceIDs: included,
      allocationSize: count,
    };
    const answer = await this.#ask<{ readonly deviceIDs: readonly string[] }>(
      'GetPreferredAllocation',
      request,
    );
    return answer?.deviceIDs;
  }

  async allocate(devicesIds: readonly string[]): Promise<DeviceGrant> {
    const grant = await this.#ask<DeviceGrant>('Allocate', { devicesIds });
    if (grant === undefined)
      throw new Error(`the device plugin for ${this.#options.resource} returned an empty allocation`);
    return grant;
  }

  /** Calls the plugin's `PreStartContainer` before a container starts, if the plugin requires that. */
  async preStart(devicesIds: readonly string[]): Promise<void> {
    if (!this.#options.options.preStartRequired) return;
    await this.#call('PreStartContainer', { devicesIds }, PRE_START_MS);
  }

  close(): void {
    this.#isOver = true;
    this.#channel.close();
  }

  /** Calls a plugin method for a single container. The protocol's methods take a list of containers. */
  async #ask<Res>(rpc: string, request: object): Promise<Res | undefined> {
    const answer = await this.#call<{ containerResponses: Res[] }>(rpc, { containerRequests: [request] });
    return answer.containerResponses[0];
  }

  #call<Res>(rpc: string, request: object, timeoutMs = ANSWER_MS): Promise<Res> {
    return this.#channel.unary<Res>(pluginService(), rpc, request, { timeoutMs });
  }

  #end(): void {
    if (this.#isOver) return;
    this.close();
    this.#options.onEnd();
  }
}
