import { CommandError, run } from '../../run.ts';
import type { Probe } from '../driver.ts';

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
