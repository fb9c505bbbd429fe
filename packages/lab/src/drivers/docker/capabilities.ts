/** The capabilities that a node's container needs for its pods. docs/reference/nodes.md lists them. */
import { docker, EngineError, tryDocker } from './engine.ts';

/**
 * Capabilities that nearly every container engine can grant. It is therefore safe for the Compose file to
 * request them too.
 */
export const POD_CAPABILITIES: readonly string[] = [
  'DAC_READ_SEARCH',
  'IPC_LOCK',
  'IPC_OWNER',
  'LEASE',
  'LINUX_IMMUTABLE',
  'NET_BROADCAST',
  'SYSLOG',
  'SYS_NICE',
];

/**
 * Capabilities that are added only if the container engine has them. Sandboxed engines often lack
 * SYS_RESOURCE. PERFMON, BPF and CHECKPOINT_RESTORE need Linux 5.9 and Docker 23.
 */
const WHERE_AVAILABLE = ['SYS_RESOURCE', 'PERFMON', 'BPF', 'CHECKPOINT_RESTORE'];

/**
 * Starts a node's container with as many of the `wanted` capabilities as the engine grants. The engine cannot
 * be asked which ones it supports, so this retries without the ones that it rejects.
 */
export async function runNode(
  name: string,
  words: readonly string[],
  run: (words: readonly string[]) => Promise<unknown> = (all) => docker('run', ...all),
  wanted: readonly string[] = [...POD_CAPABILITIES, ...WHERE_AVAILABLE],
): Promise<void> {
  try {
    await run([...wanted.map((each) => `--cap-add=${each}`), ...words]);
  } catch (error) {
    const fewer = error instanceof EngineError ? withoutRejected(wanted, error.message) : wanted;
    if (fewer.length === wanted.length) throw error;
    // Remove the container before retrying, because it already exists if the failure came from runc.
    // If the removal fails, the retry reports that the name is in use.
    await tryDocker('rm', '--force', name);
    await runNode(name, words, run, fewer);
  }
}

function withoutRejected(wanted: readonly string[], message: string): readonly string[] {
  const named = /invalid CapAdd.*"CAP_(\w+)"/.exec(message)?.[1];
  if (named !== undefined) return wanted.filter((each) => each !== named);
  // Before version 23, Docker leaves the check to runc, whose error does not say which capability is missing.
  if (!message.includes('apply caps')) return wanted;
  const common = wanted.filter((each) => POD_CAPABILITIES.includes(each));
  return common.length < wanted.length ? common : [];
}
