/** Pure functions for the requirements that a rootless container engine must meet to run nodes. */

interface RootlessEngine {
  readonly info: { readonly CgroupVersion?: string; readonly CgroupDriver?: string };
  readonly delegated?: readonly string[] | undefined;
  readonly isPodman?: boolean;
}

/** The cgroup controllers that limit and measure nodes and pods. */
export const CONTROLLERS = ['cpu', 'memory', 'pids'];

const DELEGATE_FOLDER = '/etc/systemd/system/user@.service.d';
const DELEGATE = [
  `sudo mkdir -p ${DELEGATE_FOLDER}`,
  `printf '[Service]\\nDelegate=cpu cpuset io memory pids\\n' | sudo tee ${DELEGATE_FOLDER}/delegate.conf`,
].join(' && ');

/** Returns the path of the file that lists the cgroup controllers that systemd has delegated to a user. */
export function delegationFile(uid: number): string {
  return `/sys/fs/cgroup/user.slice/user-${uid}.slice/user@${uid}.service/cgroup.controllers`;
}

/** Returns why nodes cannot run on this rootless engine and how to fix it, or undefined if they can run. */
export function rootlessRefusal({ info, delegated, isPodman }: RootlessEngine) {
  const engine = `the ${isPodman === true ? 'podman' : 'Docker'} engine is rootless`;
  if (info.CgroupVersion !== '2')
    return {
      why: `${engine}, which requires cgroup v2, but this machine uses cgroup v1`,
      mend: `add "systemd.unified_cgroup_hierarchy=1" to the kernel's command line and restart the machine`,
    };
  if (info.CgroupDriver !== 'systemd') {
    const restart = `systemctl --user restart ${isPodman === true ? 'podman.socket podman' : 'docker'}`;
    return {
      why: `${engine} and does not use systemd's user session, so it has no cgroups for nodes`,
      mend: `run "sudo apt-get install dbus-user-session" (dbus-daemon on Fedora), log in again without su or sudo, and run "${restart}"`,
    };
  }
  const missing = CONTROLLERS.filter((name) => delegated?.includes(name) === false);
  if (missing.length === 0) return undefined;
  return {
    why: `${engine}, and these cgroup controllers are not delegated to this user: ${missing.join(', ')}`,
    mend: `run "${DELEGATE}" and restart the machine`,
  };
}
