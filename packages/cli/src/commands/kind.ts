/**
 * `kubelab kind`: kind's command line, translated to the operations on a lab. Like kind, it exits with 1
 * after any error.
 */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { errorMessage, KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { LabFolder, type OpenLab } from '@kubelab/lab';
import type { LabPlan } from '@kubelab/lab/plan';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import type { Command } from '../command.ts';
import { clusterNames, findCluster, nodeNames } from '../kind/clusters.ts';
import { clusterConfig, clusterNameOf, DRIVER_VARIABLE } from '../kind/core/cluster-config.ts';
import {
  type Call,
  helpOf,
  isCommand,
  isQuiet,
  type KindFlags,
  readCall,
} from '../kind/core/command-line.ts';
import { type CommandName, KIND } from '../kind/core/commands.ts';
import { contextOf, labNameOf } from '../kind/core/names.ts';
import { addKindContext, kindKubeconfig, kubeconfigTarget, removeKindContext } from '../kind/kubeconfig.ts';
import { archivesToLoad, dockerImagesToLoad, type ImagesToLoad } from '../kind/load.ts';
import { requireSelectedLab } from '../kubeconfig/selected-lab.ts';
import { type Reporter, SILENT } from '../reporter.ts';
import { syntaxOf } from '../stand-in/syntax.ts';
import { terminalReporter, warn } from '../terminal.ts';
import { requireOwnVersion } from '../up/other-version.ts';

/**
 * The kind release against which this command's behavior was checked. Some tools that call kind choose their
 * flags based on this version.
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
  async 'build node-image'({ words, report }) {
    requireAtMostOne(words);
    await requireOwnVersion(['a node image that you build'], report);
    report.info(`WARNING: no node image is built: clusters run kubelab's Kubernetes ${KUBERNETES_VERSION}`);
  },
  async 'create cluster'({ flags, report }) {
    await createCluster(flags, report).catch(failedTo('create cluster'));
  },
  async 'delete cluster'({ cluster, flags, report }) {
    if (!(flags.name ?? process.env.KIND_CLUSTER_NAME) && (await findCluster(cluster)) !== undefined)
      await requireSelectedLab(labNameOf(cluster), `--name ${cluster}`, flags.kubeconfig);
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
  async 'load docker-image'(input) {
    await load(await dockerImagesToLoad(input.cluster, input.words, input.flags.nodes), input);
  },
  async 'load image-archive'(input) {
    await load(await archivesToLoad(input.cluster, input.words, input.flags.nodes), input);
  },
  version: ({ flags }) => answer(flags.quiet === true ? KIND_VERSION : VERSION_LINE),
};

export const kind: Command = {
  syntax: syntaxOf(KIND, 'name', clusterNames),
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
      const cause = error instanceof Error ? (error.cause ?? error) : error;
      // kind's -q hides errors, but a script's author would not expect one that only kubelab has.
      const isOwn = cause instanceof UsageError && cause.hint !== undefined && cause !== error;
      const say = isOwn ? terminal.info : report.info;
      say(`ERROR: ${errorMessage(error)}`);
      if (cause instanceof UsageError && cause.hint !== undefined) say(`Hint: ${cause.hint}`);
      if (cause instanceof Error && verbosity > 0) report.info(`\nStack Trace: ${cause.stack}`);
      return 1;
    }
  },
};

/**
 * Creates a cluster with the `up` operation. Notices about the configuration file are printed even with `-q`.
 */
async function createCluster(flags: KindFlags, report: Reporter): Promise<void> {
  const { takeCreationLock } = await import('@kubelab/lab/folder');
  const { READY_MS } = await import('../cluster/wait-ready.ts');
  const { readKindFile, requireNew, withKindHint } = await import('../kind/create.ts');
  const { upLab } = await import('../operations/up.ts');
  const { configOfText, FILE_BYTES_MAX } = await import('../up/config-file.ts');
  const tell = report.info;
  const notify = (notice: string) => warn(`WARNING: ${notice}`);
  const { text, source } = await readKindFile(flags.config, FILE_BYTES_MAX);
  const file = await configOfText(text, source);
  const { cluster, config } = clusterConfig(file, flags, process.env);
  const folder = new LabFolder(labNameOf(cluster));
  // Hold the lock during the cleanup after a failure too. Otherwise the cleanup could delete a cluster that
  // another command has created.
  await using _lock = await takeCreationLock(folder, tell);
  await requireNew(cluster, folder);
  const kubeconfig = kubeconfigTarget(flags.kubeconfig);
  for (const notice of config.notices) (file.notices.includes(notice) ? warn : tell)(`WARNING: ${notice}`);
  tell(`Creating cluster "${cluster}" as kubelab lab "${folder.name}" ...`);
  const options = {
    name: folder.name,
    // Wait at least `READY_MS`, so that a short --wait does not make cluster creation fail. kind itself only
    // warns when --wait expires.
    settings: { wait: Math.ceil(Math.max(flags.wait ?? 0, READY_MS)) },
    config: { ...config, notices: [] },
    notify,
    kindCluster: cluster,
    insteadOfHollow: `set ${DRIVER_VARIABLE}=hollow for nodes that only simulate pods`,
    hasLock: true,
  };
  const { lab } = await upLab(options, report).catch(async (error: unknown) => {
    if (flags.retain !== true)
      await deleteCluster(cluster, flags.kubeconfig, report).catch((cause: unknown) =>
        tell(`WARNING: failed to delete cluster "${cluster}": ${errorMessage(cause)}`),
      );
    throw withKindHint(error);
  });
  await addKindContext(lab, kubeconfig, false);
  const context = contextOf(cluster);
  const flag = flags.kubeconfig ? ` --kubeconfig ${shellQuote(flags.kubeconfig)}` : '';
  tell(`Set kubectl context to "${context}"`);
  tell(`You can now use your cluster with:\n\nkubectl cluster-info --context ${context}${flag}\n`);
  tell(`To see it in the dashboard, run "kubelab open --name ${folder.name}".`);
}

/**
 * Deletes a cluster. It is not an error if the cluster does not exist; its kubeconfig context is removed in
 * either case.
 */
export async function deleteCluster(
  cluster: string,
  kubeconfig: string | undefined,
  report: Reporter,
): Promise<void> {
  const folder = new LabFolder(labNameOf(cluster));
  if ((await findCluster(cluster)) !== undefined) {
    const { downLab, describeRemoval } = await import('../operations/down.ts');
    report.info(describeRemoval(folder, await downLab({ name: folder.name }, report)));
  }
  await removeKindContext(cluster, folder, kubeconfig);
}

async function load({ lab, sources, nodes }: ImagesToLoad, { flags, report }: Input): Promise<void> {
  const { loadImages } = await import('../operations/load.ts');
  for (const source of sources)
    for (const name of await loadImages(lab, source, { nodes }, report))
      report.info(`Image: "${name}" loaded into ${flags.nodes?.join(', ') || 'all nodes'}`);
}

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
    return answer(await (await import('../stand-in/install.ts')).install('kind', flags.install, report));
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
