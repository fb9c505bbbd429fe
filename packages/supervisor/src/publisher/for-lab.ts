import { join } from 'node:path';
import type { Surroundings } from '@kubelab/component-base';
import type { LabFolder } from '@kubelab/lab';
import { ApiClient, readTlsFiles } from '@kubelab/lab/api';
import { claimOf } from '@kubelab/lab/folder';
import { balancerOf, fromHost, membersOf, publishingOf, tunnelPortOf } from '@kubelab/lab/plan';
import { Publisher } from './publisher.ts';
import { dialDirectly, dialThroughTunnel } from './tunnel.ts';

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

/** Starts publishing the node ports of a Compose lab. The engine's network namespace has a route to the nodes. */
export function publishNodePorts(
  server: string,
  pki: string,
  surroundings: Pick<Surroundings, 'clock' | 'log'>,
): Publisher {
  const connection = { ...surroundings, api: new ApiClient(pki, 'members'), server };
  const settings = { publishing: 'node-ports', reserved: [], mappings: [] } as const;
  return new Publisher(connection, () => Promise.resolve(settings), dialDirectly);
}
