/**
 * The host's IPv4 forwarding, which pods need to reach other machines.
 *
 * kubelab never sets `ip_forward`. That would make the host a router, and Docker only sets its FORWARD policy
 * to DROP if it finds the setting off. While it is off, running labs turn on forwarding for single interfaces
 * instead, behind a guard that lets only replies through.
 *
 * Linux treats any value but 0 as "on", so these interfaces get the value `OURS`. The kernel thereby records
 * what to undo, even if a lab is killed. If another program sets `ip_forward`, the kernel overwrites all the
 * values, and the labs remove their guard.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { errorMessage, expecting, type Surroundings, type Timer } from '@kubelab/component-base';
import type { Gap } from '../../core/gaps.ts';
import type { LabPlan } from '../../core/plan.ts';
import { takeBriefLock } from '../../folder/locks.ts';
import { tryRun } from '../../run.ts';
import { addGuard, removeGuard } from './forwarding-guard.ts';
import { networkNames } from './network.ts';

const HOST_SETTING = '/proc/sys/net/ipv4/ip_forward';
const INTERFACES = '/proc/sys/net/ipv4/conf';
const OURS = '2';

const CHECK_MS = 1000;
/**
 * How often to check that the guard has not been removed, as by `nft flush ruleset`. This starts a process.
 */
const CHECKS_PER_GUARD_CHECK = 5;

const isUplink = (name: string) => /^kubelab\d+$/.test(name);
const hostSetting = () => readFileSync(HOST_SETTING, 'utf8').trim();

/** Interfaces can disappear at any time, so a missing one is not an error. */
function unlessGone<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch (error) {
    return expecting('ENOENT', 'ENODEV')(error);
  }
}

function settingOf(name: string): string | undefined {
  return unlessGone(() => readFileSync(`${INTERFACES}/${name}/forwarding`, 'utf8').trim());
}

/** Changes those of these interfaces whose setting is still `from`. */
function change(names: readonly string[], from: string, to: string): void {
  for (const name of names)
    if (settingOf(name) === from) unlessGone(() => writeFileSync(`${INTERFACES}/${name}/forwarding`, to));
}

/**
 * Returns the interfaces that labs have turned on, and those that are off although replies can arrive on
 * them.
 */
function readInterfaces(): { ours: string[]; off: string[] } {
  const addressed = Object.entries(networkInterfaces())
    .filter(([, list]) => list?.some(({ family, internal }) => family === 'IPv4' && !internal))
    .map(([label]) => label.split(':')[0]);
  // A name with other characters could not be written in a rule.
  const names = readdirSync(INTERFACES).filter((name) => /^\w[\w.-]*$/.test(name));
  const bySetting = Map.groupBy(names, settingOf);
  const off = (bySetting.get('0') ?? []).filter((name) => addressed.includes(name) && !isUplink(name));
  return { ours: bySetting.get(OURS) ?? [], off };
}

/**
 * Records whether this lab needs forwarding, and adapts the host to all labs that do. Returns a command that
 * succeeds while the guard is in place, if there is one.
 */
async function updateForwarding(plan: LabPlan, isNeeded: boolean): Promise<readonly string[] | undefined> {
  await using _lock = await takeBriefLock(HOST_SETTING, 'forwarding');
  const { uplink } = networkNames(plan);
  if (!isNeeded) change([uplink], OURS, hostSetting());
  else if (hostSetting() === '0') change([uplink], '0', OURS);

  // An interface is only on while the guard covers it.
  const { ours, off } = readInterfaces();
  const guarded = [...ours, ...off].filter((name) => !isUplink(name));
  if (hostSetting() === '0' && ours.some(isUplink) && guarded.length > 0) {
    const check = await addGuard(guarded);
    if (check !== undefined) change(off, '0', OURS);
    return check;
  }
  change(guarded, OURS, hostSetting());
  await removeGuard();
  return undefined;
}

/** Turns off what this lab has turned on, unless another lab needs it. */
export async function releaseForwarding(plan: LabPlan): Promise<void> {
  await updateForwarding(plan, false);
}

/**
 * Keeps the lab's traffic forwarded while interfaces and settings change. Returns a function that ends this.
 */
export function keepForwarding(
  { clock, log }: Pick<Surroundings, 'clock' | 'log'>,
  plan: LabPlan,
): () => Promise<void> {
  let known: string | undefined;
  let guardCheck: readonly string[] | undefined;
  let lastError = '';
  let timer: Timer | undefined;

  const readState = () => (hostSetting() === '0' ? JSON.stringify(readInterfaces()) : 'on');
  const check = async (count: number) => {
    try {
      const state = readState();
      const probe = count % CHECKS_PER_GUARD_CHECK === 0 ? guardCheck : undefined;
      // Whatever made the probe fail, adding the guard again does no harm.
      if (state !== known || (probe !== undefined && (await tryRun(probe)) === undefined)) {
        guardCheck = await updateForwarding(plan, true);
        // The update itself may have changed the state. The next check then finds out whether it is complete.
        known = readState() === state ? state : undefined;
      }
    } catch (error) {
      const err = errorMessage(error);
      if (err !== lastError) log.warn("could not let the host forward the lab's traffic", { err });
      lastError = err;
    }
    timer = clock.setTimer(CHECK_MS, () => void (checked = check(count + 1)));
  };
  let checked = check(0);

  return async () => {
    await checked;
    timer?.cancel();
    await releaseForwarding(plan);
  };
}

export async function forwardingGaps(): Promise<Gap[]> {
  if (hostSetting() !== '0') return [];
  const isWritable = await access(`${INTERFACES}/default/forwarding`, constants.W_OK)
    .then(() => true)
    .catch(expecting('EROFS', 'EACCES', 'EPERM'));
  return isWritable ? [] : [{ feature: 'forwarding', why: 'net.ipv4.ip_forward is 0 and read-only' }];
}
