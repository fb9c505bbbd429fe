import { join } from 'node:path';
import { type Architecture, ARM64_CPU } from './architecture.ts';
import { cached, installDebian } from './cache.ts';
import type { System } from './system-disk.ts';

/**
 * The Debian release that QEMU is taken from on every host, because Debian 12's QEMU is much slower. QEMU and
 * its libraries are unpacked, not installed.
 */
const SUITE = 'trixie';

/** The guest's disks, in the same order as in its `/etc/fstab`. */
const DISKS = ['system.raw', 'home.raw', 'swap.raw'];

/** The fourth disk of the arm64 guest, with the data directory of its Docker. */
export const ENGINE_DISK = 'engine.raw';

export const MACHINES = {
  amd64: {
    cacheName: 'qemu',
    package: 'qemu-system-x86',
    program: 'qemu-system-x86_64',
    // Westmere has the instructions that Node.js needs, but not the wide vector instructions, which are slow
    // to emulate.
    hardware: ['-cpu', 'Westmere'],
    kernelWords: 'console=ttyS0',
    disks: DISKS,
  },
  arm64: {
    cacheName: 'arm64-qemu',
    package: 'qemu-system-arm',
    program: 'qemu-system-aarch64',
    // Disable the network boot ROM, because the QEMU package does not include it.
    hardware: ['-machine', 'virt', '-cpu', ARM64_CPU, '-global', 'virtio-net-pci.romfile='],
    // Disable AppArmor, to match Docker Desktop's virtual machine.
    kernelWords: 'console=ttyAMA0 apparmor=0 nokaslr systemd.mount-extra=/dev/vdd:/var/lib/docker:ext4',
    disks: [...DISKS, ENGINE_DISK],
  },
} as const satisfies Record<Architecture, object>;

/** Features that a lab does not need, and that add seconds to every boot. */
const IDLE_UNITS = [
  'getty.target',
  'modprobe@drm.service',
  'modprobe@efi_pstore.service',
  'ldconfig.service',
  'cron.service',
  'networking.service',
  'timers.target',
];

/**
 * Returns the QEMU command that runs the guest with software emulation and no external network. Run it in the
 * folder that contains the disks.
 */
export async function emulatorCommand(
  { architecture, kernel, initrd }: System,
  sshPort: number,
): Promise<string[]> {
  const machine = MACHINES[architecture];
  const recipe = { suite: SUITE, packages: [machine.package] };
  const tree = await cached(machine.cacheName, recipe, (folder) =>
    installDebian(recipe, folder, '--variant=extract'),
  );
  const libraries = join(tree, 'usr/lib/x86_64-linux-gnu');
  // QEMU caches translated code by address, so programs start faster without address randomization.
  const kernelWords = [
    `root=/dev/vda ${machine.kernelWords} quiet mitigations=off norandmaps systemd.ssh_auto=no`,
    ...IDLE_UNITS.map((unit) => `systemd.mask=${unit}`),
  ];
  const loader = [join(libraries, 'ld-linux-x86-64.so.2'), '--library-path', libraries];
  const firmware = ['-L', join(tree, 'usr/share/qemu'), '-L', join(tree, 'usr/share/seabios')];
  const hardware = ['-accel', 'tcg', ...machine.hardware, '-m', '8G'];
  // Advance the guest's clock by one nanosecond per instruction, so that timeouts in the guest do not depend
  // on the host's speed or load.
  const clock = ['-icount', 'shift=0'];
  const devices = ['-nodefaults', '-display', 'none', '-serial', 'stdio', '-device', 'virtio-rng-pci'];
  const boot = ['-kernel', kernel, '-initrd', initrd, '-append', kernelWords.join(' ')];
  // Use `cache=unsafe`, so that QEMU does not wait for the host's disk. Killing QEMU loses no writes, because
  // they stay in the host's page cache.
  const disks = machine.disks.flatMap((disk) => ['-drive', `file=${disk},format=raw,if=virtio,cache=unsafe`]);
  const network = ['-nic', `user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:${sshPort}-:22`];
  const qemu = join(tree, 'usr/bin', machine.program);
  return [loader, qemu, firmware, hardware, clock, devices, boot, disks, network].flat();
}
