import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { finished } from 'node:stream/promises';
import type { Pod } from '@kubelab/api';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import type { MemberPlan } from '@kubelab/lab/plan';
import { MEMBERS_SCHEDULER } from '@kubelab/supervisor/core/member-pods';
import { UNREAD_SECRETS } from '../record/clean-recording.ts';
import { labCleaner } from '../record/lab-cleaner.ts';
import { gatherView } from '../status/gather.ts';
import { writeUserFile } from '../write-user-file.ts';

/** The API resources to save, by file name. */
const OBJECTS: Readonly<Record<string, string>> = {
  'nodes.json': '/api/v1/nodes',
  'pods.json': '/api/v1/pods',
  'events.json': '/api/v1/events',
};

/**
 * Writes the logs and the state of a lab into a folder, without secrets. Returns the parts that could not be
 * read, each with the reason.
 */
export async function exportLogs(lab: OpenLab, folder: string): Promise<string[]> {
  requireNothingLost(folder);
  await mkdir(folder, { recursive: true, mode: 0o700 });

  await using raw = await mkdtempDisposable(join(tmpdir(), 'kubelab-logs-'));
  const problems = await collect(lab, raw.path);
  const { cleaner, knowsSecrets } = await labCleaner(lab);
  if (!knowsSecrets) {
    for (const name of ['pods', 'pods.json']) await removeTree(join(raw.path, name));
    problems.push(`pods and their logs: ${UNREAD_SECRETS}`);
  }

  for (const entry of await readdir(raw.path, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const source = join(entry.parentPath, entry.name);
    const text = await readFile(source, 'utf8');
    const cleaned = entry.name.endsWith('.json')
      ? `${JSON.stringify(cleaner.clean(JSON.parse(text)), undefined, 2)}\n`
      : cleaner.cleanLog(text);

    const target = join(folder, relative(raw.path, source));
    await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    await writeUserFile(target, cleaned);
  }
  return problems;
}

async function collect(lab: OpenLab, folder: string): Promise<string[]> {
  const problems: string[] = [];
  // Logs matter most when a lab is partly broken, so a failure is recorded and the export continues.
  const attempt = async (what: string, task: () => Promise<unknown>) => {
    await task().catch((error: unknown) => problems.push(`${what}: ${errorMessage(error)}`));
  };
  await attempt('status', async () =>
    writeFile(join(folder, 'status.json'), JSON.stringify((await gatherView(lab)).status)),
  );
  for (const member of lab.plan.members)
    await attempt(member.name, () => writeLog(lab, member, join(folder, 'members', `${member.name}.log`)));
  for (const [file, path] of Object.entries(OBJECTS))
    await attempt(file, async () => writeFile(join(folder, file), await readApiText(lab, path)));
  await attempt('pods', () => writePodLogs(lab, folder, attempt));
  return problems;
}

/**
 * Throws if the export would overwrite the user's files. An earlier export, recognized by its API server log,
 * may be overwritten.
 */
function requireNothingLost(folder: string): void {
  const isThere = (name: string) => existsSync(join(folder, name));
  if (isThere('members/apiserver-1.log')) return;
  const taken = ['status.json', ...Object.keys(OBJECTS), 'members', 'pods'].filter(isThere);
  if (taken.length > 0)
    throw new UsageError(
      `${folder} already contains ${taken.join(', ')}, which the logs would overwrite`,
      'choose another folder',
    );
}

async function writeLog(lab: OpenLab, member: MemberPlan, path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const [command = '', ...args] = await lab.driver.logCommand(lab, member, false);
  const file = createWriteStream(path);
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  child.stdout.pipe(file, { end: false });
  child.stderr.pipe(file, { end: false });
  await once(child, 'close');
  file.end();
  await finished(file);
}

async function writePodLogs(
  lab: OpenLab,
  folder: string,
  attempt: (what: string, task: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  // Skip the pods that represent lab members, because their logs are already in `members/`.
  const others = `fieldSelector=${encodeURIComponent(`spec.schedulerName!=${MEMBERS_SCHEDULER}`)}`;
  const { items } = JSON.parse(await readApiText(lab, `/api/v1/pods?${others}`)) as { items: Pod[] };
  for (const { metadata, spec } of items) {
    // An unscheduled pod has no logs.
    if (spec.nodeName === undefined) continue;
    const { namespace = '', name } = metadata;
    for (const container of [...(spec.initContainers ?? []), ...spec.containers]) {
      await attempt(`${namespace}/${name}/${container.name}`, async () => {
        const query = `container=${encodeURIComponent(container.name)}&timestamps=true`;
        const text = await readApiText(lab, `/api/v1/namespaces/${namespace}/pods/${name}/log?${query}`);
        const path = join(folder, 'pods', namespace, name, `${container.name}.log`);
        await mkdir(dirname(path), { recursive: true });
        await writeFile(path, text);
      });
    }
  }
}
