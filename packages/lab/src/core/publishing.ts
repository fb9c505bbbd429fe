/** Says which ports of Services a lab publishes on the host's loopback interface. Pure. */
import { describeLab } from './description.ts';
import { type LabPlan, type MemberPlan, membersOf } from './plan.ts';

export type Publishing = NonNullable<LabPlan['publishServices']>;

/** A port of a Service, and its port on the host. */
export interface PublishedPort {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  readonly hostPort: number;
  readonly kind: 'node port' | 'load balancer port';
  /** The reason why the lab does not listen on the host port. */
  readonly problem?: string | undefined;
}

/** A file in the images folder. The image server keeps it there while any Service has a node port. */
export const NODE_PORTS_MARKER = 'has-node-ports';

/** The service in `docker-compose.yml` that publishes node ports. It is not a member of the lab. */
export const COMPOSE_PUBLISHER = 'publisher';

/**
 * A file in the configuration folder of Compose's publisher, with a JSON array of `PortMapping`. It lists the
 * ports of the project's containers, which must stay free while their container is stopped.
 */
export const COMPOSE_PORTS_FILE = 'container-ports.json';

export interface PortMapping {
  readonly hostPort: number;
  readonly containerPort: number;
}

export function publishingOf(plan: LabPlan): Publishing {
  return describeLab(plan).hasPodNetwork ? (plan.publishServices ?? 'none') : 'none';
}

/** Returns the host port of the image server's tunnel into the lab's network, if the lab has one. */
export function tunnelPortOf(plan: LabPlan): number | undefined {
  return membersOf(plan, 'images')[0]?.published.https;
}

/**
 * Adds the tunnel if the lab needs it. With Docker Desktop or a rootless engine, the host has no route to
 * containers.
 */
export function withTunnel(plan: LabPlan, allocate: { port(): number }): LabPlan {
  const isNeeded = describeLab(plan).publishesPorts && publishingOf(plan) !== 'none';
  if (!isNeeded || tunnelPortOf(plan) !== undefined) return plan;

  const change = (member: MemberPlan) =>
    member.kind === 'images'
      ? { ...member, published: { ...member.published, https: allocate.port() } }
      : member;
  return { ...plan, members: plan.members.map(change) };
}
