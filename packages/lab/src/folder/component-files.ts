/** Prepares the mounted files of control plane components. See `core/component-files.ts`. */
import { statSync } from 'node:fs';
import { appendFile, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { decodeText } from '@kubelab/component-base/text';
import {
  AUDIT_LOG,
  componentFiles,
  componentMounts,
  linksFolder,
  ownPkiFile,
} from '../core/component-files.ts';
import { describeLab } from '../core/description.ts';
import { hostPathOf, mountAt, type NodeMount } from '../core/mounts.ts';
import { isPart } from '../core/upstream.ts';
import type { DriverLab } from './folder.ts';

/**
 * The names of the fields that hold a file path in kubeconfigs and component configuration files (YAML or
 * JSON).
 */
const FILE_FIELDS =
  'path|kubeConfigFile|staticManifestsDir|certificate-authority|client-certificate|client-key|(?:ca|cert|key)File|endpoint';
const REFERENCE = new RegExp(`(\\b(?:${FILE_FIELDS})["']?\\s*:\\s*["']?(?:unix://)?)([^\\s"',}]+)`, 'g');
/**
 * The maximum length of a chain of files that refer to each other. For example, an admission configuration
 * refers to a plugin configuration, which refers to a kubeconfig, which refers to a certificate.
 */
const DEPTH_MAX = 4;

interface Place {
  readonly mounts: readonly NodeMount[];
  readonly labFolder: string;
  readonly config: string;
}

export async function writeComponentFiles({ folder, plan }: DriverLab): Promise<void> {
  for (const { name, kind, runsAs } of describeLab(plan).members) {
    const mounts = componentMounts(plan, kind);
    const files = componentFiles((isPart(kind) ? plan.extraArgs?.[kind] : undefined) ?? {}, mounts);
    const place = { mounts, labFolder: folder.path, config: folder.config(name) };
    for (const { flag, path, mount, link } of files) {
      const file = hostPathOf(mount, folder.path);
      // Create the file if it is missing, because the engine would otherwise create a root-owned folder in
      // its place.
      if (flag === AUDIT_LOG && !pathExists(file)) {
        await mkdir(dirname(file), { recursive: true });
        await appendFile(file, '', { mode: 0o600 });
      }
      if (runsAs === 'container') continue;
      const at = join(linksFolder(folder.data(name)), link);
      await mkdir(dirname(at), { recursive: true });
      const target = flag === AUDIT_LOG ? dirname(file) : await usableFile(path, `${at}.copy`, place);
      await rm(at, { force: true });
      await symlink(target ?? file, at);
    }
  }
}

/**
 * Returns the host path that a component should read instead of `path`. Normally this is the user's original
 * file, so that the component sees changes to it. A file that refers to other mounted files is copied to
 * `copy` instead, with those references rewritten.
 */
async function usableFile(path: string, copy: string, place: Place, depth = 0): Promise<string | undefined> {
  const mount = mountAt(place.mounts, path);
  if (mount === undefined) return ownPkiFile(path, place.config);
  const file = hostPathOf(mount, place.labFolder);
  const found = statSync(file, { throwIfNoEntry: false });
  if (found === undefined) return undefined;
  if (!found.isFile() || depth === DEPTH_MAX) return file;
  const text = decodeText(await readFile(file), file);
  const targets = new Map<string, string>();
  for (const [, , named = ''] of text.matchAll(REFERENCE)) {
    const next = posix.resolve(posix.dirname(path), named);
    const target = await usableFile(next, `${copy}-${targets.size}`, place, depth + 1);
    if (target !== undefined) targets.set(named, target);
  }
  if (targets.size === 0) return file;
  const changed = text.replace(
    REFERENCE,
    (_, field: string, named: string) => field + (targets.get(named) ?? named),
  );
  await writeFile(copy, changed, { mode: 0o600 });
  return copy;
}
