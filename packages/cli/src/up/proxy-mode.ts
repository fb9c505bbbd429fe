import { existsSync } from 'node:fs';
import { release } from 'node:os';
import { UsageError } from '@kubelab/component-base';
import { IPVS_SCHEDULERS, PROXY_MODES } from '@kubelab/kube-proxy/mode-names';
import { findEngine } from '@kubelab/lab/docker';
import type { LabPlan } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';
import { oneOf } from '../core/flag-values.ts';
import { missingModules } from '../doctor/kernel.ts';
import { offerPackages } from './apt.ts';
import type { Choice } from './choose-driver.ts';

export const proxyFlags = {
  'proxy-mode': {
    type: 'string',
    suggest: PROXY_MODES,
    description:
      "kube-proxy's mode: nftables (default), iptables, ipvs or userspace; changing it restarts the nodes",
  },
  'ipvs-scheduler': {
    type: 'string',
    suggest: IPVS_SCHEDULERS,
    description: 'the IPVS scheduling algorithm: rr (round robin, the default), lc, sh and others',
  },
} as const;

type ProxyChoice = Pick<LabPlan, 'proxyMode' | 'ipvsScheduler'>;

/** The flags take precedence over what the lab has. Throws usage errors. */
export function proxyChoice(
  flags: Readonly<Partial<Record<keyof typeof proxyFlags, string | undefined>>>,
  current: ProxyChoice | undefined,
): ProxyChoice {
  const proxyMode = oneOf('proxy-mode', flags['proxy-mode'], PROXY_MODES) ?? current?.proxyMode;
  const ipvsScheduler = oneOf('ipvs-scheduler', flags['ipvs-scheduler'], IPVS_SCHEDULERS);
  if (ipvsScheduler !== undefined && proxyMode !== 'ipvs')
    throw new UsageError('"--ipvs-scheduler" only has an effect in ipvs mode', 'add "--proxy-mode ipvs"');
  return { proxyMode, ipvsScheduler: ipvsScheduler ?? current?.ipvsScheduler };
}

/** Checks that nodes on this machine can run kube-proxy's mode, and installs its tool for nodes in namespaces. */
export async function requireProxyMode(
  { driver, proxyMode }: Pick<LabPlan, 'driver' | 'proxyMode'>,
  choice: Choice,
  hasIpvs = kernelHasIpvs,
): Promise<void> {
  if (proxyMode === undefined) return;
  if (driver === 'hollow')
    return choice.report.info('Hollow nodes have no kube-proxy, so its mode has no effect.');
  if (proxyMode !== 'ipvs') return;
  const engine = driver === 'docker' ? await findEngine() : undefined;
  // The kernel of an engine's virtual machine cannot be asked from here. There kube-proxy itself tells what is missing.
  if (engine?.state === 'running' && !engine.isHere) return;
  const wayOut = 'use "kubelab up --proxy-mode nftables" instead';
  if (engine?.state === 'running' && engine.mode === 'rootless')
    throw new Error(`ipvs mode needs root, but the engine is rootless; ${wayOut}`);
  if (!(await hasIpvs())) throw new Error(`this machine's kernel has no IPVS (module ip_vs); ${wayOut}`);
  const lacksTool = async () => driver === 'netns' && (await missingTools(['ipvsadm'])).length > 0;
  if (await lacksTool()) await offerPackages(choice, ['ipvsadm'], ['ipvsadm']);
  if (await lacksTool()) throw new Error(`ipvs mode needs ipvsadm, which is not installed; ${wayOut}`);
}

/** The kernel loads the module when a node first asks for IPVS. */
export async function kernelHasIpvs(): Promise<boolean> {
  return (
    existsSync('/proc/net/ip_vs') ||
    (await missingModules(`/lib/modules/${release()}`, ['ip_vs']))?.length === 0
  );
}
