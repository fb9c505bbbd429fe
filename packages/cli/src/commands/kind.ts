/** `kubelab kind`: kind's command line, translated to kubelab's commands. Like kind, it exits with 1 after any error. */
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { errorMessage, UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { clusterNames, deleteCluster, findCluster, nodeNames } from '../kind/clusters.ts';
import { clusterNameOf } from '../kind/core/cluster-config.ts';
import { type Call, helpOf, isCommand, isQuiet, readCall } from '../kind/core/command-line.ts';
import type { CommandName } from '../kind/core/commands.ts';
import { contextOf } from '../kind/core/names.ts';
import { addKindContext, kindKubeconfig, kubeconfigTarget } from '../kind/kubeconfig.ts';
import { type KindOutput, reserveStdout, tell } from '../kind/output.ts';
import { KIND_SYNTAX } from '../kind/syntax.ts';
import { KUBELAB_VERSION } from '../kubelab-version.ts';
import type { Command } from './command.ts';

/** The release of kind that this command was compared with. Some callers choose their flags by it. */
const KIND_VERSION = '0.31.0';
const ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch;
/** kind prints its Go version as the third word. */
const VERSION_LINE = `kind v${KIND_VERSION} kubelab${KUBELAB_VERSION} ${process.platform}/${ARCHITECTURE}`;

interface Input extends Call {
  readonly cluster: string;
  readonly answer: KindOutput['answer'];
}

const HANDLERS: Readonly<Record<CommandName, (input: Input) => Promise<void> | void>> = {
  async 'create cluster'({ flags }) {
    const { createCluster } = await import('../kind/create.ts');
    await createCluster(flags).catch(failedTo('create cluster'));
  },
  async 'delete cluster'({ cluster, flags }) {
    tell(`Deleting cluster "${cluster}" ...`);
    await deleteCluster(cluster, flags.kubeconfig).catch(failedTo(`delete cluster "${cluster}"`));
  },
  async 'delete clusters'({ flags, words }) {
    if (flags.all !== true && words.length === 0) throw new Error('no cluster names provided');
    const deleted: string[] = [];
    // kind reports a cluster that it cannot delete, continues, and exits with 0.
    for (const cluster of flags.all === true ? await clusterNames() : words)
      await deleteCluster(cluster, flags.kubeconfig).then(
        () => deleted.push(`"${cluster}"`),
        (error: unknown) => tell(`failed to delete cluster "${cluster}": ${errorMessage(error)}`),
      );
    tell(`Deleted clusters: [${deleted.join(' ')}]`);
  },
  async 'get clusters'({ answer }) {
    const names = await clusterNames();
    if (names.length === 0) tell('No kind clusters found.');
    else answer(names.join('\n'));
  },
  async 'get nodes'({ cluster, flags, answer }) {
    const isAll = flags['all-clusters'] === true;
    const names = (await Promise.all((isAll ? await clusterNames() : [cluster]).map(nodeNames))).flat();
    if (names.length > 0) answer(names.join('\n'));
    else tell(isAll ? 'No kind nodes for any cluster.' : `No kind nodes found for cluster "${cluster}".`);
  },
  async 'get kubeconfig'({ cluster, flags, answer }) {
    answer(await kindKubeconfig(await requireControlPlane(cluster), flags.internal === true));
  },
  async 'export kubeconfig'({ cluster, flags }) {
    const lab = await requireControlPlane(cluster);
    await addKindContext(lab, kubeconfigTarget(flags.kubeconfig), flags.internal === true);
    tell(`Set kubectl context to "${contextOf(cluster)}"`);
  },
  async 'export logs'({ cluster, words, answer }) {
    if (words.length > 1) throw new Error(`accepts at most 1 arg(s), received ${words.length}`);
    const lab = await findCluster(cluster);
    if (lab === undefined) throw new Error(`unknown cluster "${cluster}"`);
    const directory = words[0] ?? (await mkdtemp(join(tmpdir(), 'kind-logs-')));
    tell(`Exporting logs for cluster "${cluster}" to:`);
    answer(directory);
    await mkdir(directory, { recursive: true });
    await (await import('./export-logs.ts')).exportLogs.run(['--name', lab.plan.name, resolve(directory)]);
    await writeFile(join(directory, 'kind-version.txt'), VERSION_LINE);
  },
  async 'load docker-image'({ cluster, flags, words }) {
    await (await import('../kind/load.ts')).loadImages(cluster, words, flags.nodes);
  },
  async 'load image-archive'({ cluster, flags, words }) {
    await (await import('../kind/load.ts')).loadArchives(cluster, words, flags.nodes);
  },
  version: ({ flags, answer }) => answer(flags.quiet === true ? KIND_VERSION : VERSION_LINE),
};

export const kind: Command = {
  syntax: KIND_SYNTAX,
  async run(argv) {
    using output = reserveStdout(isQuiet(argv));
    let verbosity = 0;
    try {
      const call = readCall(argv);
      verbosity = call.flags.verbosity ?? 0;
      await runCall({ ...call, cluster: clusterNameOf(call.flags.name, process.env), answer: output.answer });
      return 0;
    } catch (error) {
      tell(`ERROR: ${errorMessage(error)}`);
      const cause = error instanceof Error ? (error.cause ?? error) : error;
      if (cause instanceof UsageError && cause.hint !== undefined) tell(`Hint: ${cause.hint}`);
      if (cause instanceof Error && verbosity > 0) tell(`\nStack Trace: ${cause.stack}`);
      return 1;
    }
  },
};

async function runCall(input: Input): Promise<void> {
  const { path, flags, answer } = input;
  if (flags.help === true) return answer(helpOf(path).trimEnd());
  if (isCommand(path)) return HANDLERS[path](input);
  if (flags.version === true) return answer(`kind version ${KIND_VERSION}`);
  if (flags.install !== undefined)
    return answer(await (await import('../kind/install.ts')).install(flags.install));
  answer(helpOf(path).trimEnd());
  if (path !== '') throw new Error('Subcommand is required');
}

async function requireControlPlane(cluster: string): Promise<OpenLab> {
  const lab = await findCluster(cluster);
  if (lab !== undefined) return lab;
  throw new Error(
    `could not locate any control plane nodes for cluster named '${cluster}'. Use the --name option to select a different cluster`,
  );
}

function failedTo(what: string): (cause: unknown) => never {
  return (cause) => {
    throw new Error(`failed to ${what}: ${errorMessage(cause)}`, { cause });
  };
}
