import { existsSync, readdirSync } from 'node:fs';
import { chmod, copyFile, mkdir, mkdtempDisposable, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { attempt, errorMessage, must } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeDriver } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { ask } from '../terminal.ts';
import { userCache } from '../user-folders.ts';
import { download, kubectlUrl, RELEASE } from './download.ts';

/** The possible paths of kubectl in the members' image. */
const IMAGE_PATHS = ['/usr/bin/kubectl', '/usr/local/bin/kubectl'];

/** Each kubectl in the cache has a folder that is named after its version. */
function cachedPath(version: string): string {
  return join(userCache(), `kubectl-${version}-${process.platform}-${process.arch}`, 'kubectl');
}

/** Earlier versions kept both the release and the image's kubectl here. */
function legacyPath(): string {
  return cachedPath(`for-${RELEASE}`);
}

/** The best kubectl in the cache: the release, or else the newest. If there is none, the path that the release would have. */
export function keptKubectl(): string {
  const versions = (attempt(() => readdirSync(userCache())) ?? [])
    .flatMap((name) => /^kubectl-(v[\d.]+)-/.exec(name)?.[1] ?? [])
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }));
  return [...[RELEASE, ...versions].map(cachedPath), legacyPath()].find(existsSync) ?? cachedPath(RELEASE);
}

/**
 * The path of a kubectl for a machine that has none. If the user agrees, the release that matches the lab is downloaded. Otherwise the
 * older kubectl from the image is copied. It runs on the machine itself, so that files, editors and `port-forward` work.
 */
export async function provideKubectl(lab: OpenLab, mayFetch: boolean): Promise<string> {
  if (keptKubectl() === legacyPath())
    await keep((target) => copyFile(legacyPath(), target).then(() => versionOf(target)));
  const kept = [keptKubectl()].find(existsSync);
  // A user who has already accepted another version is not asked again.
  if (kept !== undefined && (kept === cachedPath(RELEASE) || !mayFetch)) return kept;
  const url = kubectlUrl(process.env, process);
  let failure: unknown;
  if (mayFetch || (await agrees(`kubectl is not installed. Download ${url}? [Y/n] `))) {
    try {
      return must(await keep((target) => fetchRelease(url, target)));
    } catch (error) {
      failure = error;
    }
  }
  const other =
    kept ??
    (await keep(async (target) => ((await copyFromImage(lab, target)) ? versionOf(target) : undefined)));
  const hint = `run "kubelab kubectl --yes …" to download ${RELEASE} from ${url}`;
  if (other === undefined) throw failure ?? new Error(`kubectl is not installed: ${hint}`);
  const why = failure === undefined ? hint : errorMessage(failure);
  process.stderr.write(`Using a kubectl whose version may not match the lab's: ${why}\n`);
  return other;
}

/** Adds a kubectl to the cache. `write` returns its version, or undefined if it has found none. */
async function keep(write: (target: string) => Promise<string | undefined>): Promise<string | undefined> {
  await mkdir(userCache(), { recursive: true });
  await using scratch = await mkdtempDisposable(join(userCache(), 'incomplete-'));
  const version = await write(join(scratch.path, 'kubectl'));
  if (version === undefined) return undefined;
  const path = cachedPath(version);
  await mkdir(dirname(path), { recursive: true });
  await rename(join(scratch.path, 'kubectl'), path);
  process.stderr.write(`Saved kubectl ${version} as ${path}\n`);
  return path;
}

/** Undefined if the program does not run on this machine. */
async function versionOf(path: string): Promise<string | undefined> {
  return /v\d+\.\d+\.\d+/.exec((await tryRun([path, 'version', '--client'])) ?? '')?.[0];
}

/** Returns false if the lab has no container with a kubectl. The image's kubectl only runs on Linux. */
async function copyFromImage(lab: OpenLab, target: string): Promise<boolean> {
  if (process.platform !== 'linux' || !describeDriver(lab.plan.driver).needsEngine) return false;
  const [container] = [...(await lab.driver.status(lab)).values()].flatMap((each) => each.container ?? []);
  for (const path of container === undefined ? [] : IMAGE_PATHS) {
    if ((await tryRun(['docker', 'cp', '--follow-link', `${container}:${path}`, target])) !== undefined)
      return true;
  }
  return false;
}

async function fetchRelease(url: string, target: string): Promise<string> {
  process.stderr.write(`Downloading kubectl ${RELEASE}\n`);
  await download(url, target, process.env);
  await chmod(target, 0o755);
  return RELEASE;
}

/** Asks on the terminal. Nothing is written to stdout, which may be piped into a program that expects kubectl's output. */
async function agrees(question: string): Promise<boolean> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return false;
  return /^(y|yes|)$/i.test(await ask(question, process.stderr).catch(() => 'no'));
}
