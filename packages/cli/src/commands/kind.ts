/** `kubelab kind`: kind's command line, translated to the operations on a lab. Like kind, it exits with 1 after any error. */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { errorMessage, KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import type { LabPlan } from '@kubelab/lab/plan';
import { clusterNames, deleteCluster, findCluster, nodeNames } from '../kind/clusters.ts';
import { clusterNameOf } from '../kind/core/cluster-config.ts';
import { type Call, helpOf, isCommand, isQuiet, readCall } from '../kind/core/command-line.ts';
import type { CommandName } from '../kind/core/commands.ts';
import { contextOf } from '../kind/core/names.ts';
import { addKindContext, kindKubeconfig, kubeconfigTarget } from '../kind/kubeconfig.ts';
import { KIND_SYNTAX } from '../kind/syntax.ts';
import { KUBELAB_VERSION } from '../kubelab-version.ts';
import { type Reporter, SILENT } from '../operations/reporter.ts';
import { terminalReporter, warn } from '../terminal.ts';
import type { Command } from './command.ts';

/**
 * The kind release against which this command's behavior was checked. Some tools that call kind choose their flags based on this version.
 */
const KIND_VERSION = '0.31.0';
const ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch;
/** The output of `kind version`. The third word names kubelab, where the real kind prints its Go version. */
const VERSION_LINE = `kind v${KIND_VERSION} kubelab${KUBELAB_VERSION} ${process.platform}/${ARCHITECTURE}`;

interface Input extends Call {
  readonly cluster: string;
  readonly report: Reporter;
}

const HANDLERS: Readonly<Record<CommandName, (input: Input) => Promise<void> | void>> = {
  'build node-image'({ words, report }) {
    requireAtMostOne(words);
    report.info(`WARNING: no node image is built: clusters run kubelab's Kubernetes ${KUBERNETES_VERSION}`);
  },
  async 'create cluster'({ flags, report }) {
    const { createCluster } = await import('../kind/create.ts');
    await createCluster(flags, report, warn).catch(failedTo('create cluster'));
  },
  async 'delete cluster'({ cluster, flags, report }) {
    report.info(`Deleting cluster "${cluster}" ...`);
    await deleteCluster(cluster, flags.kubeconfig, report).catch(failedTo(`delete cluster "${cluster}"`));
  },
  async 'delete clusters'({ flags, words, report }) {
    if (flags.all !== true && words.length === 0) throw new Error('no cluster names provided');
    const deleted: string[] = [];
    // Like kind, report any cluster that cannot be deleted, continue with the rest, and exit with 0.
    for (const cluster of flags.all === true ? await clusterNames() : words)
      await deleteCluster(cluster, flags.kubeconfig, report).then(
        () => deleted.push(`"${cluster}"`),
        (error: unknown) => report.info(`failed to delete cluster "${cluster}": ${errorMessage(error)}`),
      );
    report.info(`Deleted clusters: [${deleted.join(' ')}]`);
  },
  async 'get clusters'({ report }) {
    const names = await clusterNames();
    if (names.length === 0) report.info('No kind clusters found.');
    else answer(names.join('\n'));
  },
  async 'get nodes'({ cluster, flags, report }) {
    const isAll = flags['all-clusters'] === true;
    const names = (await Promise.all((isAll ? await clusterNames() : [cluster]).map(nodeNames))).flat();
    if (names.length > 0) answer(names.join('\n'));
    else
      report.info(isAll ? 'No kind nodes for any cluster.' : `No kind nodes found for cluster "${cluster}".`);
  },
  async 'get kubeconfig'({ cluster, flags }) {
    answer(await kindKubeconfig(await requireControlPlane(cluster), flags.internal === true));
  },
  async 'export kubeconfig'({ cluster, flags, report }) {
    const lab = await requireControlPlane(cluster);
    await addKindContext(lab, kubeconfigTarget(flags.kubeconfig), flags.internal === true);
    report.info(`Set kubectl context to "${contextOf(cluster)}"`);
  },
  async 'export logs'({ cluster, words, report }) {
    requireAtMostOne(words);
    const lab = await findCluster(cluster);
    if (lab === undefined) throw new Error(`unknown cluster "${cluster}"`);
    const directory = words[0] ?? (await mkdtemp(join(tmpdir(), 'kind-logs-')));
    report.info(`Exporting logs for cluster "${cluster}" to:`);
    answer(directory);
    const { exportLogs } = await import('../operations/export-logs.ts');
    for (const problem of await exportLogs(lab, resolve(directory))) report.warn(`not exported: ${problem}`);
    report.info(`logs of lab "${lab.plan.name}" exported to ${resolve(directory)}`);
    await writeFile(join(directory, 'kind-version.txt'), VERSION_LINE);
  },
  async 'load docker-image'({ cluster, flags, words, report }) {
    await (await import('../kind/load.ts')).loadDockerImages(cluster, words, flags.nodes, report);
  },
  async 'load image-archive'({ cluster, flags, words, report }) {
    await (await import('../kind/load.ts')).loadArchives(cluster, words, flags.nodes, report);
  },
  version: ({ flags }) => answer(flags.quiet === true ? KIND_VERSION : VERSION_LINE),
};

export const kind: Command = {
  syntax: KIND_SYNTAX,
  async run(argv) {
    const terminal = terminalReporter(process.stderr, partlyCreated);
    // Even in quiet mode, ask for confirmation before installing packages.
    const report = isQuiet(argv) ? { ...SILENT, ask: terminal.ask } : terminal;
    let verbosity = 0;
    try {
      const call = readCall(argv);
      verbosity = call.flags.verbosity ?? 0;
      await runCall({ ...call, cluster: clusterNameOf(call.flags.name, process.env), report });
      return 0;
    } catch (error) {
      report.info(`ERROR: ${errorMessage(error)}`);
      const cause = error instanceof Error ? (error.cause ?? error) : error;
      if (cause instanceof UsageError && cause.hint !== undefined) report.info(`Hint: ${cause.hint}`);
      if (cause instanceof Error && verbosity > 0) report.info(`\nStack Trace: ${cause.stack}`);
      return 1;
    }
  },
};

/** Prints a result to stdout. All other output goes to stderr, because callers parse kind's stdout. */
function answer(text: string): void {
  process.stdout.write(`${text}\n`);
}

function requireAtMostOne(words: readonly string[]): void {
  if (words.length > 1) throw new Error(`accepts at most 1 arg(s), received ${words.length}`);
}

function partlyCreated({ kindCluster }: LabPlan): string {
  return `the cluster is partly created; run "kind delete cluster --name ${kindCluster}" to delete it`;
}

async function runCall(input: Input): Promise<void> {
  const { path, flags, report } = input;
  if (flags.help === true) return answer(helpOf(path).trimEnd());
  if (isCommand(path)) return HANDLERS[path](input);
  if (flags.version === true) return answer(`kind version ${KIND_VERSION}`);
  if (flags.install !== undefined)
    return answer(await (await import('../kind/install.ts')).install(flags.install, report));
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
