import { existsSync, readdirSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { attempt, errorMessage } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeDriver } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { userCache } from '../user-folders.ts';
import { cachedPath, cachedRelease, downloadHint, keep } from './cache.ts';
import { RELEASE } from './releases.ts';

/** The possible paths of kubectl in the members' image. */
const IMAGE_PATHS = ['/usr/bin/kubectl', '/usr/local/bin/kubectl'];

/** Earlier versions kept both the release and the image's kubectl here. */
function legacyPath(): string {
  return cachedPath('kubectl', `for-${RELEASE}`);
}

/**
 * Returns the path of a cached kubectl: the version that kubelab implements, or else the newest. If none is cached, returns the path to
 * which that version would be downloaded.
 */
export function keptKubectl(): string {
  const versions = (attempt(() => readdirSync(userCache())) ?? [])
    .flatMap((name) => /^kubectl-(v[\d.]+)-/.exec(name)?.[1] ?? [])
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }));
  const paths = [RELEASE, ...versions].map((version) => cachedPath('kubectl', version));
  return [...paths, legacyPath()].find(existsSync) ?? cachedPath('kubectl', RELEASE);
}

/**
 * The path of a kubectl for a machine that has none. If the user agrees, the release that matches the lab is downloaded. Otherwise the
 * older kubectl from the image is copied. It runs on the machine itself, so that files, editors and `port-forward` work.
 */
export async function provideKubectl(lab: OpenLab, mayFetch: boolean): Promise<string> {
  if (keptKubectl() === legacyPath())
    await keep('kubectl', (target) => copyFile(legacyPath(), target).then(() => versionOf(target)));
  const kept = [keptKubectl()].find(existsSync);
  // A user who has already accepted another version is not asked again.
  if (kept !== undefined && (kept === cachedPath('kubectl', RELEASE) || !mayFetch)) return kept;
  let failure: unknown;
  try {
    const release = await cachedRelease('kubectl', mayFetch ? 'yes' : 'ask');
    if (release !== undefined) return release;
  } catch (error) {
    failure = error;
  }
  const other =
    kept ??
    (await keep('kubectl', async (target) =>
      (await copyFromImage(lab, target)) ? versionOf(target) : undefined,
    ));
  const hint = downloadHint('kubectl', 'run "kubelab kubectl --yes …"');
  if (other === undefined) throw failure ?? new Error(`kubectl is not installed: ${hint}`);
  const why = failure === undefined ? hint : errorMessage(failure);
  process.stderr.write(`Using a kubectl whose version may not match the lab's: ${why}\n`);
  return other;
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
