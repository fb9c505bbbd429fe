import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, rm, symlink, truncate } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { GrpcServer, loadProto } from '@kubelab/rpc';
import { serveSocket } from '../../../plugins/serve-socket.ts';

const run = promisify(execFile);
/** CSI's numbers for the capabilities of a node service. */
const STAGES = 1;
const HAS_STATS = 2;
const EXPANDS = 3;

export interface FolderDriverOptions {
  readonly name: string;
  /** `/var/lib/kubelet` */
  readonly kubeletDir: string;
  /** The folder that contains a folder for each volume. */
  readonly dataDir: string;
  readonly nodeId: string;
  /**
   * If true, volumes are mounted, as real drivers do. If false, they are only linked, which needs no
   * privileges.
   */
  readonly mounts: boolean;
  readonly volumesMax?: number;
}

interface NodeRequest {
  readonly volumeId: string;
  readonly volumePath?: string;
  readonly capacityRange?: { readonly requiredBytes: number | bigint };
  readonly volumeCapability?: { readonly block?: object | null };
  readonly stagingTargetPath: string;
  readonly targetPath: string;
}

/**
 * A running test CSI driver. It records the calls that it receives, in order, and the kubelet's responses to
 * its registration.
 */
export interface FolderDriver {
  readonly calls: readonly {
    readonly rpc: string;
    readonly request: NodeRequest & Record<string, unknown>;
  }[];
  readonly registrations: readonly { readonly pluginRegistered: boolean; readonly error: string }[];
  stop(): Promise<void>;
}

const BLOCK_BYTES = 16 * 1024 * 1024;

/** Starts a test CSI driver that stores each volume as a folder. */
export async function startFolderDriver(options: FolderDriverOptions): Promise<FolderDriver> {
  const { name, kubeletDir, dataDir, nodeId, mounts } = options;
  const calls: FolderDriver['calls'][number][] = [];
  const registrations: FolderDriver['registrations'][number][] = [];
  /** The new sizes of volumes that were expanded while mounted. */
  const sizes = new Map<string, number>();
  const note =
    (rpc: string, act: (request: NodeRequest) => Promise<unknown>) => async (request: NodeRequest) => {
      calls.push({ rpc, request: request as FolderDriver['calls'][number]['request'] });
      return (await act(request)) ?? {};
    };
  const endpoint = join(kubeletDir, 'plugins', name, 'csi.sock');
  const registration = join(kubeletDir, 'plugins_registry', `${name}-reg.sock`);
  for (const socket of [endpoint, registration]) {
    await mkdir(dirname(socket), { recursive: true });
    await rm(socket, { force: true });
  }

  const driver = new GrpcServer();
  driver.addService(loadProto('csi').service('csi.v1.Node'), {
    unary: {
      NodeGetInfo: () => ({
        nodeId,
        maxVolumesPerNode: options.volumesMax ?? 8,
        accessibleTopology: { segments: { [`${name}/node`]: nodeId } },
      }),
      NodeGetCapabilities: () => ({
        capabilities: [STAGES, HAS_STATS, EXPANDS].map((type) => ({ rpc: { type } })),
      }),
      NodeStageVolume: note('NodeStageVolume', async ({ volumeId }) => {
        await mkdir(join(dataDir, volumeId), { recursive: true });
      }),
      NodeGetVolumeStats: ({ volumeId }: NodeRequest) => {
        const total = sizes.get(volumeId) ?? BLOCK_BYTES;
        const bytes = { total, used: 4096, available: total - 4096, unit: 1 };
        return { usage: [bytes, { total: 100, used: 1, available: 99, unit: 2 }] };
      },
      NodeExpandVolume: note('NodeExpandVolume', async ({ volumeId, capacityRange }) => {
        sizes.set(volumeId, Number(capacityRange?.requiredBytes));
        return { capacityBytes: capacityRange?.requiredBytes };
      }),
      NodeUnstageVolume: note('NodeUnstageVolume', () => Promise.resolve()),
      NodePublishVolume: note('NodePublishVolume', async (request) => {
        const { volumeId, targetPath, volumeCapability } = request;
        if (existsSync(targetPath)) return; // the volume is already published
        const isBlock = Boolean(volumeCapability?.block);
        const source = join(dataDir, isBlock ? `${volumeId}.img` : volumeId);
        if (isBlock) {
          await appendFile(source, '');
          await truncate(source, BLOCK_BYTES);
        } else await mkdir(source, { recursive: true });
        if (!mounts) {
          await symlink(source, targetPath);
          return;
        }
        if (isBlock) await appendFile(targetPath, '');
        else await mkdir(targetPath, { recursive: true });
        await run('mount', ['--bind', source, targetPath]);
      }),
      NodeUnpublishVolume: note('NodeUnpublishVolume', async ({ targetPath }) => {
        if (mounts) await run('umount', [targetPath]).catch(() => undefined);
        await rm(targetPath, { recursive: true, force: true });
      }),
    },
  });
  const listeners = [await serveSocket(driver, endpoint)];

  const registrar = new GrpcServer();
  registrar.addService(loadProto('plugin-registration').service('pluginregistration.Registration'), {
    unary: {
      GetInfo: () => ({ type: 'CSIPlugin', name, endpoint, supportedVersions: ['1.0.0'] }),
      NotifyRegistrationStatus: (status: FolderDriver['registrations'][number]) => {
        registrations.push(status);
        return {};
      },
    },
  });
  listeners.push(await serveSocket(registrar, registration));
  return {
    calls,
    registrations,
    async stop() {
      for (const listener of listeners) listener.close();
      await Promise.all([driver.stop(0), registrar.stop(0)]);
      await rm(registration, { force: true });
    },
  };
}
