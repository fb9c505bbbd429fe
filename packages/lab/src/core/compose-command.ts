/** The `docker compose` command for a lab, as hints print it. Pure. */
import { shellQuote } from '@kubelab/component-base/shell-quote';
import type { ComposeProject } from './plan.ts';

export const COMPOSE_FILE = 'docker-compose.yml';

/** Returns which of kubelab's additional Compose files the path names: `dual`, `ipv6` or `mtu`. */
export function overlayOf(path: string): string | undefined {
  return /(?:^|[/\\])docker-compose\.(dual|ipv6|mtu)\.yml$/.exec(path)?.[1];
}

/**
 * Returns the command prefix that selects the lab's project, IP family and MTU. It names the files, because
 * `.env` lacks them if an earlier version started the lab. `mtu` replaces the lab's MTU.
 */
export function composeCommand(
  lab: (Pick<ComposeProject, 'files' | 'mtu'> & { readonly project: string | undefined }) | undefined,
  mtu = lab?.mtu,
): string {
  const files = [...(lab?.files ?? [COMPOSE_FILE])];
  if (mtu !== undefined && !files.some((file) => overlayOf(file) === 'mtu'))
    files.push(`${files[0]?.replace(/[^/\\]*$/, '')}docker-compose.mtu.yml`);
  return [
    ...(mtu === undefined ? [] : [`KUBELAB_MTU=${mtu}`]),
    'docker compose',
    ...(lab?.project === undefined ? [] : [`-p ${lab.project}`]),
    ...(files.some(overlayOf) ? files.map((file) => `-f ${shellQuote(file)}`) : []),
  ].join(' ');
}
