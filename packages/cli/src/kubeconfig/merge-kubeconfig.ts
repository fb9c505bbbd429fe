import { constants, readlinkSync, rmSync } from 'node:fs';
import { access, chmod, chown, copyFile, mkdir, stat, symlink, writeFile } from 'node:fs/promises';
import { homedir, hostname } from 'node:os';
import { delimiter, dirname, join, resolve, sep } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '@kubelab/component-base';
import { errorMessage, expecting, hasCode, naming } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { readText } from '@kubelab/component-base/text';
import { type DriverLab, labHome } from '@kubelab/lab';
import { adminKubeconfig } from '@kubelab/lab/folder';
import { describeLab, type LabPlan, machineName } from '@kubelab/lab/plan';
import { removedAtEnd } from '../removed-at-end.ts';
import { ownStream, writeUserFile } from '../write-user-file.ts';
import type { ContextOptions, EntryNames, Kubeconfig } from './kubeconfig-text.ts';

const LOCK_TRIES = 40;
const LOCK_POLL_MS = 50;
/**
 * Matches the names that kubelab adds to a kubeconfig. These are the names of a lab's entries and the name of
 * the extension that marks a kind cluster.
 */
const OWN_ENTRY = /name"?: *"?kubelab[-.]/;

/**
 * Adds the lab's context to the user's kubeconfig, makes it the current one and returns its name. Other
 * contexts are kept, so the lab's `context` setting applies only if no other cluster uses that name.
 */
export async function mergeIntoKubeconfig(lab: DriverLab, options?: ContextOptions): Promise<string> {
  const [{ plan }, path, own] = [lab, userKubeconfig(), await ownEntries(lab)];
  const { addContext } = await import('./kubeconfig-text.ts');
  const names = await chooseNames(plan, own, path);
  const isMarked = names.context === plan.context;
  const cluster = { ...own.clusters?.[0]?.cluster, ...(isMarked && { extensions: [markOf(plan)] }) };
  const add = (text: string) => addContext(text, path, { ...own, clusters: [{ cluster }] }, names, options);

  await mkdir(dirname(path), { recursive: true });
  await changeKubeconfig(path, add, { keepsOriginal: true });
  return names.context;
}

/**
 * Entries that were merged earlier keep their names. New entries get the first of `wantedNames` that is free.
 */
async function chooseNames(plan: LabPlan, own: Kubeconfig, path: string): Promise<EntryNames> {
  const { isNameTaken } = await import('./kubeconfig-text.ts');
  const [merged] = await ownNames(plan, await savedText(path), path);
  if (merged !== undefined && merged.context === plan.context) return merged;

  const others = kubeconfigPaths(undefined).filter((each) => each !== path && !isOfLab(each));
  for (const names of wantedNames(plan)) {
    // The first file's entries hide those of the others, where `kubernetes` may be a real cluster.
    const files = names.cluster === names.context ? [path] : [path, ...others];
    const taken = files.map(async (file) => isNameTaken(await savedText(file), file, own, names));
    if (!(await Promise.all(taken)).includes(true)) return names;
  }
  return allNamed(contextName(plan));
}

/** Returns the entry names for the lab's `context`, in order of preference. kubeadm uses `USER@CLUSTER`. */
function wantedNames({ context }: LabPlan): EntryNames[] {
  if (context === undefined) return [];
  const [user = context, cluster] = context.split('@');
  return [...(cluster === undefined ? [] : [{ cluster, user, context }]), allNamed(context)];
}

const allNamed = (name: string): EntryNames => ({ cluster: name, user: name, context: name });

/** Returns the cluster, the user and the context of the lab's administrator. */
export async function ownEntries(lab: DriverLab): Promise<Kubeconfig> {
  return JSON.parse(await adminKubeconfig(lab)) as Kubeconfig;
}

/**
 * Repairs the lab's own kubeconfig, and copies the lab's current certificates and keys into the user's files.
 */
export async function refreshKubeconfig(lab: DriverLab, warn: (line: string) => void): Promise<void> {
  if (!describeLab(lab.plan).hasControlPlane) return;
  await repairLabKubeconfig(lab, warn);

  const { withRenewedCredentials } = await import('@kubelab/pki/kubeconfig');
  // `kubelab kind` merges the second one.
  const sources = [await adminKubeconfig(lab), await savedText(join(lab.folder.path, 'pki/admin.conf'))];
  const renew = (text: string) => sources.reduce(withRenewedCredentials, text);
  for (const path of new Set([userKubeconfig(), ...kubeconfigPaths(undefined)])) {
    const text = await savedText(path);
    if (renew(text) !== text) await changeKubeconfig(path, renew);
  }
}

/**
 * Makes the lab's own kubeconfig usable if it is missing, is damaged or has no working context, and returns
 * its path. Every other change that the user has made is kept.
 */
export async function repairLabKubeconfig(lab: DriverLab, warn: (line: string) => void): Promise<string> {
  const [path, fresh] = [lab.folder.kubeconfig, await adminKubeconfig(lab)];
  if (!pathExists(path)) await writeUserFile(path, fresh);

  try {
    const text = await readText(path);
    if (text === fresh) return path;
    const { withUsableContext } = await import('./kubeconfig-text.ts');
    const repair = (current: string) => withUsableContext(current, path, JSON.parse(fresh) as Kubeconfig);
    if (repair(text) === undefined) return path;
    await changeKubeconfig(path, repair);
    warn(`warning: ${path} had no usable current context, so the administrator's context was selected`);
  } catch (error) {
    // Only a file that cannot be decoded or parsed is replaced.
    if (!(error instanceof UsageError) && !errorMessage(error).includes('is not UTF-8')) throw error;
    const copy = join(lab.folder.path, `pki/kubeconfig.damaged-${Date.now()}`);
    await copyFile(path, copy);
    await writeUserFile(path, fresh);
    warn(`warning: ${errorMessage(error)}. The file was recreated, and the damaged one is now ${copy}`);
  }
  return path;
}

/** Removes the lab's context. If there is none, the file is not written. */
export async function removeFromKubeconfig(plan: LabPlan): Promise<void> {
  const path = userKubeconfig();
  for (const names of await ownNames(plan, await savedText(path), path)) {
    const { removeContext } = await import('./kubeconfig-text.ts');
    await changeKubeconfig(path, (text) => removeContext(text, path, names));
  }
}

/**
 * Returns the names that the lab has in this kubeconfig. A name such as `minikube` counts only with the lab's
 * mark.
 */
async function ownNames(plan: LabPlan, text: string, path: string): Promise<EntryNames[]> {
  const usual = text.includes(contextName(plan)) ? [allNamed(contextName(plan))] : [];
  if (plan.context === undefined || !text.includes(markOf(plan).name)) return usual;

  const { clusterIn } = await import('./kubeconfig-text.ts');
  const isMarked = ({ cluster }: EntryNames) =>
    [clusterIn(text, path, cluster)?.extensions].flat().some((mark) => isDeepStrictEqual(mark, markOf(plan)));
  return [...wantedNames(plan).filter(isMarked), ...usual];
}

function markOf(plan: LabPlan) {
  return { name: 'kubelab.dev/lab', extension: { name: machineName(plan) } };
}

/**
 * Reads a kubeconfig file. Returns an empty string if it is missing, or if it is a device or pipe, which
 * stores no contexts and could block when read.
 */
export async function savedText(path: string): Promise<string> {
  const found = await stat(path).catch(expecting('ENOENT', 'ENOTDIR'));
  return found?.isFile() === true && ownStream(path) === undefined ? readText(path).catch(naming(path)) : '';
}

function contextName(plan: LabPlan): string {
  return `kubelab-${machineName(plan)}`;
}

/**
 * Returns the path of the user's kubeconfig: the first file in `$KUBECONFIG`, or else `~/.kube/config`. If
 * that first file is a lab's own kubeconfig, as after `kubelab env`, it is ignored.
 */
function userKubeconfig(): string {
  const given = process.env.KUBECONFIG?.split(delimiter).find(Boolean);
  return given === undefined || isOfLab(given) ? join(homedir(), '.kube/config') : given;
}

/** Returns the files that kubectl reads. */
export function kubeconfigPaths(explicit: string | undefined): string[] {
  if (explicit) return [explicit];
  const listed = process.env.KUBECONFIG?.split(delimiter).filter(Boolean) ?? [];
  return listed.length > 0 ? [...new Set(listed)] : [join(homedir(), '.kube/config')];
}

/** Reports whether the file is in a lab's folder, and is therefore deleted with that lab. */
export function isOfLab(path: string): boolean {
  return resolve(path).startsWith(resolve(labHome()) + sep) && pathExists(join(dirname(path), 'lab.json'));
}

/** Changes the file while holding kubectl's lock. Nothing is written if `change` returns undefined. */
export async function changeKubeconfig(
  path: string,
  change: (text: string) => string | undefined,
  { keepsOriginal = false } = {},
): Promise<void> {
  // A device or pipe has no content to merge with, to lock or to back up.
  if (ownStream(path) !== undefined || (pathExists(path) && !(await stat(path)).isFile()))
    return await writeUserFile(path, change('') ?? '');
  using _lock = await lock(path);
  await rewrite(path, change, keepsOriginal).catch(naming(path));
}

/**
 * Applies `change` to the file. If `keepsOriginal` is set, the original is backed up first. An original that
 * contains a lab's private key is never backed up, because the backup would keep that key after the lab is
 * deleted.
 */
async function rewrite(
  path: string,
  change: (text: string) => string | undefined,
  keepsOriginal: boolean,
): Promise<void> {
  const isThere = pathExists(path);
  const before = isThere ? await readText(path) : '';
  const after = change(before);
  if (after === undefined) return;
  if (!isThere) return await writeUserFile(path, after);
  await access(path, constants.W_OK);
  if (keepsOriginal && !OWN_ENTRY.test(before) && !pathExists(`${path}.before-kubelab`))
    await copyFile(path, `${path}.before-kubelab`);
  await writeUserFile(path, after, (unfinished) => copyOwner(path, unfinished));
}

/**
 * Takes the same lock as kubectl, so that the two cannot overwrite each other's changes. The lock is a
 * symbolic link that names this process, so that the next command can remove it if the process is killed.
 */
async function lock(path: string): Promise<Disposable> {
  const file = `${path}.lock`;
  for (let tries = 0; tries < LOCK_TRIES; tries++) {
    try {
      await symlink(`${holderPrefix()}${process.pid}`, file).catch((error: unknown) => {
        // Some file systems have no symbolic links.
        if (!hasCode(error, 'EPERM', 'ENOTSUP', 'ENOSYS')) throw error;
        return writeFile(file, '', { flag: 'wx' });
      });
      // A leftover lock file would block kubectl as well as kubelab.
      return removedAtEnd(file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    removeIfAbandoned(file);
    await delay(LOCK_POLL_MS);
  }
  throw new Error(`${path} is locked: remove ${file} if kubectl is not writing to the kubeconfig`);
}

const holderPrefix = () => `kubelab:${hostname()}:`;

function removeIfAbandoned(file: string): void {
  const read = () => {
    try {
      return readlinkSync(file);
    } catch (error) {
      // The lock was just released, or it is kubectl's regular file.
      return expecting('ENOENT', 'EINVAL')(error);
    }
  };
  const holder = read();
  if (holder?.startsWith(holderPrefix()) !== true) return;
  try {
    process.kill(Number(holder.slice(holderPrefix().length)), 0);
  } catch (error) {
    // Read the link again, because the holder may have exited normally, and another may have taken the lock.
    if (hasCode(error, 'ESRCH') && read() === holder) rmSync(file, { force: true });
  }
}

/** Preserves the file's owner, even under sudo. Other users get no access, because the file contains keys. */
async function copyOwner(path: string, unfinished: string): Promise<void> {
  const { uid, gid, mode } = await stat(path);
  if (process.getuid?.() === 0) await chown(unfinished, uid, gid);
  await chmod(unfinished, mode & ((await stat(unfinished)).gid === gid ? 0o660 : 0o600));
}
