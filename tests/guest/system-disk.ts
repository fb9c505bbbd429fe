import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Architecture, MINIMAL_ARM64, withArm64Programs } from './architecture.ts';
import { cached, type DebianRecipe, host, installDebian } from './cache.ts';

/** The guest's regular user, who is in the `docker` group and has no other privileges. */
export const USER = { name: 'dev', id: 1000 } as const;

/**
 * A Debian 13 system that is set up like a desktop. It has systemd with cgroup v2, systemd-resolved, AppArmor
 * and swap. A firewall is installed but disabled.
 */
const RECIPE = {
  suite: 'trixie',
  packages: [
    'linux-image-amd64',
    'systemd-sysv',
    'systemd-resolved',
    'libpam-systemd',
    'dbus-user-session',
    'apparmor',
    'ufw',
    'e2fsprogs',
    'openssh-server',
    'curl',
    'ca-certificates',
    'docker.io',
    'docker-cli',
    'docker-buildx',
    'docker-compose',
    'podman',
    // These packages provide podman's default runtime, container DNS and rootless networking. They are listed
    // explicitly because they are only recommended dependencies of podman.
    'crun',
    'aardvark-dns',
    'passt',
    'rootlesskit',
    'slirp4netns',
    'uidmap',
    // These are preinstalled, because `up` needs them for the netns driver and the guest has no network.
    'conntrack',
    'ipvsadm',
  ],
  files: {
    'etc/hostname': ['guest'],
    'etc/hosts': ['127.0.0.1 localhost guest', '::1 localhost'],
    'etc/fstab': [
      '/dev/vda / ext4 defaults 0 1',
      `/dev/vdb /home/${USER.name} ext4 defaults 0 2`,
      '/dev/vdc none swap x-systemd.makefs 0 0',
    ],
    // Configure the fixed addresses of QEMU's built-in network.
    'etc/systemd/network/50-qemu.network': [
      '[Match]',
      'Driver=virtio_net',
      '[Network]',
      'Address=10.0.2.15/24',
      'Gateway=10.0.2.2',
      'DNS=10.0.2.3',
    ],
    'etc/ssh/sshd_config.d/tests.conf': ['AuthorizedKeysFile /etc/ssh/tests.pub'],
  },
  commands: [
    `useradd --uid ${USER.id} --create-home --shell /bin/bash --groups docker ${USER.name}`,
    'ln --symbolic --force ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf',
    'systemctl enable systemd-networkd.service',
    // Disable periodic maintenance jobs, which could use up emulated CPU time at any moment.
    'systemctl mask apt-daily.timer apt-daily-upgrade.timer e2scrub_reap.service e2scrub_all.timer fstrim.timer',
  ],
} as const;

/**
 * An arm64 system that resembles Docker Desktop's virtual machine on a Mac. It has cgroup v2, Docker and
 * little else.
 */
const ARM64_RECIPE = {
  suite: RECIPE.suite,
  packages: [
    'linux-image-cloud-arm64',
    'systemd-sysv',
    'dbus',
    'e2fsprogs',
    'openssh-server',
    'curl',
    'iproute2',
    'procps',
    'docker.io',
    'docker-cli',
  ],
  flags: [
    ...MINIMAL_ARM64,
    // The initrd only has to mount the disk.
    '--setup-hook=cd "$1" && mkdir -p etc/initramfs-tools/conf.d usr/share/initramfs-tools/modules.d',
    '--setup-hook=echo MODULES=list >"$1/etc/initramfs-tools/conf.d/guest"',
    '--setup-hook=printf "%s\\n" virtio_pci virtio_blk ext4 >"$1/usr/share/initramfs-tools/modules.d/guest"',
  ],
  files: { ...RECIPE.files, 'etc/resolv.conf': ['nameserver 10.0.2.3'] },
  commands: RECIPE.commands.filter((command) => !command.includes('resolv.conf')),
} as const;

interface SystemRecipe extends DebianRecipe {
  /** Command-line flags for `mmdebstrap`. */
  readonly flags?: readonly string[];
  readonly files: Readonly<Record<string, readonly string[]>>;
  readonly commands: readonly string[];
}

export interface System {
  readonly architecture: Architecture;
  readonly disk: string;
  readonly kernel: string;
  readonly initrd: string;
  /** The private key with which both root and the user log in. */
  readonly key: string;
}

/** Builds the guest's system disk, unless it is already cached. */
export async function ensureSystem(architecture: Architecture): Promise<System> {
  const folder = await (architecture === 'amd64'
    ? cached('system', RECIPE, (into) => build(RECIPE, into))
    : cached('arm64-system', ARM64_RECIPE, (into) => withArm64Programs(() => build(ARM64_RECIPE, into))));
  return { architecture, ...systemIn(folder) };
}

function systemIn(folder: string): Omit<System, 'architecture'> {
  const at = (name: string) => join(folder, name);
  return { disk: at('disk.raw'), kernel: at('vmlinuz'), initrd: at('initrd.img'), key: at('key') };
}

async function build(recipe: SystemRecipe, folder: string): Promise<void> {
  const system = systemIn(folder);
  const tree = join(folder, 'tree');
  await installDebian(recipe, tree, ...(recipe.flags ?? []));
  await host('ssh-keygen', '-t', 'ed25519', '-N', '', '-f', system.key);
  const key = (await readFile(`${system.key}.pub`, 'utf8')).trim();
  for (const [path, lines] of Object.entries({ ...recipe.files, 'etc/ssh/tests.pub': [key] })) {
    await mkdir(dirname(join(tree, path)), { recursive: true });
    await writeFile(join(tree, path), `${lines.join('\n')}\n`);
  }
  await host('chroot', tree, 'sh', '-ec', recipe.commands.join('\n'));
  // QEMU starts the kernel itself, so the disk needs no boot loader and no partitions.
  await copyFile(join(tree, 'vmlinuz'), system.kernel);
  await copyFile(join(tree, 'initrd.img'), system.initrd);
  await makeDisk(tree, system.disk);
}

/** Converts a folder into a sparse ext4 disk image, and removes the folder. */
export async function makeDisk(tree: string, disk: string, ...options: readonly string[]): Promise<void> {
  // Initialize the inode tables now, because the guest would otherwise spend its first minutes doing so.
  const extended = ['lazy_itable_init=0', ...options].join();
  await host('mke2fs', '-t', 'ext4', '-E', extended, '-d', tree, disk, '20G');
  await rm(tree, { recursive: true });
}
