import { existsSync, readdirSync } from 'node:fs';
import { attempt, errorMessage } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeDriver } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { userCache } from '../user-folders.ts';
import { cachedPath, cachedRelease, downloadHint, keep } from './cache.ts';
import { RELEASE } from './releases.ts';

/** The possible paths of kubectl in the members' image. */
const IMAGE_PATHS = ['/usr/bin/kubectl', '/usr/local/bin/kubectl'];

/**
 * Returns the path of a cached kubectl. It prefers the Kubernetes version that kubelab implements, and
 * otherwise takes the newest one. If no kubectl is cached, it returns the download path for the preferred
 * version.
 */
export function keptKubectl(): string {
  // If the cache cannot be listed, the preferred version is used, and downloading it reports the problem.
  const versions = (attempt(() => readdirSync(userCache())) ?? [])
    .flatMap((name) => /^kubectl-(v[\d.]+)-/.exec(name)?.[1] ?? [])
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }));
  const paths = [RELEASE, ...versions].map((version) => cachedPath('kubectl', version));
  return paths.find(existsSync) ?? cachedPath('kubectl', RELEASE);
}

/**
 * Provides kubectl on a machine where it is not installed, and returns its path. If the user agrees,
 * downloads the release that matches the lab. Otherwise copies kubectl from the lab's image, which has an
 * older version.
 *
 * kubectl runs on the host, so that local files, editors and `port-forward` work.
 */
export async function provideKubectl(lab: OpenLab, mayFetch: boolean): Promise<string> {
  const kept = [keptKubectl()].find(existsSync);
  // Reuse the cached kubectl if it is the expected release. Without `mayFetch`, reuse any cached version, so
  // that a user who already chose a different version is not asked again.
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

/** Returns the client version of the kubectl at `path`, or undefined if it does not run on this machine. */
async function versionOf(path: string): Promise<string | undefined> {
  // A kubectl that cannot print its version is unusable, whatever the reason.
  return /v\d+\.\d+\.\d+/.exec((await tryRun([path, 'version', '--client'])) ?? '')?.[0];
}

/**
 * Copies kubectl from one of the lab's containers to `target`. Returns false if the lab has no container with
 * kubectl. The image's kubectl only runs on Linux.
 */
async function copyFromImage(lab: OpenLab, target: string): Promise<boolean> {
  if (process.platform !== 'linux' || !describeDriver(lab.plan.driver).needsEngine) return false;
  const [container] = [...(await lab.driver.status(lab)).values()].flatMap((each) => each.container ?? []);
  for (const path of container === undefined ? [] : IMAGE_PATHS) {
    // After any failure, the caller tries its other sources, and reports it if none has kubectl.
    if ((await tryRun(['docker', 'cp', '--follow-link', `${container}:${path}`, target])) !== undefined)
      return true;
  }
  return false;
}
