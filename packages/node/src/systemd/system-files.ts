/** The settings of systemd, journald and OpenSSH on a node. Pure. */
import type { NetworkInterfaceInfo } from 'node:os';
import type { Files } from '../files.ts';

/** The lab's keys are copied here, because OpenSSH only accepts files that belong to root. */
export const SSH_FOLDER = '/run/kubelab/ssh';

export const SSH_FILES: Files = {
  // Without this file, every login and cron job logs a warning.
  '/etc/locale.conf': 'LANG=C.UTF-8\n',
  '/etc/ssh/sshd_config.d/kubelab.conf': `HostKey ${SSH_FOLDER}/host
AuthorizedKeysFile .ssh/authorized_keys ${SSH_FOLDER}/%u.pub
PasswordAuthentication no
KbdInteractiveAuthentication no
Include ${SSH_FOLDER}/listen.conf
`,
  '/etc/ssh/ssh_config.d/kubelab.conf': `IdentityFile ${SSH_FOLDER}/root
IdentityFile ~/.ssh/id_ed25519
IdentityFile ~/.ssh/id_rsa
GlobalKnownHostsFile /etc/ssh/ssh_known_hosts ${SSH_FOLDER}/known_hosts
`,
};

/**
 * Returns the file that lists sshd's listen addresses, excluding link-local ones. The addresses may change at
 * every boot, so the file is kept outside `/etc/ssh`, where a reset would restore an outdated copy.
 */
export function sshAddressFiles(addresses: readonly NetworkInterfaceInfo[]): Files {
  const lines = addresses
    .filter(({ scopeid }) => !scopeid)
    .map(({ address }) => `ListenAddress ${address}\n`);
  return { [`${SSH_FOLDER}/listen.conf`]: lines.join('') };
}

const NODE_UNIT = `[Unit]
Description=Network services of kubelab

[Service]
ExecStart=/run/kubelab/kubelab-node
Restart=always
StartLimitInterval=0
RestartSec=1
`;

/**
 * Returns the files that are rewritten at every boot. `runtimeEnv` contains the container runtime's proxies
 * and certificate folders.
 */
export function bootFiles(runtimeEnv: Readonly<Record<string, string | undefined>>): Files {
  const variables = Object.entries(runtimeEnv).flatMap(([name, value]) =>
    value ? `${name}=${JSON.stringify(value)}\n` : [],
  );
  return {
    // Turn the watchdog off, because the watchdog device belongs to the host (SYSTEMD-1).
    //
    // Keep the stop timeout short, because a shutdown waits for the whole timeout if a pod's process ignores
    // SIGTERM.
    '/run/systemd/system.conf.d/kubelab.conf': '[Manager]\nRebootWatchdogSec=off\nDefaultTimeoutStopSec=5s\n',
    // journald must not read the kernel log or change the audit settings, because both belong to the host
    // (SYSTEMD-1).
    '/run/systemd/journald.conf.d/kubelab.conf':
      '[Journal]\nStorage=persistent\nSystemMaxUse=64M\nReadKMsg=no\nAudit=\n',
    '/run/systemd/system/kubelab-node.service': NODE_UNIT,
    '/run/systemd/system/multi-user.target.d/kubelab.conf': '[Unit]\nWants=kubelab-node.service\n',
    // Clear ExecStartPre, because Debian's unit would run modprobe (SYSTEMD-1).
    '/run/systemd/system/containerd.service.d/00-kubelab.conf':
      '[Service]\nExecStartPre=\nEnvironmentFile=/run/kubelab/containerd.env\n',
    '/run/kubelab/containerd.env': variables.join(''),
  };
}
