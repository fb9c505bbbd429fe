/**
 * The `doctor` checks for optional kernel features. They only suggest fixes that the user can apply on this
 * machine. Pure.
 */
import {
  BRIDGE_GAP,
  CONTROLLERS,
  controllerGap,
  type DriverCapabilities,
  effectOf,
  type Feature,
  type Gap,
  isWsl,
} from '@kubelab/lab/plan';
import { type Facts, fine, MODULES, type Verdict } from './facts.ts';
import { asRoot } from './kernel-rows.ts';

/**
 * Returns the entries of `features` that the kernel lacks. Uses the result of probing the driver with a test
 * node if there is one, and otherwise relies on the kernel's files.
 */
function gapsOf(
  { netns, kernel }: Facts,
  driver: DriverCapabilities,
  ...features: readonly Feature[]
): Gap[] {
  const gaps = (driver.usesHostPrograms ? netns.gaps : undefined) ?? [
    ...(['cpu', 'memory'] as const)
      .filter((name) => kernel.controllers?.includes(name) === false)
      .map(controllerGap),
    ...(kernel.filtersBridges === false ? [BRIDGE_GAP] : []),
  ];
  return gaps.filter(({ feature }) => features.includes(feature));
}

function warning(gaps: readonly Gap[], mend: string): Verdict | undefined {
  if (gaps.length === 0) return undefined;
  return {
    level: 'warning',
    found: gaps.map(({ why }) => why).join('; '),
    problem: gaps.map(effectOf).join('; '),
    mend,
  };
}

export function cgroups(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  const { cgroupVersion, controllers, isFixed } = facts.kernel;
  const gaps = gapsOf(facts, driver, 'cgroups', 'cpu', 'memory');
  // Check only the memory controller, because it is the only cgroup controller that is commonly disabled on
  // the kernel command line.
  const isOff =
    isFixed !== true &&
    controllers?.includes('memory') === false &&
    gaps.some(({ feature }) => feature === 'memory');
  const mend = isOff
    ? `add "cgroup_enable=memory" to the kernel's command line and restart the machine`
    : 'pods with limits still run; keep workloads small, and test limits on another machine';
  const present = CONTROLLERS.filter((name) => controllers?.includes(name));
  return (
    warning(gaps, mend) ??
    (cgroupVersion === undefined || controllers === undefined
      ? undefined
      : fine(`v${cgroupVersion} with ${present.join(', ')}`))
  );
}

export function netfilter(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  const gaps = gapsOf(facts, driver, 'nftables', 'iptables');
  if (gaps.length === 0)
    return warning(
      gapsOf(facts, driver, 'forwarding'),
      'set net.ipv4.ip_forward=1 when you create the sandbox',
    );
  const mode = gaps.length > 1 ? 'a proxy in user space' : 'iptables';
  return warning(
    gaps,
    gaps[0]?.why === 'nft is not installed'
      ? 'install the nftables package, then run "kubelab stop" and "kubelab start"'
      : `Services still work through ${mode}; test NetworkPolicies on another machine`,
  );
}

export function modules(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  const { missingModules, filtersBridges, isFixed } = facts.kernel;
  if (missingModules !== undefined && missingModules.length > 0) {
    const install = isWsl(facts.host)
      ? 'run "wsl --update" in Windows'
      : 'install all kernel modules; on Ubuntu, run "sudo apt-get install linux-modules-extra-$(uname -r)"';
    return {
      // If the test node started successfully, the missing modules are optional and only cause a warning.
      level: driver.usesHostPrograms && facts.netns.gaps !== undefined ? 'warning' : 'wrong',
      found: `this kernel lacks ${missingModules.join(', ')}`,
      problem: 'nodes need them for containers, the pod network and Services',
      mend: isFixed === true ? 'use "kubelab up --driver hollow" if nodes do not start' : install,
    };
  }
  const advice =
    isFixed === true
      ? "use kubelab's own pod network, which does not need it"
      : asRoot('modprobe br_netfilter', facts, driver);
  const loaded = ['br_netfilter', ...(missingModules === undefined ? [] : MODULES)].join(', ');
  const gaps = gapsOf(facts, driver, 'br_netfilter');
  return warning(gaps, advice) ?? (filtersBridges === true ? fine(loaded) : undefined);
}

export function overlay(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  return warning(
    gapsOf(facts, driver, 'overlay'),
    'set KUBELAB_HOME to a folder on a volume or another disk, if there is one',
  );
}

export function userns(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  return warning(gapsOf(facts, driver, 'root'), "use file system volumes and kube-proxy's default mode");
}
