/** Keeps a destructive command away from its default lab while the user's kubectl works on another lab. */
import { readFile, realpath } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { expecting, UsageError } from '@kubelab/component-base';
import { LabFolder, labHome, labNames, openCompose } from '@kubelab/lab';
import { apiAddress, describeLab } from '@kubelab/lab/plan';
import { kubeconfigPaths } from './merge-kubeconfig.ts';

/** Like `requireSelectedLab`, for one of kubelab's own commands that was called without `--name`. */
export function requireDefaultLab(): Promise<void> {
  return requireSelectedLab('lab', '--name lab');
}

/**
 * Throws if kubectl's current context is for another lab than `name`, which the user has not named. `flag` is
 * the flag that names it. A context for a cluster that is not a lab, or a lab that does not exist, is no
 * error.
 */
export async function requireSelectedLab(name: string, flag: string, kubeconfig?: string): Promise<void> {
  const own = new LabFolder(name);
  const selected = await selectedFolders(kubeconfigPaths(kubeconfig), own);
  if (selected.length === 0) return;

  const target = (await own.isLab()) ? own : (await openCompose(name))?.folder;
  if (target === undefined || (await isAmong(target.path, selected))) return;
  throw new UsageError(
    `kubectl's current context is for the lab in ${selected[0]}, but this command would change lab "${name}"`,
    `name the lab that you mean; for lab "${name}", add "${flag}"`,
  );
}

async function isAmong(path: string, paths: readonly string[]): Promise<boolean> {
  return (await Promise.all(paths.map((each) => realpath(each)))).includes(await realpath(path));
}

/**
 * Returns the folders of the labs that kubectl's current context may be for, or none if `own` is the only
 * lab.
 */
async function selectedFolders(files: readonly string[], own: LabFolder): Promise<string[]> {
  // A lab's own kubeconfig also reveals a Compose lab, or a lab in another home.
  const names = await labNames();
  const homes = names.map((name) => join(labHome(), name));
  const certificates = new Map<string, string>();
  for (const path of [...homes, ...files.map((file) => dirname(resolve(file)))]) {
    const certificate = await readFile(join(path, 'pki/ca.crt'), 'base64').catch(ifNoLab);
    if (certificate !== undefined) certificates.set(path, certificate);
  }
  // Parsing a kubeconfig is slow, and most users have only one lab.
  if ([...homes, ...certificates.keys()].every((path) => path === own.path)) return [];

  const cluster = await (await import('./current-context.ts')).currentCluster(files);
  if (cluster === undefined) return [];
  const authority = cluster['certificate-authority-data'];
  const withAuthority = [...certificates].flatMap(([path, each]) => (each === authority ? [path] : []));

  // A restored lab has the certificate authority of the original, and a context may refer to one in a file.
  const withServer: string[] = [];
  for (const folder of names.map((name) => new LabFolder(name))) {
    if (authority !== undefined && !withAuthority.includes(folder.path)) continue;
    const plan = (await folder.readCopy().catch(ifNoLab))?.plan;
    if (plan === undefined || !describeLab(plan).hasControlPlane) continue;
    if (cluster['server'] === `https://${apiAddress(plan)}`) withServer.push(folder.path);
  }
  return withServer.length > 0 ? withServer : withAuthority;
}

const ifNoLab = expecting('ENOENT', 'ENOTDIR', 'EACCES');
