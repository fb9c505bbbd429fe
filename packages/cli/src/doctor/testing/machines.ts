/**
 * Simulated output of `docker` on other kinds of machines. It was not recorded, but written from the
 * documentation, sources and public bug reports of Docker, podman, colima and WSL.
 */
import type { EngineAnswers, EngineInfo, Host } from '@kubelab/lab/plan';

export const GIB = 2 ** 30;
export const UBUNTU: Host = { platform: 'linux', release: '6.8.0-50-generic' };
export const FEDORA: Host = { platform: 'linux', release: '6.11.4-301.fc41.x86_64' };
export const MAC: Host = { platform: 'darwin', release: '24.1.0' };
export const WSL2: Host = { platform: 'linux', release: '5.15.167.4-microsoft-standard-WSL2' };

const CLIENT = 'Docker version 28.3.3, build 980b856\n';
const SECURITY = ['name=seccomp,profile=builtin', 'name=cgroupns'];

export function answers(
  info: EngineInfo = {},
  endpoint = 'unix:///var/run/docker.sock',
  server = {},
): EngineAnswers {
  return {
    client: CLIENT,
    endpoint,
    version: JSON.stringify({
      Server: { Version: '28.3.3', MinAPIVersion: '1.24', Components: [{ Name: 'Engine' }], ...server },
    }),
    info: JSON.stringify({
      OSType: 'linux',
      OperatingSystem: 'Ubuntu 24.04.1 LTS',
      KernelVersion: UBUNTU.release,
      SecurityOptions: SECURITY,
      CgroupVersion: '2',
      IPv4Forwarding: true,
      HttpProxy: '',
      HttpsProxy: '',
      ...info,
    }),
  };
}

export function failing(stderr: string, endpoint = 'unix:///var/run/docker.sock'): EngineAnswers {
  return { client: CLIENT, endpoint, failure: { stderr, isTimeout: false } };
}

export function rootless(info: EngineInfo = {}, socket = 'docker.sock', server = {}): EngineAnswers {
  const all = { SecurityOptions: [...SECURITY, 'name=rootless'], CgroupDriver: 'systemd', ...info };
  return { ...answers(all, `unix:///run/user/1000/${socket}`, server), delegated: 'cpu memory pids\n' };
}

const DESKTOP = {
  Name: 'docker-desktop',
  OperatingSystem: 'Docker Desktop',
  KernelVersion: '6.10.14-linuxkit',
  HttpProxy: 'http.docker.internal:3128',
  HttpsProxy: 'http.docker.internal:3128',
};

export const ENGINES = {
  rootful: answers(),
  docker29: answers({}, undefined, { Version: '29.2.1', MinAPIVersion: '1.44' }),
  desktopOnMac: answers(DESKTOP, 'unix:///Users/me/.docker/run/docker.sock'),
  desktopOnLinux: answers(DESKTOP, 'unix:///home/me/.docker/desktop/docker.sock'),
  desktopInWsl: answers({ ...DESKTOP, KernelVersion: WSL2.release }),
  colima: answers({ Name: 'colima' }, 'unix:///Users/me/.colima/default/docker.sock'),
  fedora: answers({ KernelVersion: FEDORA.release, SecurityOptions: [...SECURITY, 'name=selinux'] }),
  rootless: rootless(),
  undelegated: { ...rootless(), delegated: 'memory pids\n' },
  remapped: answers({ SecurityOptions: [...SECURITY, 'name=userns'] }),
  remote: answers({}, 'ssh://me:secret@build.example'),
  podmanScript: { client: 'podman version 5.2.5\n', version: '{"Client":{"Version":"5.2.5"}}' },
  podmanLink: { client: 'docker version 5.2.5\n', info: '{"host":{"buildahVersion":"1.37.5"}}' },
  podmanSocket: answers({}, 'unix:///run/podman/podman.sock', {
    Version: '5.2.5',
    Components: [{ Name: 'Podman Engine' }],
  }),
  podmanRootless: rootless({}, 'podman/podman.sock', {
    Version: '5.2.5',
    Components: [{ Name: 'Podman Engine' }],
  }),
  podman3: answers({}, 'unix:///run/podman/podman.sock', {
    Version: '3.4.4',
    Components: [{ Name: 'Podman Engine' }],
  }),
} satisfies Record<string, EngineAnswers>;
