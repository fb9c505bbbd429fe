import { writeFile } from 'node:fs/promises';
import { errorMessage, type Logger } from '@kubelab/component-base';
import type { IpFamily } from '@kubelab/component-base/ip';
import { staleFlows, type UdpEndpoints } from './core/stale-flows.ts';
import type { ProxyFlags } from './flags.ts';
import { runTool, succeeds } from './tools.ts';

/** Deletes the conntrack entries of UDP flows whose destination is not one of these endpoints. */
export async function forgetUdp(endpoints: UdpEndpoints, family: IpFamily, log: Logger): Promise<void> {
  const udp = ['-f', family.toLowerCase(), '-p', 'udp'];
  const listing = await runTool('conntrack', ['-L', ...udp]).catch((error: unknown) => {
    log.warn('conntrack failed: UDP clients may keep sending to removed endpoints', {
      err: errorMessage(error),
    });
    return '';
  });
  for (const { destination, endpoint } of staleFlows(listing, endpoints)) {
    const original = ['--orig-dst', destination.address, '--orig-port-dst', String(destination.port)];
    const reply = ['--reply-src', endpoint.address, '--reply-port-src', String(endpoint.port)];
    // Ignore failures, because `conntrack` fails if the entry has already expired.
    await succeeds('conntrack', ['-D', ...udp, ...original, ...reply]);
  }
}

/**
 * Sets the conntrack TCP timeout sysctls, which are per network namespace. Upstream also sets
 * `nf_conntrack_max`, but that applies to the whole host.
 */
export async function setTcpTimeouts(flags: ProxyFlags, log: Logger): Promise<void> {
  for (const state of ['established', 'close-wait'] as const) {
    const seconds = Math.ceil(flags[`conntrack-tcp-timeout-${state}`] / 1000);
    if (seconds === 0) continue;
    const path = `/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_${state.replace('-', '_')}`;
    await writeFile(path, String(seconds)).catch((error: unknown) =>
      log.warn('failed to set conntrack timeout', { err: errorMessage(error) }),
    );
  }
}
