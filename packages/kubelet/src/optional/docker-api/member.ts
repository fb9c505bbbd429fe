import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { ComponentContext, ComponentOptions } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { archiveRoutes } from './archive-routes.ts';
import { containerRoutes } from './container-routes.ts';
import { imageRoutes } from './image-routes.ts';
import { NodeEngine } from './node-engine.ts';
import { refusedRoutes } from './refused-routes.ts';
import { dockerServer } from './server.ts';
import { sessionRoutes } from './session-routes.ts';
import { systemRoutes } from './system-routes.ts';
import { usageRoutes } from './usage-routes.ts';

const flags = {
  'container-runtime-endpoint': {
    type: 'string',
    default: 'unix:///run/containerd/containerd.sock',
    description: 'the socket of containerd',
  },
  'run-dir': {
    type: 'string',
    // Use the folder of the runtime's own socket, so that this socket is equally inaccessible to pods that
    // mount the node's folders.
    default: '/run/containerd',
    description: 'the folder in which the API’s socket is created',
  },
} as const;

/**
 * Serves the Docker Engine API for a node that runs containerd, so that the `docker` client works with it.
 * Prints the path of its socket, and exits when its standard input is closed.
 */
export const dockerApi: ComponentOptions<typeof flags> = {
  name: 'docker-api',
  summary: 'Serves the Docker API on a node that runs containerd, until its standard input is closed.',
  flags,
  survivesErrors: true,
  start,
};

async function start({ flags: given, clock, onStop, stop }: ComponentContext<typeof flags>): Promise<void> {
  const folder = await mkdtemp(join(given['run-dir'], 'docker-api-'));
  onStop(() => removeTree(folder));
  const engine = new NodeEngine({ endpoint: given['container-runtime-endpoint'], clock, folder });
  onStop(() => engine.close());
  const server = dockerServer(engine, [
    ...systemRoutes,
    ...containerRoutes,
    ...sessionRoutes(),
    ...usageRoutes,
    ...archiveRoutes,
    ...imageRoutes,
    ...refusedRoutes,
  ]);
  const socket = join(folder, 'docker.sock');
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  process.stdout.write(`${socket}\n`);
  process.stdin.resume();
  process.stdin.once('end', stop);
}
