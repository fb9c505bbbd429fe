import { unwatchFile, watch, watchFile } from 'node:fs';
import { join } from 'node:path';
import { attempt, harmless, type Surroundings } from '@kubelab/component-base';
import { readJsonFile } from '@kubelab/component-base/durable-files';
import type { LabFolder } from '@kubelab/lab';
import { ApiClient, readTlsFiles } from '@kubelab/lab/api';
import { claimOf } from '@kubelab/lab/folder';
import {
  balancerOf,
  COMPOSE_PORTS_FILE,
  fromHost,
  membersOf,
  type PortMapping,
  publishingOf,
  tunnelPortOf,
} from '@kubelab/lab/plan';
import { Publisher } from './publisher.ts';
import { dialDirectly, dialThroughTunnel } from './tunnel.ts';

const POLL_MS = 1000;

/** Starts publishing the Services of the lab in this folder. Returns undefined if the lab publishes none. */
export async function publishLab(
  folder: LabFolder,
  { clock, log }: Pick<Surroundings, 'clock' | 'log'>,
): Promise<Publisher | undefined> {
  const first = (await folder.read())?.plan;
  if (first === undefined || publishingOf(first) === 'none') return undefined;

  const pki = join(folder.path, 'pki');
  const server = `https://${fromHost(first, balancerOf(first), 'rest')}`;
  const tunnel = tunnelPortOf(first);
  const tls = await readTlsFiles(`${pki}/ca.crt`, `${pki}/members.crt`, `${pki}/members.key`);
  const dial = tunnel === undefined ? dialDirectly : dialThroughTunnel(tunnel, tls);

  const settings = async () => {
    const plan = (await folder.read())?.plan ?? first;
    return {
      publishing: publishingOf(plan),
      reserved: claimOf(folder.path, plan).ports,
      mappings: membersOf(plan, 'node').flatMap(({ node }) => node?.ports ?? []),
    };
  };
  return new Publisher({ api: new ApiClient(pki, 'members'), server, clock, log }, settings, dial);
}

/**
 * Starts publishing the node ports of a Compose lab, and returns the function that stops it. The engine's
 * network namespace has a route to the nodes.
 */
export function publishNodePorts(
  server: string,
  config: string,
  surroundings: Pick<Surroundings, 'clock' | 'log'>,
): () => void {
  const connection = { ...surroundings, api: new ApiClient(join(config, 'pki'), 'members'), server };
  const file = join(config, COMPOSE_PORTS_FILE);
  const settings = async () => {
    const mappings = (await readJsonFile<PortMapping[]>(file)) ?? [];
    return {
      publishing: 'node-ports',
      reserved: mappings.map(({ hostPort }) => hostPort),
      mappings,
    } as const;
  };
  const publisher = new Publisher(connection, settings, dialDirectly);

  // A container that has just been given a port starts soon after the file has changed.
  const onChange = () => void publisher.sync().catch(harmless('the ports are closed before the API is read'));
  // Polling remains if the machine has no inotify instances left.
  const watcher = attempt(() =>
    watch(config, (_, name) => name === COMPOSE_PORTS_FILE && onChange()).on(
      'error',
      harmless('polling remains'),
    ),
  );
  watchFile(file, { interval: POLL_MS }, onChange);
  return () => {
    watcher?.close();
    unwatchFile(file, onChange);
    publisher.stop();
  };
}
