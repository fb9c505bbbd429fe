import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline/promises';
import type { OpenLab } from '@kubelab/lab/open';
import { tryRun } from '@kubelab/lab/run';
import { download, kubectlUrl, RELEASE } from './download.ts';

/** The places of kubectl in the members' image. */
const IMAGE_PATHS = ['/usr/bin/kubectl', '/usr/local/bin/kubectl'];

/** kubelab's folder in the user's cache. */
export function userCache(): string {
  return resolve(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'kubelab');
}

export function keptKubectl(): string {
  return join(userCache(), `kubectl-for-${RELEASE}-${process.platform}-${process.arch}`, 'kubectl');
}

/**
 * The path of a kubectl for a machine that has none: a copy of the image's, or else the one of Kubernetes' release. It is kept in the
 * user's cache and runs on the machine itself, so that files, editors and `port-forward` work as with any kubectl.
 */
export async function provideKubectl(lab: OpenLab, mayFetch: boolean): Promise<string> {
  const path = keptKubectl();
  if (existsSync(path)) return path;
  await mkdir(dirname(path), { recursive: true });
  const scratch = await mkdtemp(`${path}-`);
  try {
    const fresh = join(scratch, 'kubectl');
    if (!(await copyFromImage(lab, fresh))) await fetchRelease(fresh, mayFetch);
    await rename(fresh, path);
    process.stderr.write(`kubectl is kept as ${path}\n`);
    return path;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Returns false if the lab has no container with a kubectl that runs on this machine. The image's is a program for Linux. */
async function copyFromImage(lab: OpenLab, target: string): Promise<boolean> {
  if (process.platform !== 'linux' || lab.plan.driver !== 'docker') return false;
  const [container] = [...(await lab.driver.status(lab)).values()].flatMap((each) => each.container ?? []);
  for (const path of container === undefined ? [] : IMAGE_PATHS) {
    if ((await tryRun(['docker', 'cp', '--follow-link', `${container}:${path}`, target])) !== undefined)
      return (await tryRun([target, 'version', '--client'])) !== undefined;
  }
  return false;
}

async function fetchRelease(target: string, mayFetch: boolean): Promise<void> {
  const url = kubectlUrl(process.env, process);
  if (!mayFetch && !(await agrees(`kubectl is not installed. Fetch ${url}? [Y/n] `)))
    throw new Error(`kubectl is not installed: "kubelab kubectl --yes …" fetches it from ${url}`);
  process.stderr.write(`Fetching kubectl ${RELEASE}\n`);
  await download(url, target, process.env);
  await chmod(target, 0o755);
}

/** Asks on a terminal. Standard output is left alone, because it may be piped into a program that expects kubectl's. */
async function agrees(question: string): Promise<boolean> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return false;
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^(y|yes|)$/i.test((await lines.question(question)).trim());
  } catch {
    // The user has pressed Ctrl+C or Ctrl+D.
    return false;
  } finally {
    lines.close();
  }
}
