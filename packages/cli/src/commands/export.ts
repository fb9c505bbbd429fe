import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { defaultClassName, StorageClass } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { UsageError } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { type OpenLab, openLab } from '@kubelab/lab';
import { clocksOfLab } from '@kubelab/lab/plan';
import { builtInKind } from '../export/cluster-objects.ts';
import { DEFINITIONS, filesOf } from '../export/export-layout.ts';
import { boundToLab, type LabDefaults, type Manifest, portable } from '../export/manifest.ts';
import { manifestText } from '../export/manifest-text.ts';
import { type FoundObject, readUsersObjects } from '../export/read-objects.ts';
import { adminClient } from '../cluster/clients.ts';
import { defineCommand, toggle } from '../command.ts';
import { requireLastingPath } from '../compose-commands.ts';
import { counted } from '../core/text.ts';

const exportObjects = defineCommand({
  usage: 'export <folder> [--secrets]',
  summary:
    'Writes the objects that you created as YAML manifests for any Kubernetes cluster, one file per object.',
  flags: {
    secrets: toggle('include Secrets, in files that only you can read'),
  },
  words: [1, 1],
  async run({ flags, words: [folder = ''] }) {
    requireLastingPath(folder);
    const lab = await openLab(flags.name);
    await requireEmpty(folder);
    using client = await adminClient(lab);
    const { found, skipped, failures } = await readUsersObjects(client);
    const defaults = await defaultsOf(lab, client);
    const isWanted = ({ object }: { object: Manifest }) => flags.secrets || builtInKind(object) !== 'Secret';
    const wanted = found.filter(isWanted);
    for (const [file, object] of filesOf(wanted)) await write(join(folder, file), portable(object, defaults));
    for (const failure of failures) process.stderr.write(`left out: ${failure}\n`);
    for (const notice of wanted.flatMap(({ object }) => boundToLab(object) ?? []))
      process.stderr.write(`${notice}\n`);
    const hasDefinitions = wanted.some(({ object }) => object.kind === 'CustomResourceDefinition');
    process.stdout.write(
      [
        `${counted(wanted.length, 'object')} of lab "${lab.plan.name}" exported to ${folder}`,
        secretsLine(flags.secrets, found.length - wanted.length),
        ...skippedLines(skipped),
        ...(wanted.length === 0 ? [] : ['', ...applyLines(folder, hasDefinitions)]),
        '',
      ].join('\n'),
    );
    return failures.length === 0 ? 0 : 1;
  },
});

/**
 * Throws unless the folder is empty or missing, because `kubectl apply` would also apply any files that are
 * already in it.
 */
async function requireEmpty(folder: string): Promise<void> {
  const entries = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error.code === 'ENOTDIR' ? new UsageError(`${folder} is not a folder`) : error;
  });
  if (entries.length > 0) throw new UsageError(`${folder} is not empty`, 'choose an empty or new folder');
}

async function defaultsOf(lab: OpenLab, client: KubeClient): Promise<LabDefaults> {
  const { items } = await client.list(StorageClass);
  const clocks = clocksOfLab(lab.plan);
  return {
    storageClass: defaultClassName(items),
    tolerationSeconds: [clocks.notReadyToleration, clocks.unreachableToleration],
  };
}

async function write(path: string, object: Manifest): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  // Any object may contain a password, such as a pod template's environment.
  await writeFile(path, manifestText(object), { mode: 0o600 });
}

function secretsLine(areWritten: boolean, leftOut: number): string {
  if (areWritten) return 'Secrets are included in plain text, so keep the folder private';
  return leftOut === 0
    ? 'there are no Secrets to write'
    : `${leftOut} Secrets are left out: use --secrets to include them`;
}

function skippedLines(skipped: readonly FoundObject[]): string[] {
  const isDeleted = ({ object }: FoundObject) => object.metadata.deletionTimestamp !== undefined;
  const line = (what: string, objects: readonly FoundObject[]) => {
    const counts = [...Map.groupBy(objects, ({ object }) => object.kind)].map(
      ([kind, { length }]) => `${kind} (${length})`,
    );
    return counts.length === 0 ? [] : [`left out because ${what}: ${counts.sort().join(', ')}`];
  };
  return [
    ...line(
      'the cluster or a controller creates them',
      skipped.filter((each) => !isDeleted(each)),
    ),
    ...line('they are being deleted', skipped.filter(isDeleted)),
    'events, leases, nodes and other runtime state are never exported',
  ];
}

/**
 * Returns the kubectl commands that apply the export. CRDs are applied first, because kubectl can only create
 * custom resources once their CRDs are established.
 */
function applyLines(folder: string, hasDefinitions: boolean): string[] {
  const all = `  kubectl apply -R -f ${shellQuote(folder)}`;
  if (!hasDefinitions) return [all];
  return [
    `  kubectl apply -R -f ${shellQuote(join(folder, DEFINITIONS))}`,
    '  kubectl wait --for=condition=Established crd --all',
    all,
  ];
}

export { exportObjects as export };
