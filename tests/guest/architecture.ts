import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { host } from './cache.ts';

/** The guest's architecture, as Debian and Docker name it. The host is always `amd64`. */
export type Architecture = 'amd64' | 'arm64';

const BINFMT = '/proc/sys/fs/binfmt_misc';
/** The binfmt_misc rule from Debian's qemu-user-static. The first field is the rule's name. */
const QEMU_RULE = '/usr/lib/binfmt.d/qemu-aarch64.conf';

/** A CPU without pointer authentication and SVE, which are very slow to emulate. */
export const ARM64_CPU = 'cortex-a72';

/**
 * Runs `job` with qemu-user registered, so that this machine can run arm64 programs, including in a chroot or
 * container.
 */
export async function withArm64Programs<T>(job: () => Promise<T>): Promise<T> {
  const name = `kubelab-guest-${process.pid}`;
  if (!existsSync(`${BINFMT}/register`)) await host('mount', '-t', 'binfmt_misc', 'binfmt_misc', BINFMT);
  const rule = (await readFile(QEMU_RULE, 'utf8')).trim().replace(/^:[^:]+/, `:${name}`);
  await writeFile(`${BINFMT}/register`, rule);
  process.env.QEMU_CPU = ARM64_CPU;
  try {
    return await job();
  } finally {
    await writeFile(`${BINFMT}/${name}`, '-1');
  }
}

/**
 * The mmdebstrap flags for a minimal arm64 system. It has few packages, because every installation script
 * runs under emulation.
 */
export const MINIMAL_ARM64 = [
  '--architectures=arm64',
  '--skip=check/qemu',
  '--variant=minbase',
  '--dpkgopt=force-unsafe-io',
  ...['doc', 'man', 'info', 'locale'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
] as const;
