/** One run of a node's DNS server: its watches of the cluster, and the plugins of the current Corefile. */
import { checkCorefile } from '@kubelab/api/corefile-check';
import type { Line } from '@kubelab/api/corefile-syntax';
import type { InformerFactory } from '@kubelab/client';
import { pathExists } from '@kubelab/component-base/path-exists';
import { buildChains, type Chains } from './chain.ts';
import { COREFILE, type PodFiles } from './core/pod-files.ts';
import { failure, type Query, REFUSED, type Reply } from './core/query.ts';
import { serverBlocks } from './core/server-blocks.ts';
import { filesOf, importsFrom } from './files.ts';
import type { ServerDeps } from './plugins/plugin.ts';
import { serversOf } from './upstream.ts';
import { type Cluster, watchCluster } from './view.ts';

export const RESOLV_CONF = '/etc/resolv.conf';

/**
 * The node's own name servers never lead back to the cluster, so a lab need not send them a probe for loops.
 */
function withoutNeedlessProbe(server: Line): Line {
  const targets = server.block.flatMap(({ words }) => (words[0] === 'forward' ? words.slice(2) : []));
  if (targets.some((target) => target !== RESOLV_CONF)) return server;
  return { ...server, block: server.block.filter(({ words }) => words[0] !== 'loop') };
}

export class NodeServer {
  readonly #deps: Omit<ServerDeps, 'cluster'>;
  readonly #informers: InformerFactory;
  readonly #cluster: Cluster;
  readonly #running = new AbortController();
  #chains: Chains | undefined;

  constructor(deps: Omit<ServerDeps, 'cluster'>, informers: InformerFactory) {
    this.#deps = deps;
    this.#informers = informers;
    this.#cluster = watchCluster(informers, deps.clock, this.#running.signal);
  }

  waitForSync(signal: AbortSignal): Promise<void> {
    return this.#informers.waitForSync(signal);
  }

  hasSynced(): boolean {
    return this.#cluster.hasSynced();
  }

  /** Applies a Corefile, and returns a notice for each part that has no effect. Throws if it is invalid. */
  async load(pod: PodFiles): Promise<string[]> {
    const files = filesOf(pod.texts);
    const found = new Set(pod.notices);
    const onNotice = (notice: string) => void found.add(notice);
    const isFile = (path: string) =>
      path === RESOLV_CONF || files.read(path) !== undefined || pathExists(path);
    const imports = importsFrom(files, COREFILE, onNotice);
    const { blocks, notices } = checkCorefile(files.read(COREFILE) ?? '', COREFILE, isFile, {}, imports);

    const servers = serverBlocks(blocks.map(withoutNeedlessProbe));
    const chains = await buildChains(servers, {
      ...this.#deps,
      files,
      onNotice,
      cluster: () => Promise.resolve(this.#cluster),
      serversIn: async (path) => {
        const text = files.read(path);
        return text === undefined ? this.#deps.serversIn(path) : serversOf(text);
      },
    });
    this.#chains?.stop();
    this.#chains = chains;
    if (this.#running.signal.aborted) chains.stop();

    if (servers.some(({ zones }) => zones.some(({ port }) => port !== 53)))
      onNotice('clients reach the DNS servers on the nodes only on port 53');
    return [...notices, ...found];
  }

  has(plugin: string): boolean {
    return this.#chains?.blocks.some(({ plugins }) => plugins.has(plugin)) === true;
  }

  resolve(query: Query): Promise<Reply> {
    return this.#chains?.resolve({ ...query, port: 53 }) ?? Promise.resolve(failure(REFUSED));
  }

  stop(): void {
    this.#running.abort();
    this.#chains?.stop();
  }
}
