import { watch } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { objectKey } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { harmless, hasCode } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import type { PodObject } from '../core/types.ts';
import type { KubeletFlags } from '../flags.ts';
import { every } from '../loops.ts';
import { readManifest } from './read-manifest.ts';

export interface ManifestOptions extends Pick<KubeletContext, 'clock' | 'log' | 'nodeName' | 'flags'> {
  readonly headers: Record<string, string>;
  /**
   * Called with all static pods after each change. `isComplete` is false until every source has been read
   * once.
   */
  onPods(pods: readonly PodObject[], isComplete: boolean): void;
}

/** A changed file is read once it has not been written to for this long. */
const SETTLE_MS = 100;
const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;
const HTTP_TIMEOUT_MS = 10_000;

/**
 * Reads the static pod manifests, and then watches them for changes. Resolves after the first read. If a file
 * becomes invalid, its pod keeps running until the next periodic check, as in Kubernetes. A partially written
 * file therefore does not terminate the pod. A failed read never stops a pod.
 */
export async function watchManifests(options: ManifestOptions, signal: AbortSignal): Promise<void> {
  const found = new Map<string, readonly PodObject[]>();
  const {
    'pod-manifest-path': path,
    'manifest-url': url,
    'http-check-frequency': httpCheckMs,
  } = options.flags;
  let isFolderRead = path === undefined;
  const publish = () =>
    options.onPods(withoutDuplicates(found, options), isFolderRead && (url === undefined || found.has(url)));
  if (path !== undefined) {
    const invalid = new Set<string>();
    isFolderRead = (await readFolder(options, path, { found, invalid }, false)).isRead;
    followFolder(options, path, signal, async (isPeriodic) => {
      const { isChanged, isRead } = await readFolder(options, path, { found, invalid }, isPeriodic);
      const isFirstRead = isRead && !isFolderRead;
      isFolderRead ||= isRead;
      if (isChanged || isFirstRead) publish();
    });
  }
  if (url !== undefined) {
    await readUrl(options, url, found);
    void every(options, httpCheckMs, signal, async () => {
      if (await readUrl(options, url, found)) publish();
    });
  }
  publish();
}

/**
 * If several manifests define the same pod, the one whose file name sorts first is used. For example,
 * `web.yaml` takes precedence over its copy `web.yaml.bak`.
 */
function withoutDuplicates(
  found: ReadonlyMap<string, readonly PodObject[]>,
  { log }: ManifestOptions,
): PodObject[] {
  const pods = new Map<string, PodObject>();
  for (const place of [...found.keys()].toSorted())
    for (const pod of found.get(place) ?? []) {
      const key = objectKey(pod);
      if (pods.has(key)) log.warn('Pod failed validation due to duplicate pod name, ignoring', { pod: key });
      else pods.set(key, pod);
    }
  return [...pods.values()];
}

/** Reads the manifest folder into `found`. `invalid` lists the files that were invalid last time. */
async function readFolder(
  options: ManifestOptions,
  path: string,
  { found, invalid }: { found: Map<string, readonly PodObject[]>; invalid: Set<string> },
  isPeriodic: boolean,
): Promise<{ isChanged: boolean; isRead: boolean }> {
  let isRead = true;
  const unreadable = (place: string, error: unknown): undefined => {
    isRead = false;
    options.log.warn('Unable to read config path', { path: place, err: errorMessage(error) });
  };
  const files = await filesOf(path).catch((error: unknown) => unreadable(path, error));
  if (files === undefined) return { isChanged: false, isRead };
  const wereInvalid = new Set(invalid);
  invalid.clear();
  let isChanged = false;
  for (const known of found.keys()) {
    if (known !== options.flags['manifest-url'] && !files.includes(known))
      isChanged = found.delete(known) || isChanged;
  }
  for (const file of files) {
    const ignored: string[] = [];
    try {
      if ((await stat(file)).size > MANIFEST_BYTES_MAX) throw new Error('the manifest is larger than 4 MiB');
      const origin = { source: 'file', nodeName: options.nodeName, place: file } as const;
      const pods = await readManifest(await readFile(file), origin, ignored);
      isChanged = replace(found, file, pods) || isChanged;
    } catch (error) {
      // These codes mean that the name is not a file, as with a broken symlink.
      if (error instanceof Error && 'syscall' in error && !hasCode(error, 'ENOENT', 'EISDIR', 'ELOOP')) {
        unreadable(file, error);
        continue;
      }
      const err = `${file}: couldn't parse as pod(${errorMessage(error)}), please check config file`;
      options.log.error('Could not process manifest file', { path: file, err });
      invalid.add(file);
      if (isPeriodic && wereInvalid.has(file)) isChanged = found.delete(file) || isChanged;
    }
    if (ignored.length > 0 && (!isPeriodic || invalid.has(file)))
      options.log.warn('ignoring unknown fields in a manifest file', { path: file, err: ignored.join(', ') });
  }
  return { isChanged, isRead };
}

/** Lists the manifest files at `path`. Hidden files are ignored, because editors and tools create them. */
async function filesOf(path: string): Promise<string[]> {
  try {
    if (!(await stat(path)).isDirectory()) return [path];
    const entries = await readdir(path, { withFileTypes: true });
    return entries
      .filter((entry) => !entry.isDirectory() && !/^\.|~$/.test(entry.name))
      .map(({ name }) => join(path, name))
      .toSorted();
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return []; // the folder may be created later
    throw error;
  }
}

function replace(
  found: Map<string, readonly PodObject[]>,
  place: string,
  pods: readonly PodObject[],
): boolean {
  const uids = (list: readonly PodObject[] = []) => list.map(({ metadata }) => metadata.uid).join();
  if (found.has(place) && uids(found.get(place)) === uids(pods)) return false;
  found.set(place, pods);
  return true;
}

function followFolder(
  { clock, flags, log }: ManifestOptions,
  path: string,
  signal: AbortSignal,
  look: (isPeriodic: boolean) => Promise<void>,
): void {
  let isWaiting = false;
  try {
    const watcher = watch(path, { persistent: false, signal }, () => {
      if (isWaiting) return;
      isWaiting = true;
      clock.setTimer(SETTLE_MS, () => {
        isWaiting = false;
        void look(false);
      });
    });
    watcher.on('error', harmless('periodic checks continue'));
  } catch (error) {
    log.info('cannot watch the manifest folder, falling back to polling', { path, err: errorMessage(error) });
  }
  void every({ clock, log }, flags['file-check-frequency'], signal, () => look(true));
}

async function readUrl(
  { headers, log, nodeName }: ManifestOptions,
  url: string,
  found: Map<string, readonly PodObject[]>,
): Promise<boolean> {
  try {
    const response = await fetch(url, {
      headers,
      signal: AbortSignal.timeout(HTTP_TIMEOUT_MS),
    });
    if (!response.ok) throw new Error(`the server responded with ${response.status}`);
    const bytes = new Uint8Array(await response.arrayBuffer());
    if (bytes.length > MANIFEST_BYTES_MAX) throw new Error('the manifest is larger than 4 MiB');
    return replace(found, url, await readManifest(bytes, { source: 'http', nodeName, place: url }));
  } catch (error) {
    log.warn('failed to read a manifest', { url: new URL(url).origin, err: errorMessage(error) });
    return false;
  }
}

/** Parses `--manifest-url-header`. Throws if a header is not in the form `name:value`. */
export function manifestHeaders(flags: KubeletFlags): Record<string, string> {
  return Object.fromEntries(
    flags['manifest-url-header'].map((text) => {
      const colon = text.indexOf(':');
      if (colon < 1) throw new Error(`--manifest-url-header: "${text}" is not name:value`);
      return [text.slice(0, colon).trim(), text.slice(colon + 1).trim()];
    }),
  );
}
