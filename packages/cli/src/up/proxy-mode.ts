import { existsSync } from 'node:fs';
import { release } from 'node:os';
import { UsageError } from '@kubelab/component-base';
import { findEngine } from '@kubelab/lab/docker';
import { describeDriver, kubeProxyOptionsOf, type LabPlan, type PassedSettings } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';
import { missingModules } from '../doctor/kernel.ts';
import { offerPackages } from './apt.ts';
import type { Choice } from './choose-driver.ts';
import type { UpFlags } from './flags.ts';
import { requireValid, settingsOfFlags } from './setting-values.ts';

/**
 * Merges the kube-proxy flags of `up` with the lab's current options. Flags take precedence. Throws usage
 * errors.
 */
export function proxyChoice(flags: UpFlags, current: PassedSettings | undefined): PassedSettings {
  const given = kubeProxyOptionsOf(settingsOfFlags(flags));
  for (const name of Object.keys(given)) requireValid(name as keyof PassedSettings, given);
  const options = { ...kubeProxyOptionsOf(current ?? {}), ...given };
  if (given.ipvsScheduler !== undefined && options.proxyMode !== 'ipvs')
    throw new UsageError('"--ipvs-scheduler" only has an effect in ipvs mode', 'add "--proxy-mode ipvs"');
  return options;
}

/**
 * Checks that this machine supports the kube-proxy mode, and installs ipvsadm if the netns driver needs it.
 */
export async function requireProxyMode(
  { driver, proxyMode, kindCluster }: Pick<LabPlan, 'driver' | 'proxyMode' | 'kindCluster'>,
  choice: Choice,
  hasIpvs = kernelHasIpvs,
): Promise<void> {
  if (proxyMode === undefined) return;
  const { hasPodNetwork, needsEngine, usesHostPrograms } = describeDriver(driver);
  if (!hasPodNetwork)
    return choice.report.info('Hollow nodes have no kube-proxy, so its mode has no effect.');
  if (proxyMode !== 'ipvs') return;
  const engine = needsEngine ? await findEngine() : undefined;
  // The kernel of the engine's virtual machine cannot be inspected from here, so kube-proxy itself has to
  // report what is missing.
  if (engine?.state === 'running' && !engine.isHere) return;
  const workaround =
    kindCluster === undefined
      ? 'use "kubelab up --proxy-mode nftables" instead'
      : 'set the kube-proxy mode to nftables instead';
  if (engine?.state === 'running' && engine.mode === 'rootless')
    throw new Error(`ipvs mode needs root, but the container engine is rootless; ${workaround}`);
  if (!(await hasIpvs())) throw new Error(`this machine's kernel has no IPVS (module ip_vs); ${workaround}`);
  const lacksTool = async () => usesHostPrograms && (await missingTools(['ipvsadm'])).length > 0;
  if (await lacksTool()) await offerPackages(choice, ['ipvsadm'], ['ipvsadm']);
  if (await lacksTool()) throw new Error(`ipvs mode needs ipvsadm, which is not installed; ${workaround}`);
}

/**
 * Reports whether IPVS is loaded or available as a module. The kernel loads the module when a node first uses
 * IPVS.
 */
export async function kernelHasIpvs(): Promise<boolean> {
  return (
    existsSync('/proc/net/ip_vs') ||
    (await missingModules(`/lib/modules/${release()}`, ['ip_vs']))?.length === 0
  );
}
