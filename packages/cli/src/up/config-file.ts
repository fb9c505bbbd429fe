/** Reads the file that `--config` names, and resolves the paths in it. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '@kubelab/component-base';
import { decodeText, readText } from '@kubelab/component-base/text';
import type { LabConfig, NodeMount } from '@kubelab/lab/plan';

export const FILE_BYTES_MAX = 1 << 20;
const NO_CONFIG: LabConfig = { notices: [] };

/**
 * Reads a lab's configuration file. Relative paths are resolved against the file's folder, or, for a kind
 * file, the working directory.
 */
export async function readConfigFile(path: string | undefined): Promise<LabConfig> {
  if (path === undefined) return NO_CONFIG;
  const text = await readText(path, FILE_BYTES_MAX).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') throw new UsageError(`file not found: ${path}`);
    throw error.code === 'EISDIR' ? new UsageError(`${path} is a folder`) : error;
  });
  return configOfText(text, path);
}

/**
 * Reads the files in `folder` whose names match `wanted`. A missing folder counts as empty, because it would
 * be mounted as an empty folder.
 */
function readFolder(folder: string, wanted: RegExp): Record<string, string> {
  const names = statSync(folder, { throwIfNoEntry: false })
    ? readdirSync(folder).filter((name) => wanted.test(name))
    : [];
  return Object.fromEntries(
    names.map((name) => [name, decodeText(readFileSync(resolve(folder, name)), join(folder, name))]),
  );
}

/**
 * kind and k3d read their files into Go structs, where an empty string is not set. kind's nested fields allow
 * for that.
 */
async function withoutUnset(file: unknown): Promise<unknown> {
  const { withoutEmpty } = await import('@kubelab/api/config-file');
  const { name, ...rest } = (file ?? {}) as { kind?: unknown; name?: unknown };
  if (rest.kind === 'Simple') return withoutEmpty(file);
  return rest.kind === 'Cluster' && name === '' ? rest : file;
}

export async function configOfText(text: string, path: string): Promise<LabConfig> {
  const { contentOf, yamlDocuments, yamlValue } = await import('../yaml-file.ts');
  const { expandK3dVariables } = await import('./core/k3d-config.ts');
  const { readLabConfig } = await import('./core/lab-config.ts');
  const expanded = expandK3dVariables(text, process.env);
  // Allow duplicate keys in a patch, as kind does.
  const parsePatch = (patch: string) =>
    yamlDocuments(patch, `${path}: a patch`)
      .map((document) => contentOf(document, `${path}: a patch`))
      .filter((value) => value !== null);
  const config = readLabConfig(
    await withoutUnset(yamlValue(expanded.text, path)),
    path,
    parsePatch,
    (folder, wanted) => readFolder(expandHome(folder, path), wanted),
  );
  const absolute = (file: string) => resolve(config.pathsFrom ?? dirname(path), expandHome(file, path));
  const { registries, nodes, store, upstreamDir, componentMounts } = config;
  const placed = (mounts: readonly NodeMount[] | undefined) =>
    mounts?.map((mount) =>
      mount.isInLab === true ? mount : { ...mount, hostPath: absolute(mount.hostPath) },
    );
  const ifNamed = (file: string | undefined) => file && absolute(file);
  return {
    ...config,
    upstreamDir: ifNamed(upstreamDir),
    store: store && {
      urls: store.urls,
      caFile: ifNamed(store.caFile),
      certFile: ifNamed(store.certFile),
      keyFile: ifNamed(store.keyFile),
    },
    notices: [...expanded.notices, ...config.notices],
    nodes: nodes?.map((node) => ({ ...node, mounts: placed(node.mounts) })),
    componentMounts:
      componentMounts &&
      Object.fromEntries(Object.entries(componentMounts).map(([part, mounts]) => [part, placed(mounts)])),
    registries: registries && { ...registries, certificates: registries.certificates?.map(absolute) },
  };
}

/**
 * Expands `~`. Rejects other shell or Windows path syntax, because kubelab would create a folder with that
 * literal name.
 */
function expandHome(file: string, source: string): string {
  if (/^~(\/|$)/.test(file)) return join(homedir(), file.slice(1));
  if (!/^([~$]|%\w+%|[a-z]:\\)/i.test(file)) return file;
  throw new UsageError(
    `${source}: cannot expand the path "${file}"`,
    'use an absolute path, or start it with "~/" or "./"',
  );
}
