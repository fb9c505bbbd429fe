/**
 * Checks whether this machine can run the `netns` driver, and finds the features that its nodes would lack.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { errorMessage, harmless, ifMissing } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { controllerGap, type Gap, isFeature } from '../../core/gaps.ts';
import { labHome } from '../../folder/folder.ts';
import { missingControllers, removeCgroup } from '../../processes/cgroups.ts';
import { isRunning } from '../../processes/start-time.ts';
import { CommandError, run, tryRun } from '../../run.ts';
import { missingTools } from '../../tools.ts';
import type { Probe } from '../driver.ts';
import { withheldVariables } from './environment.ts';
import { NFT_TRIAL } from './firewall-rules.ts';
import { forwardingGaps } from './forwarding.ts';
import { nodeEntry } from './node-spec.ts';

const TOOLS = ['ip', 'unshare', 'nsenter', 'setpriv', 'dockerd', 'containerd', 'runc', 'docker'];
const CAP_SYS_ADMIN = 21n;
/**
 * The number of IDs that the user namespace must map, because images use IDs up to that of the user `nobody`.
 */
const IDS_MIN = 65_536;
/** The number of user IDs in the host's initial user namespace. */
const ALL_IDS = 2 ** 32 - 1;
const TRIAL_MS = 120_000;

export type NetnsProbe = Probe & {
  /** The missing tools, which the user can install. */
  readonly missing?: readonly string[] | undefined;
  /**
   * True if kubelab runs as root, but inside a container or sandbox that denies the privileges that nodes
   * need.
   */
  readonly isRestricted?: boolean | undefined;
  readonly gaps?: readonly Gap[] | undefined;
};

/** Checks whether the user has the privileges and tools to run nodes in namespaces. */
export async function probeNetns(): Promise<NetnsProbe> {
  if (process.platform !== 'linux') return { ok: false, why: 'network namespaces need Linux' };
  if (process.getuid?.() !== 0) return { ok: false, why: 'network namespaces need root' };
  if (!(await hasAdminCapability())) return restricted('the CAP_SYS_ADMIN capability is missing');
  const ids = await mappedIds();
  if (ids < IDS_MIN)
    return restricted(`images need ${IDS_MIN} user and group IDs, but this user namespace has ${ids}`);
  const missing = await missingTools(TOOLS);
  return missing.length > 0
    ? { ok: false, why: `not installed: ${missing.join(', ')}`, missing }
    : { ok: true };
}

/**
 * Like `probeNetns`, but also starts a temporary node, just as a lab would, and tests each feature on that
 * node.
 */
export async function tryNode(): Promise<NetnsProbe> {
  const probe = await probeNetns();
  if (!probe.ok) return probe;
  const home = existingParent(resolve(labHome()));
  const later = harmless('the next probe cleans up again');
  const listed = await Promise.all([home, '/run/netns'].map((folder) => readdir(folder).catch(later)));
  for (const left of abandonedTrials(listed.flatMap((names) => names ?? [])))
    await removeTrial(left, home).catch(later);
  const name = `kubelab.probe-${process.pid}-${randomBytes(4).toString('hex')}`;
  const cgroup = `${name}/node`;
  await using cleanup = new AsyncDisposableStack();
  const step = (what: string, words: readonly string[]) =>
    run(words, undefined, TRIAL_MS).catch((error: unknown) => {
      const why = error instanceof CommandError ? lastLines(error) : errorMessage(error);
      throw new Error(`${what}: ${why}`, { cause: error });
    });
  try {
    // Test for permission with a command that changes nothing, but needs the same privilege as adding the
    // lab's interface.
    await step("cannot configure this machine's network", ['ip', 'link', 'set', 'dev', 'lo']);
    await step('cannot create a network namespace', ['ip', 'netns', 'add', name]);
    cleanup.defer(() => removeTrial(name, home));
    const folder = join(home, `.${name}`);
    await mkdir(folder, { mode: 0o700 });
    const data = join(folder, 'data/probe');
    const node = nodeEntry({ name: 'probe', namespace: name, cgroup, data, hidden: folder });
    const script = fileURLToPath(new URL('probe.sh', import.meta.url));
    const words = [
      'env',
      ...withheldVariables().flatMap((name) => ['-u', name]),
      'KUBELAB_CONTROLLERS=cpu memory',
      // A lesson's node gets fewer of the host's files, so it starts faster.
      'KUBELAB_FOR_LESSONS=yes',
      'unshare',
      ...node,
      'sh',
      script,
      data,
      NFT_TRIAL,
    ];
    const found = readGaps(await step('a test node failed', words));
    const controllers = found.some(({ feature }) => feature === 'cgroups') ? [] : missingControllers(cgroup);
    const userNamespace: Gap[] =
      (await mappedIds()) < ALL_IDS
        ? [{ feature: 'root', why: 'running in a user namespace, not as root on the host' }]
        : [];
    return {
      ok: true,
      gaps: [...controllers.map(controllerGap), ...found, ...(await forwardingGaps()), ...userNamespace],
    };
  } catch (error) {
    return { ok: false, why: errorMessage(error), isRestricted: isRestriction((error as Error).cause) };
  }
}

/**
 * Reports whether a probe step failed because it is not permitted, rather than because of a timeout or a lack
 * of resources.
 */
export function isRestriction(error: unknown): boolean {
  const exhausted = /no space left|quota exceeded|cannot allocate memory|too many open files/i;
  return error instanceof CommandError && error.code !== null && !exhausted.test(error.stderr);
}

/**
 * Finds the namespaces and folders that a probe left behind when its process exited early, for example after
 * Ctrl+C.
 */
export function abandonedTrials(entries: readonly string[]): Set<string> {
  return new Set(
    entries.flatMap((entry) => {
      const [, name, pid] = /^\.?(kubelab\.probe-(\d+)-[\da-f]{8})$/.exec(entry) ?? [];
      return name === undefined || isRunning(Number(pid)) ? [] : [name];
    }),
  );
}

async function removeTrial(name: string, home: string): Promise<void> {
  removeCgroup(name);
  // The trial may not have created the namespace. One that is left behind is removed by the next probe.
  await tryRun(['ip', 'netns', 'delete', name]);
  await removeTree(join(home, `.${name}`));
}

function restricted(why: string): NetnsProbe {
  return { ok: false, why, isRestricted: true };
}

function readGaps(output: string): Gap[] {
  return [...output.matchAll(/^lacks (\S+) (.+)$/gm)].flatMap(([, feature = '', why = '']) =>
    isFeature(feature) ? [{ feature, why }] : [],
  );
}

/**
 * Returns the last two lines of stderr, which are usually the error of the tool that failed and the script's
 * own message.
 */
function lastLines({ stderr, message, isTimeout }: CommandError): string {
  if (isTimeout) return `timed out after ${TRIAL_MS / 1000} seconds`;
  const lines = stderr.split('\n').filter((line) => /^(?!warning:)\S/.test(line));
  return lines.slice(-2).join('; ').replaceAll('error: ', '') || message;
}

function existingParent(path: string): string {
  return existsSync(path) ? path : existingParent(dirname(path));
}

async function hasAdminCapability(): Promise<boolean> {
  const status = await readFile('/proc/self/status', 'utf8');
  const mask = /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1] ?? '0';
  return ((BigInt(`0x${mask}`) >> CAP_SYS_ADMIN) & 1n) === 1n;
}

/**
 * Returns the number of user IDs or group IDs that are mapped in this user namespace, whichever is smaller.
 */
async function mappedIds(): Promise<number> {
  const count = async (file: string) => {
    // A kernel without user namespaces has no such file.
    const map = (await readFile(`/proc/self/${file}`, 'utf8').catch(ifMissing)) ?? `0 0 ${ALL_IDS}`;
    return [...map.matchAll(/\d+$/gm)].reduce((sum, [size]) => sum + Number(size), 0);
  };
  return Math.min(await count('uid_map'), await count('gid_map'));
}
