/** Checks whether this machine can run the `netns` driver. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { CommandError, run } from '../../run.ts';
import { missingTools } from '../../tools.ts';
import type { Probe } from '../driver.ts';

const TOOLS = ['ip', 'nft', 'unshare', 'nsenter', 'setpriv', 'dockerd', 'containerd', 'runc', 'docker'];

/** Whether this machine can run nodes in namespaces. `missing` lists the tools that can be installed. */
export async function probeNetns(): Promise<Probe & { readonly missing?: readonly string[] }> {
  if (process.platform !== 'linux') return { ok: false, why: 'network namespaces need Linux' };
  if (process.getuid?.() !== 0) return { ok: false, why: 'network namespaces need root' };
  if (!(await hasAdminCapability())) return { ok: false, why: 'the CAP_SYS_ADMIN capability is missing' };
  const missing = await missingTools(TOOLS);
  if (missing.length > 0) return { ok: false, why: `not installed: ${missing.join(', ')}`, missing };
  if (!existsSync('/sys/fs/cgroup')) return { ok: false, why: 'no cgroups are mounted at /sys/fs/cgroup' };
  return { ok: true };
}

const CAP_SYS_ADMIN = 21n;

async function hasAdminCapability(): Promise<boolean> {
  const status = await readFile('/proc/self/status', 'utf8');
  const mask = /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1] ?? '0';
  return ((BigInt(`0x${mask}`) >> CAP_SYS_ADMIN) & 1n) === 1n;
}

/**
 * Kernel features that Services need, written as kube-proxy uses them. With `--check` the kernel validates the rules and changes nothing.
 */
const RULES = `table ip kubelab_probe {
  chain services { type nat hook prerouting priority -100; fib daddr type local tcp dport 1 dnat to 127.0.0.1:1; }
  chain spread { numgen random mod 2 vmap { 0 : accept, 1 : accept }; }
}
`;

/** Whether the kernel and `nft` support the rules of Services. Kernels of Docker Desktop and other LinuxKit machines lack some features. */
export async function checkKernel(): Promise<Probe> {
  try {
    await run(['nft', '--check', '--file', '-'], RULES);
    return { ok: true };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const said = error.stderr.split('\n')[0]?.replace(/^.*Error: /, '') ?? '';
    return {
      ok: false,
      why: `this kernel lacks nftables features that Services need (numgen and fib, available in Linux 5.13 with nft 1.0.1): ${said}`,
    };
  }
}
