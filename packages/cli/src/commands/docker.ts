import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import type { MemberPlan } from '@kubelab/lab/plan';
import { runHere } from '@kubelab/lab/processes';
import { defineNodeCommand } from './node-command.ts';

export const docker = defineNodeCommand({
  usage: 'docker <node> -- <docker arguments>',
  summary: "Runs docker against a node's own engine: kubelab docker node-1 -- ps",
  flags: {},
  hint: () => 'only nodes have a container engine',
  run: (lab, node, { rest }) =>
    withNodeDocker(lab, node, rest.length === 0 ? ['ps'] : rest, { isHere: true }, runHere),
});

/** Calls `use` with the command that runs `docker ARGS` against a node's engine. */
export async function withNodeDocker<T>(
  lab: OpenLab,
  node: MemberPlan,
  args: readonly string[],
  options: { readonly isHere?: boolean },
  use: (command: readonly string[]) => Promise<T>,
): Promise<T> {
  if (lab.plan.runtime === 'crio')
    throw new UsageError(`${node.name} runs CRI-O, not Docker`, `use "kubelab crictl ${node.name} -- ps"`);
  const runAt = async (socket?: string) =>
    use(await lab.driver.dockerCommand(lab, node, args, { ...options, ...(socket && { socket }) }));
  return lab.plan.runtime === 'containerd' ? runOnContainerd(lab, node, runAt) : runAt();
}

/**
 * Runs the Docker client against a containerd node. containerd does not serve the Docker API, so a server on
 * the node translates the requests until the client exits.
 */
async function runOnContainerd<T>(
  lab: OpenLab,
  node: MemberPlan,
  runAt: (socket: string) => Promise<T>,
): Promise<T> {
  const [command = '', ...words] = await lab.driver.kubelabOnNode(lab, node, ['docker-api']);
  // The server is detached so that Ctrl+C only reaches the client, which may still need the server to clean
  // up.
  const server = spawn(command, words, { stdio: ['pipe', 'pipe', 'pipe'], detached: true });
  const ignore = () => undefined;
  process.on('SIGINT', ignore);
  try {
    return await runAt(await socketOf(server, node));
  } finally {
    process.off('SIGINT', ignore);
    server.stdin?.end();
  }
}

/** Returns the path of the server's socket, which the server prints as its first line of output. */
function socketOf(server: ChildProcess, node: MemberPlan): Promise<string> {
  return new Promise((resolve, reject) => {
    let problem = '';
    server.stderr?.on('data', (chunk: Buffer) => (problem += chunk.toString('utf8')));
    server.once('error', reject);
    server.once('exit', () => reject(new Error(`${node.name} is not responding: ${problem.trim()}`)));
    if (server.stdout !== null) createInterface({ input: server.stdout }).once('line', resolve);
  });
}
