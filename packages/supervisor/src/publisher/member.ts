import { rm } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { type ComponentOptions, UsageError } from '@kubelab/component-base';
import { LabFolder, serveSupervisor } from '@kubelab/lab';
import { watchDeletion } from '@kubelab/lab/processes';
import { publishLab, publishNodePorts } from './for-lab.ts';

const flags = {
  'lab-folder': { type: 'string', description: 'the folder of the lab' },
  server: {
    type: 'string',
    description: 'the URL of the API server; Compose uses it instead of --lab-folder',
  },
  'config-dir': {
    type: 'string',
    default: '/etc/kubelab',
    description: 'the folder with the certificates for --server, and the ports that containers use',
  },
} as const;

/**
 * The publisher as a process on the host, for a lab that has no supervisor. It uses the supervisor's socket.
 * Under Compose, it is a container on the host's network instead.
 */
export const publisher: ComponentOptions<typeof flags> = {
  name: 'publisher',
  summary: "Serves the node ports and load balancer ports of a lab's Services on loopback.",
  flags,
  async start({ flags: { 'lab-folder': path, server, 'config-dir': config }, clock, log, onStop, stop }) {
    if (server !== undefined) return onStop(publishNodePorts(server, config, { clock, log }));
    if (path === undefined) throw new UsageError('--lab-folder or --server is required');

    const folder = new LabFolder(basename(path), dirname(path));
    const running = await publishLab(folder, { clock, log });
    if (running === undefined) throw new Error(`${path} has no lab that publishes Services`);
    onStop(() => running.stop());
    onStop(watchDeletion(folder.path, { clock, log }, stop));

    await rm(folder.socket, { force: true });
    await serveSupervisor(folder.socket, async (request) =>
      'withPorts' in request
        ? { ok: true, pid: process.pid, processes: [], ports: await running.sync() }
        : { ok: false, error: 'the lab has no supervisor' },
    );
    log.info('publishing Services');
  },
};
