import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { Service } from '@kubelab/api';
import type { DeepReadonly, InformerFactory } from '@kubelab/client';
import type { Logger } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { runTool } from './tools.ts';

/**
 * Logs why SCTP does not work on this node. The message is logged once, when the first Service with an SCTP
 * port appears.
 */
export function watchSctp(
  informers: InformerFactory,
  log: Logger,
  problem: () => Promise<string | undefined> = sctpProblem,
): void {
  let isReported = false;
  const look = ({ metadata, spec }: DeepReadonly<Service>) => {
    if (isReported || spec.ports?.some(({ protocol }) => protocol === 'SCTP') !== true) return;
    isReported = true;
    void problem().then((why) => {
      if (why === undefined) return;
      const service = `${metadata.namespace}/${metadata.name}`;
      log.warn('Services with SCTP ports do not work on this node', { why, service });
    });
  };
  informers.of(Service).addHandler({ onAdd: look, onUpdate: (_old, service) => look(service) });
}

/**
 * Returns the reason why SCTP does not work, or undefined if it does. Pods need SCTP sockets, and the rules
 * need SCTP connection tracking.
 */
async function sctpProblem(): Promise<string | undefined> {
  const canFollow = existsSync('/proc/sys/net/netfilter/nf_conntrack_sctp_timeout_established');
  if (!canFollow) return 'the kernel does not track SCTP connections (CONFIG_NF_CT_PROTO_SCTP)';
  // The module may only be loaded on first use, so try to load it now.
  await runTool('modprobe', ['sctp']).catch(harmless('the next line checks the result'));
  const protocols =
    (await readFile('/proc/net/protocols', 'utf8').catch(harmless('this only decides about a warning'))) ??
    'SCTP';
  return protocols.includes('SCTP') ? undefined : 'the kernel has no module for SCTP (CONFIG_IP_SCTP)';
}
