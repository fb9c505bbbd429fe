/** Routes for `docker version`, `info` and `system df`. */
import { existsSync } from 'node:fs';
import { arch, cpus, hostname, release, totalmem } from 'node:os';
import { LABEL } from '../../core/names.ts';
import { ARCH, ignoreNotFound } from '../../core/runtime.ts';
import { textOrEmpty } from '../../files.ts';
import { listedContainer } from './container-views.ts';
import { listedImage } from './image.ts';
import type { Exchange, Route } from './server.ts';

/** The API version that is implemented, and the oldest version that clients may request. */
const API_VERSION = '1.44';
const MIN_API_VERSION = '1.24';
const MACHINES: Readonly<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' };

export const systemRoutes: readonly Route[] = [
  { on: 'HEAD /_ping', handle: ping },
  { on: 'GET /_ping', handle: ping },
  {
    on: 'GET /version',
    async handle({ engine, reply }) {
      const version = await versionOf(engine);
      const details = {
        ApiVersion: API_VERSION,
        MinAPIVersion: MIN_API_VERSION,
        Os: 'linux',
        Arch: ARCH,
      };
      reply(200, {
        Platform: { Name: 'containerd, by its CRI' },
        Components: [{ Name: 'containerd', Version: version, Details: details }],
        Version: version,
        ...details,
        GitCommit: '',
        GoVersion: '',
        BuildTime: '',
        KernelVersion: release(),
      });
    },
  },
  { on: 'GET /info', handle: info },
  {
    on: 'GET /system/df',
    async handle({ engine, reply }) {
      const [images, containers] = await Promise.all([engine.images(), engine.containers()]);
      const isUsed = (id: string) => containers.filter(({ imageId }) => imageId === id).length;
      reply(200, {
        LayersSize: images.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
        Images: images.map((image) => ({
          ...listedImage(image),
          Containers: isUsed(image.id),
          SharedSize: 0,
        })),
        Containers: await Promise.all(
          containers.map(async (one) => ({
            ...listedContainer(one, engine.clock.now()),
            SizeRw: one.isSandbox
              ? 0
              : ((await engine.runtime.containerDiskBytes(one.id).catch(ignoreNotFound)) ?? 0),
          })),
        ),
        Volumes: [],
        BuildCache: [],
      });
    },
  },
  // The kubelet manages the node's volumes, so there are no Docker volumes.
  { on: 'GET /volumes', handle: ({ reply }) => reply(200, { Volumes: [], Warnings: [] }) },
];

function ping({ response, request }: Exchange): void {
  response.writeHead(200, {
    'Api-Version': API_VERSION,
    'Builder-Version': '1',
    'Docker-Experimental': 'false',
    Ostype: 'linux',
    'Content-Type': 'text/plain; charset=utf-8',
  });
  response.end(request.method === 'HEAD' ? undefined : 'OK');
}

async function versionOf(engine: Exchange['engine']): Promise<string> {
  return (await engine.runtime.version()).replace(/^.*:\/\//, '').replace(/~.*$/, '');
}

async function info({ engine, reply }: Exchange): Promise<void> {
  const [version, containers, images, system] = await Promise.all([
    versionOf(engine),
    engine.containers(),
    engine.images(),
    textOrEmpty('/etc/os-release'),
  ]);
  const count = (state: string) => containers.filter((one) => one.state === state).length;
  const hasUnified = existsSync('/sys/fs/cgroup/cgroup.controllers');
  reply(200, {
    ID: containers[0]?.labels[LABEL.node] ?? hostname(),
    Containers: containers.length,
    ContainersRunning: count('running'),
    ContainersPaused: 0,
    ContainersStopped: containers.length - count('running'),
    Images: images.length,
    Driver: 'overlayfs',
    DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']],
    Plugins: { Volume: [], Network: [], Authorization: null, Log: ['json-file'] },
    MemoryLimit: true,
    SwapLimit: true,
    CpuCfsPeriod: true,
    CpuCfsQuota: true,
    CPUShares: true,
    CPUSet: true,
    PidsLimit: true,
    IPv4Forwarding: true,
    OomKillDisable: true,
    LoggingDriver: 'json-file',
    CgroupDriver: 'cgroupfs',
    CgroupVersion: hasUnified ? '2' : '1',
    KernelVersion: release(),
    OperatingSystem: /^PRETTY_NAME="?([^"\n]*)/m.exec(system)?.[1] ?? 'Linux',
    OSType: 'linux',
    Architecture: MACHINES[arch()] ?? arch(),
    NCPU: cpus().length,
    MemTotal: totalmem(),
    DockerRootDir: '/run/containerd',
    Name: hostname(),
    ServerVersion: version,
    Runtimes: { runc: { path: 'runc' } },
    DefaultRuntime: 'runc',
    Swarm: { LocalNodeState: 'inactive', ControlAvailable: false },
    RegistryConfig: { IndexConfigs: {}, InsecureRegistryCIDRs: ['127.0.0.0/8'], Mirrors: null },
    ContainerdCommit: { ID: version },
    RuncCommit: { ID: '' },
    InitCommit: { ID: '' },
    SecurityOptions: ['name=seccomp,profile=builtin'],
    Labels: [],
    Warnings: null,
    ExperimentalBuild: false,
    LiveRestoreEnabled: false,
  });
}
