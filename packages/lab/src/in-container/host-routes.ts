import { errorMessage, type Logger } from '@kubelab/component-base';
import { ROUTE_METRIC, unlessCovered } from '../drivers/other-routes.ts';
import { docker } from '../drivers/docker/engine.ts';
import type { Container } from '../drivers/docker/member-containers.ts';
import { runHelper } from '../drivers/docker/objects.ts';
import type { OwnContainer } from '../drivers/docker/own-container.ts';

/** What `ip` prints with rootless podman, whose containers have no privileges in the host's network. */
const REFUSED = /RTNETLINK answers: Operation not permitted/;

type RouteNode = Pick<Container, 'member' | 'address' | 'gateway'> & { readonly state: string };

/**
 * Maintains the host's routes to the pods and Services of a container-based lab. The routes use one running
 * node as their gateway, and switch to another if that node stops. The kernel removes them when the lab's
 * network is removed.
 */
export class ContainerRoutes {
  readonly #networks: readonly string[];
  readonly #log: Logger;
  #via = '';
  #update: Promise<void> | undefined;
  #isStopped = false;
  #latest: readonly RouteNode[] = [];

  constructor(networks: readonly string[], log: Logger) {
    this.#networks = networks;
    this.#log = log;
  }

  /** Updates the host routes. Call this each time the containers are listed. */
  follow(own: OwnContainer, nodes: readonly RouteNode[]): void {
    this.#latest = nodes;
    if (this.#networks.length === 0) return;
    this.#update ??= this.#route(own)
      .catch((error: unknown) => this.#onFailure(errorMessage(error)))
      .finally(() => (this.#update = undefined));
  }

  /** Waits for the current update, because an interrupted one can leave its helper container behind. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#update;
  }

  async #route({ image, folder }: OwnContainer): Promise<void> {
    // This is a loop, because the chosen node may stop while the routes are being added.
    while (!this.#isStopped) {
      const node = chooseNode(this.#latest, this.#via);
      if (node === undefined || node.address === this.#via) return;

      // Use the host network, because only a container in that network can change the host's routes.
      const options = ['--network', 'host', '--cap-add', 'NET_ADMIN', '--entrypoint', 'sh'];
      const script = routeScript(this.#networks, node);
      const coveredBy = await docker(...runHelper(folder), ...options, image, '-ec', script);
      this.#via = node.address;
      this.#log.info('updated host routes to pods and Services', { through: node.member, coveredBy });
    }
  }

  /** The lab works without the routes. Unless they are refused, they are retried at the next listing. */
  #onFailure(err: string): void {
    if (REFUSED.test(err)) {
      this.#isStopped = true;
      this.#log.info('this engine cannot add host routes to pods and Services', { err });
    } else this.#log.warn('could not add host routes to pods and Services', { err });
  }
}

/**
 * Chooses the node to route through: the current one (`via`) if it is still running, and otherwise the first
 * running node by name.
 */
export function chooseNode<T extends RouteNode>(nodes: readonly T[], via: string): T | undefined {
  const running = nodes.filter(({ state, address }) => state === 'running' && address !== '');
  return (
    running.find(({ address }) => address === via) ??
    running.toSorted((a, b) => a.member.localeCompare(b.member))[0]
  );
}

/**
 * Returns a script that routes `networks` through the given node. Each lab uses a different metric, so that
 * labs do not replace each other's routes. `netns` labs have lower metrics, so their routes take precedence.
 */
export function routeScript(networks: readonly string[], { address, gateway }: RouteNode): string {
  const [, second = 0, third = 0] = gateway.split('.').map(Number);
  const metric = ROUTE_METRIC + second * 256 + third;
  return networks
    .map((cidr) => unlessCovered(cidr, metric, `ip route replace ${cidr} via ${address} metric ${metric}`))
    .join('\n');
}
