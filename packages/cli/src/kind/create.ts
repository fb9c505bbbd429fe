import { errorMessage, readAtMost, UsageError } from '@kubelab/component-base';
import { decodeText, readText } from '@kubelab/component-base/text';
import { LabFolder } from '@kubelab/lab';
import { takeCreationLock } from '@kubelab/lab/folder';
import { shellQuote } from '../core/shell-quote.ts';
import type { Reporter } from '../operations/reporter.ts';
import { upLab } from '../operations/up.ts';
import { EngineError, WrongDriverError } from '../up/errors.ts';
import { configOfText, FILE_BYTES_MAX } from '../up/request.ts';
import { READY_MS } from '../up/wait-ready.ts';
import { yamlValue } from '../yaml-file.ts';
import { deleteCluster, findCluster } from './clusters.ts';
import { clusterConfig, DEFAULT_CONFIG, DRIVER_VARIABLE, requireKindFormat } from './core/cluster-config.ts';
import type { KindFlags } from './core/command-line.ts';
import { contextOf, labNameOf } from './core/names.ts';
import { addKindContext, kubeconfigTarget } from './kubeconfig.ts';

/**
 * Implements `kind create cluster` with the `up` operation. `warn` reports settings in the configuration file that have no effect, and
 * prints even with `-q`.
 */
export async function createCluster(
  flags: KindFlags,
  report: Reporter,
  warn: Reporter['warn'],
): Promise<void> {
  const tell = report.info;
  const notify = (notice: string) => warn(`WARNING: ${notice}`);
  const source = flags.config === '-' ? 'stdin' : flags.config || 'the default configuration';
  const text = await configText(flags.config);
  requireKindFormat(yamlValue(text, source), source);
  const file = await configOfText(text, source);
  const { cluster, config } = clusterConfig(file, flags, process.env);
  const folder = new LabFolder(labNameOf(cluster));
  // Hold the lock during the cleanup after a failure too. Otherwise the cleanup could delete a cluster that another command has created.
  await using _lock = await takeCreationLock(folder, tell);
  await requireNew(cluster, folder);
  const kubeconfig = kubeconfigTarget(flags.kubeconfig);
  for (const notice of config.notices) (file.notices.includes(notice) ? warn : tell)(`WARNING: ${notice}`);
  tell(`Creating cluster "${cluster}" as kubelab lab "${folder.name}" ...`);
  const options = {
    name: folder.name,
    // Wait at least `READY_MS`, so that a short --wait does not make cluster creation fail. kind itself only warns when --wait expires.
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

/** Rewrites the hints of driver errors to mention the environment variable, because kind has no `--driver` flag. */
function withKindHint(error: unknown): unknown {
  if (error instanceof WrongDriverError)
    return new UsageError(error.message, `set ${DRIVER_VARIABLE} to ${error.drivers.join(' or ')}`);
  if (!(error instanceof EngineError)) return error;
  const netns = process.platform === 'linux' ? 'netns (as root) or ' : '';
  return new UsageError(error.summary, `${error.fix}, or set ${DRIVER_VARIABLE} to ${netns}hollow`);
}

async function requireNew(cluster: string, folder: LabFolder): Promise<void> {
  if ((await findCluster(cluster)) !== undefined)
    throw new Error(`node(s) already exist for a cluster with the name "${cluster}"`);
  if (await folder.isLab())
    throw new UsageError(
      `lab "${folder.name}" already exists, and was not created by "kind create cluster"`,
      'choose another --name',
    );
}

async function configText(path: string | undefined): Promise<string> {
  if (!path) return DEFAULT_CONFIG;
  if (path !== '-')
    return readText(path, FILE_BYTES_MAX).catch((cause: NodeJS.ErrnoException) => {
      const reason = cause.code === 'ENOENT' ? `open ${path}: no such file or directory` : cause.message;
      throw new Error(`error reading file: ${reason}`, { cause });
    });
  // Read from process.stdin, because /dev/stdin cannot be opened if stdin is a socket.
  const bytes = await readAtMost(process.stdin, FILE_BYTES_MAX);
  if (bytes === undefined)
    throw new Error(`the configuration on stdin is larger than ${FILE_BYTES_MAX / 2 ** 20} MiB`);
  return decodeText(bytes, 'stdin');
}
