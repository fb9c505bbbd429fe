/** Says which commands work in Compose's `kubelab` service, and what to do instead of the others. */
import { resolve } from 'node:path';
import { isAtOrBelow } from '@kubelab/api/node-data';
import { UsageError } from '@kubelab/component-base/flags';
import { mountedProject } from '@kubelab/lab/self';

const SUPPORTED: readonly string[] = [
  'demo open kubectl helm load cache shell cp docker status logs why trace record export-logs',
  'kill pause resume cut reconnect labs start restart stop remove evict save saves reset export',
  'completion version --version',
].flatMap((names) => names.split(' '));

const KUBECONFIG = 'the kubeconfig is lab/kubeconfig in the folder of docker-compose.yml';
const INSTEAD: Readonly<Record<string, string>> = {
  up: 'run "docker compose up -d" to start the lab, or "docker compose up -d node-4" to add a node',
  down: 'run "docker compose down", and add "-v" to delete the data too',
  join: 'run "docker compose up -d node-4" to add a node',
  token: 'run "docker compose up -d node-4" to add a node',
  backup: 'run "kubelab save NAME" to keep the current state, or "kubelab export" to write manifests',
  restore: 'run "kubelab reset NAME" to return to a save',
  ssh: 'run "kubelab shell NODE"',
  crictl: 'the nodes run Docker, so use "kubelab docker NODE -- ps"',
  doctor: 'run "kubelab status", and see docs/compose.md for common problems',
  env: KUBECONFIG,
  kubeconfig: KUBECONFIG,
};

/** Reports whether a command or program can run in this process. */
export function isAvailable(command: string): boolean {
  return mountedProject() === undefined || SUPPORTED.includes(command);
}

export function insteadInCompose(command: string): string {
  return INSTEAD[command] ?? `install Node.js, and run "./kubelab ${command}" on your machine`;
}

/** Throws if a file at this path would be deleted together with Compose's tool container. */
export function requireLastingPath(path: string): void {
  const project = mountedProject();
  if (project === undefined || isAtOrBelow(resolve(path), project)) return;
  throw new UsageError(
    `${path} is outside the folder of docker-compose.yml, so it would be deleted with this container`,
    'use a relative path inside that folder',
  );
}
