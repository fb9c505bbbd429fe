/** Identifies the engine behind the `docker` command, and decides whether it can run nodes. Pure. */
import { rootlessRefusal } from './rootless.ts';

/** The default MTU. */
export const USUAL_MTU = 1500;

/** The output of several `docker` commands. A field is undefined if its command failed. */
export interface EngineAnswers {
  /** `docker --version` */
  readonly client?: string | undefined;
  /** The engine's address in the current Docker context. */
  readonly endpoint?: string | undefined;
  /** `docker version` as JSON. */
  readonly version?: string | undefined;
  /** The error of `docker version`, if it failed. */
  readonly failure?: { readonly stderr: string; readonly isTimeout: boolean } | undefined;
  /** `docker info` as JSON. */
  readonly info?: string | undefined;
  readonly hasPodman?: boolean | undefined;
  /** The cgroup controllers that systemd has delegated to this user, separated by spaces. */
  readonly delegated?: string | undefined;
}

export interface Host {
  readonly platform: string;
  readonly release: string;
}

export type EngineMode =
  'rootful' | 'rootless' | 'remapped' | 'desktop' | 'colima' | 'vm' | 'remote' | 'windows';

/** Why an engine cannot run a lab, and how to fix it. */
export interface Obstacle {
  readonly why: string;
  readonly mend: string;
}

export interface RunningEngine {
  readonly state: 'running';
  readonly mode: EngineMode;
  /** True if the engine is podman, behind its Docker-compatible API. */
  readonly isPodman?: boolean;
  readonly version: string;
  readonly endpoint: string;
  /** Whether the engine's containers share this machine's kernel and network. */
  readonly isHere: boolean;
  readonly oldestApi: string | undefined;
  /** The cgroup controllers that systemd has delegated to this user, if that is known. */
  readonly delegated?: readonly string[] | undefined;
  readonly info: EngineInfo;
}

export type Engine =
  RunningEngine | ({ readonly state: 'absent' | 'denied' | 'stopped' | 'waking' | 'podman' } & Obstacle);

/** The fields of `docker info` that matter here. */
export interface EngineInfo {
  readonly Name?: string;
  readonly OperatingSystem?: string;
  readonly OSType?: string;
  readonly KernelVersion?: string;
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupVersion?: string;
  readonly CgroupDriver?: string;
  readonly MemoryLimit?: boolean;
  readonly CpuCfsQuota?: boolean;
  readonly PidsLimit?: boolean;
  readonly IPv4Forwarding?: boolean;
  /** Since Docker 28. The driver is `iptables` or `nftables`, and may end in `+firewalld`. */
  readonly FirewallBackend?: { readonly Driver?: string } | null;
  readonly MemTotal?: number;
  readonly DockerRootDir?: string;
  readonly SystemTime?: string;
  readonly HttpProxy?: string;
  readonly HttpsProxy?: string;
  /** Only the podman CLI returns this field. */
  readonly host?: { readonly buildahVersion?: string };
}

interface EngineVersion {
  readonly Server?: {
    readonly Version?: string;
    readonly MinAPIVersion?: string;
    readonly Components?: readonly { readonly Name?: string }[] | null;
  } | null;
}

export const USUAL_SOCKET = '/var/run/docker.sock';
/** If this variable is 1, kubelab also tries unsupported engines. */
export const ANY_ENGINE = 'KUBELAB_ANY_ENGINE';

const INSTALL_DOCKER = 'install Docker (https://docs.docker.com/get-docker/)';
export const USE_DOCKER = `${INSTALL_DOCKER} and make sure that the "docker" command and DOCKER_HOST point to it`;
export const USE_ROOTFUL =
  'switch to the engine that runs as root: unset DOCKER_HOST and run "docker context use default"';
export const PODMAN_REFUSED = 'the engine is podman, which is not supported with Compose';
/** The socket of rootful podman's Docker-compatible API. */
export const PODMAN_SOCKET = '/run/podman/podman.sock';
/** The oldest podman that was tested. */
const PODMAN_MIN = '4.3';
const START_PODMAN = 'run "systemctl --user enable --now podman.socket"';
const SET_UP_ROOTLESS = 'set up rootless Docker with "dockerd-rootless-setuptool.sh install"';
const USE_PODMAN = `install the Docker CLI (often packaged as docker-cli) and ${START_PODMAN}`;

/**
 * These errors mean that something listens on the socket, but the engine has not started yet or is too busy.
 */
const IS_STARTING =
  /Internal Server Error|Bad Gateway|Service Unavailable|bad response from docker engine|connection reset|temporarily unavailable|\bEOF\b/i;

export function isWsl({ platform, release }: Host): boolean {
  return platform === 'linux' && /microsoft/i.test(release);
}

export function readEngine(answers: EngineAnswers, host: Host): Engine {
  const { client, endpoint = `unix://${USUAL_SOCKET}` } = answers;
  if (client === undefined) return absent(answers, host);
  const server = parse<EngineVersion>(answers.version).Server;
  const info = parse<EngineInfo>(answers.info);
  // The podman CLI can be installed as a script or a link named docker. Its flags and output differ from
  // Docker's.
  if (/^podman/im.test(client) || info.host?.buildahVersion !== undefined) {
    const why = 'the "docker" command is podman, but kubelab needs the Docker CLI to use that engine';
    return { state: 'podman', why, mend: host.platform === 'linux' ? USE_PODMAN : USE_DOCKER };
  }
  if (server?.Version === undefined) return silent(answers, endpoint, host);
  const isRemote = !/^(unix|npipe):|^\w+:\/\/([^/]*@)?(localhost|127\.[\d.]+|\[::1\])(:\d+)?\/?$/.test(
    endpoint,
  );
  // Docker Desktop does not count as local. Under WSL it shares this machine's kernel, but not its network.
  const isHere =
    !isRemote &&
    host.platform === 'linux' &&
    !isDesktop(info) &&
    (info.KernelVersion ?? host.release) === host.release;
  return {
    state: 'running',
    mode: isRemote ? 'remote' : modeOf(info, isHere),
    ...(server.Components?.some(({ Name }) => Name === 'Podman Engine') === true ? { isPodman: true } : {}),
    version: server.Version,
    endpoint: hidePassword(endpoint),
    isHere,
    oldestApi: server.MinAPIVersion,
    delegated: answers.delegated?.trim().split(' '),
    info,
  };
}

function isDesktop({ OperatingSystem = '' }: EngineInfo): boolean {
  return OperatingSystem.startsWith('Docker Desktop');
}

export function hasSecurityOption({ SecurityOptions }: EngineInfo, name: string): boolean {
  return SecurityOptions?.some((option) => option.split(',')[0] === `name=${name}`) === true;
}

function modeOf(info: EngineInfo, isHere: boolean): EngineMode {
  if (info.OSType === 'windows') return 'windows';
  if (hasSecurityOption(info, 'rootless')) return 'rootless';
  if (hasSecurityOption(info, 'userns')) return 'remapped';
  if (isDesktop(info)) return 'desktop';
  if (isHere) return 'rootful';
  return info.Name?.startsWith('colima') === true ? 'colima' : 'vm';
}

function absent({ hasPodman }: EngineAnswers, host: Host): Engine {
  const why = 'docker is not installed';
  if (hasPodman === true && host.platform === 'linux')
    return {
      state: 'absent',
      why: `${why}, and kubelab needs the Docker CLI to use podman`,
      mend: USE_PODMAN,
    };
  const integrate = 'start Docker Desktop and enable its WSL integration for this distribution, or ';
  return { state: 'absent', why, mend: `${isWsl(host) ? integrate : ''}${INSTALL_DOCKER}` };
}

function silent({ failure, hasPodman }: EngineAnswers, endpoint: string, host: Host): Engine {
  const { stderr = '', isTimeout = false } = failure ?? {};
  const orPodman =
    hasPodman === true && host.platform === 'linux' && !endpoint.includes('podman')
      ? `; or, to use podman, ${START_PODMAN}`
      : '';
  if (stderr.includes('permission denied')) {
    const mend = endpoint.includes('podman')
      ? `run kubelab as root, or unset DOCKER_HOST and ${START_PODMAN}`
      : `run "sudo usermod -aG docker $USER" and log in again; or ${SET_UP_ROOTLESS}${orPodman}`;
    return { state: 'denied', why: 'this user does not have permission to use the Docker engine', mend };
  }
  if (stderr.includes('manually paused'))
    return {
      state: 'stopped',
      why: 'Docker Desktop is paused',
      mend: 'resume it from the Docker Desktop menu',
    };
  if (isTimeout || IS_STARTING.test(stderr))
    return {
      state: 'waking',
      why: 'the Docker engine is still starting or is not responding',
      mend: engineCommand('restart', endpoint, host),
    };
  const place = endpoint === `unix://${USUAL_SOCKET}` ? '' : ` at ${hidePassword(endpoint)}`;
  return {
    state: 'stopped',
    why: `cannot connect to the Docker engine${place}`,
    mend: engineCommand('start', endpoint, host) + orPodman,
  };
}

function engineCommand(verb: 'start' | 'restart', endpoint: string, host: Host): string {
  if (endpoint === `unix://${PODMAN_SOCKET}`) return `run "sudo systemctl ${verb} podman.socket"`;
  const ofUser = /^unix:\/\/\/run\/user\/\d+\/(docker|podman\/podman)\.sock$/.exec(endpoint)?.[1];
  if (ofUser !== undefined)
    return `run "systemctl --user ${verb} ${ofUser === 'docker' ? 'docker' : 'podman.socket'}"`;
  if (endpoint.includes('colima')) return `run "colima ${verb}"`;
  if (/\/\.docker\/(desktop|run)\//.test(endpoint)) return `${verb} Docker Desktop`;
  if (endpoint !== `unix://${USUAL_SOCKET}`)
    return `${verb} that engine, or switch to another one: unset DOCKER_HOST and run "docker context use default"`;
  if (host.platform !== 'linux') return `${verb} Docker Desktop`;
  return `${isWsl(host) ? `${verb} Docker Desktop, or ` : ''}run "sudo systemctl ${verb} docker"`;
}

/** Returns why an installed engine is not supported, or undefined if it is supported. */
export function refusalOf(engine: Engine): Obstacle | undefined {
  if (engine.state !== 'running') return engine.state === 'podman' ? engine : undefined;
  if (engine.isPodman === true) return podmanRefusal(engine);
  switch (engine.mode) {
    case 'rootless':
      return isOnLocalSocket(engine)
        ? rootlessRefusal(engine)
        : {
            why: 'the Docker engine is rootless, which kubelab supports only through a local socket on Linux',
            mend: USE_ROOTFUL,
          };
    case 'remapped':
      return {
        why: "the Docker engine remaps users, so its containers cannot read the lab's files or run nodes",
        mend: 'remove "userns-remap" from /etc/docker/daemon.json and run "sudo systemctl restart docker"',
      };
    case 'remote':
      return {
        why: `the Docker engine is on another machine (${engine.endpoint}), so it cannot reach the lab's folder or this machine's loopback`,
        mend: 'run kubelab on that machine, or switch to a local engine: unset DOCKER_HOST and run "docker context use default"',
      };
    case 'windows':
      return {
        why: 'the Docker engine runs Windows containers',
        mend: 'switch Docker Desktop to Linux containers',
      };
    default:
      return undefined;
  }
}

function isOnLocalSocket({ isHere, endpoint }: RunningEngine): boolean {
  return isHere && endpoint.startsWith('unix://');
}

function podmanRefusal(engine: RunningEngine): Obstacle | undefined {
  if (!isOnLocalSocket(engine))
    return {
      why: 'the podman engine is remote or in a virtual machine, and kubelab supports only a local socket on Linux',
      mend: USE_DOCKER,
    };
  if (engine.version.localeCompare(PODMAN_MIN, 'en', { numeric: true }) < 0)
    return { why: `the podman engine is older than ${PODMAN_MIN}`, mend: 'update podman' };
  return engine.mode === 'rootless' ? rootlessRefusal(engine) : undefined;
}

/**
 * Returns the engine's socket path on the machine where the engine runs. In a virtual machine, this is always
 * the default path.
 */
export function socketOf(engine: Engine): string {
  const isOwn = engine.state === 'running' && isOnLocalSocket(engine);
  return isOwn ? engine.endpoint.slice('unix://'.length) : USUAL_SOCKET;
}

/**
 * Masks the credentials in an address. A password may contain any character, and the user name may be a
 * token.
 */
export function hidePassword(address: string): string {
  return address.startsWith('unix://') ? address : address.replace(/^([a-z][a-z\d+]*:\/\/)?.*@/is, '$1***@');
}

function parse<T extends object>(text: string | undefined): Partial<T> {
  try {
    return (JSON.parse(text ?? '') as T | null) ?? {};
  } catch {
    // The command printed nothing, or is not the Docker CLI.
    return {};
  }
}
