import { connect } from 'node:net';
import type { Clock } from '@kubelab/component-base';
import { loadProto } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import { DraHealth, type DeviceHealth, HEALTH_SERVICES } from './dra-health.ts';

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface PreparedDevice {
  /** The claim's requests that the device is for. Empty for all requests. */
  readonly requestNames: readonly string[];
  readonly cdiDeviceIds: readonly string[];
  /** Identifies the device in the driver's ResourceSlices. Absent in records from older kubelets. */
  readonly poolName?: string | undefined;
  readonly deviceName?: string | undefined;
}

/** A client for the kubelet plugin of one DRA driver. */
export interface DraDriver {
  readonly name: string;
  prepare(claim: ClaimName): Promise<readonly PreparedDevice[]>;
  unprepare(claim: ClaimName): Promise<void>;
  /** Returns the device's health, or undefined if the driver has not reported it recently. */
  health(pool: string, device: string): DeviceHealth | undefined;
  /**
   * Checks whether the driver accepts connections. A driver that was killed leaves its sockets behind, so it
   * still looks registered.
   */
  isReachable(): Promise<boolean>;
  close(): void;
}

interface Answer {
  readonly claims: Readonly<Record<string, { readonly error: string; readonly devices?: PreparedDevice[] }>>;
}

/** The supported versions of the DRA plugin service, newest first. */
const SERVICES = [
  { version: 'v1.DRAPlugin', proto: 'dra', name: 'k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin' },
  {
    version: 'v1beta1.DRAPlugin',
    proto: 'dra-v1beta1',
    name: 'k8s.io.kubelet.pkg.apis.dra.v1beta1.DRAPlugin',
  },
] as const;
const ANSWER_MS = 45_000;

export async function connectDraDriver(
  name: string,
  socket: string,
  versions: readonly string[],
  { clock, onHealth }: { readonly clock: Clock; readonly onHealth: () => void },
): Promise<DraDriver> {
  const spoken = SERVICES.find(({ version }) => versions.includes(version));
  if (spoken === undefined) {
    const known = SERVICES.map(({ version }) => version).join(' and ');
    throw new Error(`the driver supports ${versions.join(', ')}, but the kubelet supports only ${known}`);
  }
  const service = loadProto(spoken.proto).service(spoken.name);
  const channel = new Channel(`unix://${socket}`, { keepaliveTimeMs: 0 });
  const call = async (rpc: string, claim: ClaimName) => {
    const { claims } = await channel.unary<Answer>(
      service,
      rpc,
      { claims: [claim] },
      { timeoutMs: ANSWER_MS },
    );
    const answer = claims[claim.uid];
    if (answer === undefined) throw new Error(`${name} returned no result for claim ${claim.name}`);
    if (answer.error !== '') throw new Error(`${name}: claim ${claim.name}: ${answer.error}`);
    return answer.devices ?? [];
  };
  const healthService = HEALTH_SERVICES.find((version) => versions.includes(version));
  const health =
    healthService === undefined
      ? undefined
      : new DraHealth({ channel, service: healthService, clock, onChange: onHealth });
  return {
    name,
    prepare: (claim) => call('NodePrepareResources', claim),
    unprepare: async (claim) => void (await call('NodeUnprepareResources', claim)),
    health: (pool, device) => health?.of(pool, device),
    isReachable: () =>
      new Promise((resolve) => {
        const probe = connect(socket, () => {
          probe.destroy();
          resolve(true);
        }).on('error', () => resolve(false));
      }),
    close: () => {
      health?.close();
      channel.close();
    },
  };
}
