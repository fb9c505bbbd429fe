import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { bundleMembers, findProgram } from '@kubelab/lab/processes';
import { kubelabCommand, nodeVariables } from '@kubelab/lab/self';
import { defineCommand, toggle } from '../command.ts';
import { keptKubectl } from '../kubectl/provide.ts';
import { userCache } from '../user-folders.ts';

const NODES_MAX = 100;

export const envtest = defineCommand({
  usage: 'envtest [--controllers [--nodes <count>]]',
  summary: `Prints the path of a folder with kubelab's etcd and kube-apiserver, for controller-runtime's envtest:
  export KUBEBUILDER_ASSETS="$(kubelab envtest)"`,
  flags: {
    controllers: toggle('also run the controllers, the scheduler and hollow nodes'),
    nodes: { type: 'number', description: 'the number of hollow nodes, with --controllers (default 1)' },
  },
  async run({ flags }) {
    const { controllers, nodes = 1 } = flags;
    if (!controllers && flags.nodes !== undefined) throw new UsageError('--nodes requires --controllers');
    if (!Number.isInteger(nodes) || nodes < 0 || nodes > NODES_MAX)
      throw new UsageError(`--nodes must be a whole number from 0 to ${NODES_MAX}`);
    await bundleMembers();
    const apiserver = controllers ? ['envtest-apiserver', `--nodes=${nodes}`] : ['apiserver', '--envtest'];
    const folder = await writeScripts({
      etcd: memberScript(['etcd-lite']),
      // Set `--grpc-port=0`, because envtest chooses a free port only for the REST API.
      'kube-apiserver': memberScript([...apiserver, '--grpc-port=0']),
      kubectl: await kubectlScript(),
    });
    process.stdout.write(`${folder}\n`);
  },
});

/**
 * Returns a shell script that starts a component. The script uses `exec`, so that envtest's signals reach the
 * component. It calls Node.js by its full path, because Node.js may not be on the test's PATH.
 */
function memberScript(words: readonly string[]): string {
  const { command, args } = kubelabCommand(words);
  const help = `This program is part of kubelab. Run "kubelab ${words[0]} --help" to list its flags.`;
  return [
    '# envtest searches the help before each start for flags that kubelab does not need. No Node is started for that.',
    `[ "$*" != --help ] || { echo ${shellQuote(help)}; exit; }`,
    ...Object.entries(nodeVariables()).flatMap(([name, value]) =>
      value === undefined ? [] : `[ -n "$${name}" ] || export ${name}=${shellQuote(value)}`,
    ),
    `exec ${[command, ...args].map(shellQuote).join(' ')} "$@"`,
  ].join('\n');
}

/** Returns a wrapper script for kubectl. It is only needed by tests that call envtest's `Kubectl()`. */
async function kubectlScript(): Promise<string> {
  const path = (await findProgram('kubectl')) ?? [keptKubectl()].find(existsSync);
  if (path !== undefined) return `exec ${shellQuote(path)} "$@"`;
  return `echo 'kubectl was not found: install it and run "kubelab envtest" again, or set TEST_ASSET_KUBECTL' >&2\nexit 127`;
}

/**
 * Writes the scripts to a folder that is named after their hash. A run with other flags or another kubelab
 * version thus uses another folder, and cannot overwrite the scripts of a running test.
 */
async function writeScripts(scripts: Readonly<Record<string, string>>): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify(scripts)).digest('hex');
  const folder = join(userCache(), 'envtest', hash.slice(0, 12));
  try {
    await mkdir(folder, { recursive: true });
    for (const [name, script] of Object.entries(scripts))
      await replaceFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  } catch (cause) {
    throw new Error(`${errorMessage(cause)}; set XDG_CACHE_HOME to use another folder`, { cause });
  }
  return folder;
}
