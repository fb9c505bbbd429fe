import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, waitForTurn } from '@kubelab/component-base/testing';
import { otherClaims } from '../../packages/lab/src/folder/claims.ts';
import { HAS_RUNNER, removeIfKilled } from './if-killed.ts';
import { execute } from './lab.ts';
import { commandOf } from './traces.ts';

const IP_FORWARD = '/proc/sys/net/ipv4/ip_forward';

/** An engine that a test has started, and the machine's state before that. */
export interface OwnEngine {
  readonly folder: string;
  readonly pid: number;
  readonly hadBridge: boolean;
  readonly forward: string;
  /** The lines of `iptables-save` that declare the chains DOCKER and FORWARD. */
  readonly firewall: string;
}

const addressOf = (folder: string) => `unix://${join(folder, 'docker.sock')}`;

/** Returns the reason why no Docker engine is available for tests, or false. It does not start an engine. */
export async function engineUnavailable(): Promise<string | false> {
  if (!(await runs('docker', ['--version']))) return 'docker is not installed';
  if (await runs('docker', ['version'])) return false;
  if (process.getuid?.() !== 0) return 'no Docker engine answers, and starting one needs root';
  if (!(await runs('dockerd', ['--version'])))
    return 'no Docker engine answers, and dockerd is not installed';
  return false;
}

/**
 * Like `engineUnavailable`, but first waits until no other test file uses the engine. Test files must take
 * turns because they share image tags, volumes, the ports in `docker-compose.yml` and the engine's bridge.
 */
export async function reserveEngine(): Promise<string | false> {
  await waitForTurn('engine');
  return engineUnavailable();
}

/**
 * Starts a Docker engine unless one is running, and sets `DOCKER_HOST` for this process and its children. The
 * returned function stops that engine and restores the machine's previous state.
 */
export async function startEngine(): Promise<() => Promise<void>> {
  if (await runs('docker', ['version'])) return () => Promise.resolve();

  const folder = await mkdtemp(join(tmpdir(), 'kubelab-engine-'));
  const machine = {
    hadBridge: existsSync('/sys/class/net/docker0'),
    forward: readFileSync(IP_FORWARD, 'utf8'),
    firewall: (await saveFirewall()).match(/^:(DOCKER|FORWARD) .*/gm)?.join('\n') ?? '',
  };
  const log = join(folder, 'log');
  const output = openSync(log, 'a');
  // After Ctrl+C, the runner needs the engine to remove the test's labs.
  const daemon = spawn('dockerd', daemonFlags(folder), {
    stdio: ['ignore', output, output],
    detached: HAS_RUNNER,
  });
  await once(daemon, 'spawn');
  const engine: OwnEngine = { ...machine, folder, pid: Number(daemon.pid) };
  const program = join(import.meta.dirname, 'stop-engine.ts');
  removeIfKilled({ folder, command: [process.execPath, program, JSON.stringify(engine)], isLast: true });

  process.env.DOCKER_HOST = addressOf(folder);
  const stop = () => stopOwnEngine(engine);
  try {
    await eventually('the engine answers', () => runs('docker', ['version']), 30_000, 100);
  } catch (error) {
    const end = readFileSync(log, 'utf8').slice(-2000);
    await stop();
    throw new Error(`dockerd did not start:\n${end}`, { cause: error });
  }
  return stop;
}

export async function stopOwnEngine({ folder, pid, hadBridge, forward, firewall }: OwnEngine): Promise<void> {
  const isRunning = () => commandOf(String(pid)).includes(folder);
  process.env.DOCKER_HOST = addressOf(folder);
  await removeContainers();
  if (isRunning()) process.kill(pid, 'SIGTERM');
  await eventually('the engine has exited', () => !isRunning(), 300_000, 50);
  delete process.env.DOCKER_HOST;

  // If the engine has run a container on the host network, it leaves that network namespace mounted here.
  await execute('umount', [join(folder, 'exec/netns/default')]).catch(() => undefined);
  await rm(folder, { recursive: true, force: true });
  if (!hadBridge) await execute('ip', ['link', 'delete', 'docker0']).catch(() => undefined);
  await restoreFirewall(firewall);
  // Restore the IP forwarding setting, unless a lab from a concurrent test run still needs forwarding.
  if ((await otherClaims('')).every(({ subnet }) => subnet === 0)) writeFileSync(IP_FORWARD, forward);
}

/**
 * Returns the dockerd flags. dockerd manages its own firewall rules, as it does on users' machines. All
 * engines of one test run share their images and build cache, in the folder that `KUBELAB_TEST_IMAGES` names.
 */
function daemonFlags(folder: string): string[] {
  return [
    `--host=${addressOf(folder)}`,
    `--data-root=${process.env.KUBELAB_TEST_IMAGES ?? join(folder, 'data')}`,
    `--exec-root=${join(folder, 'exec')}`,
    `--pidfile=${join(folder, 'pid')}`,
  ];
}

/**
 * Returns a reason to skip checking that `down` removed the network, or false if there is none.
 *
 * Docker 20.10 sometimes miscounts a network's containers when several of them start or stop at once
 * (moby/moby#43286). It then refuses to remove the empty network until the engine is restarted.
 */
export async function engineMiscounted(network: string): Promise<string | false> {
  const inside = await execute('docker', ['network', 'inspect', '--format', '{{len .Containers}}', network]);
  if (inside.stdout.trim() !== '0') return false;
  const { stderr } = await execute('docker', ['network', 'rm', network]);
  return (
    stderr.includes('has active endpoints') && 'the engine refuses to remove a network that it lists as empty'
  );
}

/**
 * Removes the containers that a failed test has left behind, because the next engine would start them again.
 */
async function removeContainers(): Promise<void> {
  const list = async (...words: string[]) =>
    (await execute('docker', [...words, '--quiet'])).stdout.split('\n').filter(Boolean);
  await execute('docker', ['rm', '--force', ...(await list('ps', '--all'))]);
  await execute('docker', ['volume', 'rm', ...(await list('volume', 'ls'))]);
  await execute('docker', ['network', 'prune', '--force']);
}

async function saveFirewall(): Promise<string> {
  return (await execute('iptables-save', []).catch(() => undefined))?.stdout ?? '';
}

/**
 * Removes the iptables chains and the DROP policy that the engine leaves behind. Rules that other programs
 * have added in the meantime are kept.
 */
async function restoreFirewall(before: string): Promise<void> {
  if (before.includes(':DOCKER ')) return;
  const policy = /^:FORWARD DROP/m.test(before) ? 'DROP' : 'ACCEPT';
  const input = (await saveFirewall())
    .split('\n')
    .filter((line) => !/DOCKER|docker0/.test(line))
    .map((line) => line.replace(/^:FORWARD DROP/, `:FORWARD ${policy}`))
    .join('\n');
  await execute('iptables-restore', [], { input }).catch(() => undefined);
}

async function runs(command: string, args: readonly string[]): Promise<boolean> {
  try {
    return (await execute(command, args, { timeoutMs: 10_000 })).code === 0;
  } catch {
    // The program is not installed.
    return false;
  }
}
