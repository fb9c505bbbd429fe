/**
 * Publishes which CNI plugin the user has installed. kube-proxy reads this to decide whether it enforces
 * NetworkPolicies.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Node } from '@kubelab/api';
import { CNI_PLUGINS } from '@kubelab/api/cni';
import { attempt, logFailure } from '@kubelab/component-base';
import { expecting } from '@kubelab/component-base/errors';
import { namesIn } from '../../files.ts';
import { repeat } from '../../loops.ts';
import type { OptionalPart, PartContext } from '../part.ts';

const CONFIG_FOLDER = '/etc/cni/net.d';
const POLL_MS = 1000;

type Context = Pick<PartContext, 'client' | 'clock' | 'log' | 'nodeName'> & {
  readonly reporter: Pick<PartContext['reporter'], 'node'>;
};

/** Keeps the Node's annotation in line with the node's CNI configuration. */
export function createPart(
  { client, clock, log, nodeName, reporter }: Context,
  folder = CONFIG_FOLDER,
): OptionalPart {
  const report = async () => {
    const types = (await readCniPlugins(folder)).join(',');
    const { node } = reporter;
    if (node === undefined || (node.metadata.annotations?.[CNI_PLUGINS] ?? '') === types) return;
    const patch = { metadata: { annotations: { [CNI_PLUGINS]: types || null } } };
    await client.patch(Node, { name: nodeName }, patch, { type: 'merge' });
  };
  const failed = (err: unknown) => logFailure(log, 'failed to report the CNI plugin', err);
  return { run: (signal) => repeat({ clock, intervalMs: POLL_MS, signal }, report, failed) };
}

/**
 * Returns the plugin types of the first valid configuration by file name, which is the one that container
 * runtimes use. Multus only delegates to the next configuration, so it is skipped.
 */
export async function readCniPlugins(folder: string): Promise<string[]> {
  const names = await namesIn(folder);
  for (const name of names.filter((each) => /\.(conf|conflist|json)$/.test(each)).toSorted()) {
    const text = (await readFile(join(folder, name), 'utf8').catch(expecting('ENOENT', 'EISDIR'))) ?? '';
    const types = typesOf(attempt((): unknown => JSON.parse(text)));
    if (types.length > 0 && !types[0]?.startsWith('multus')) return types;
  }
  return [];
}

function typesOf(config: unknown): string[] {
  if (typeof config !== 'object' || config === null) return [];
  if ('plugins' in config && Array.isArray(config.plugins)) return config.plugins.flatMap(typesOf);
  return 'type' in config && typeof config.type === 'string' ? [config.type] : [];
}
