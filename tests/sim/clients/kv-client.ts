import type { Random } from '@kubelab/component-base';
import { EtcdError } from '@kubelab/etcd-lite';
import type { NetworkBehaviour } from '../world/sim-network.ts';
import type { SimNode } from '../world/sim-node.ts';
import type { Timeline } from '../world/timeline.ts';
import { call, isRefusal, storeOf } from './call.ts';
import {
  type Answer,
  begun,
  describeRequest,
  type Operation,
  type Outcome,
  type Request,
  type Shared,
} from './operation.ts';
import { Requests } from './requests.ts';
import { richCall } from './rich-call.ts';
import { isRich, type RichRequest } from './rich-request.ts';

export interface ClientWorld {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly nodes: readonly SimNode[];
  readonly network: Pick<NetworkBehaviour, 'hidden'>;
  /** The rate at which requests and responses are lost. */
  readonly lossRate: number;
  readonly operations: Operation[];
  readonly shared: Shared;
  /** Share of requests that are complex (`RichRequest`). */
  readonly richShare: number;
  readonly onAsk: (operation: Operation) => void;
  readonly onAnswer: (operation: Operation) => void;
  readonly isOver: () => boolean;
}

const REQUEST_PAUSE_MS = 8;
/** The client's response timeout. The outcome of a request that times out is unknown. */
const TIMEOUT_MS = 1500;

/** A client that repeatedly sends a request to any member, waits for the response or gives up, and pauses. */
export class KvClient {
  readonly #number: number;
  readonly #world: ClientWorld;
  readonly #requests: Requests;

  constructor(number: number, world: ClientWorld) {
    this.#number = number;
    this.#world = world;
    this.#requests = new Requests(`c${number}`, world.random, world.shared);
    this.#think();
  }

  /** Sends one more put after the end of the run, to see whether the store still works. */
  probe(node: SimNode): Operation {
    return this.ask(node, this.#requests.probe());
  }

  #think(): void {
    const { timeline, random, nodes, isOver, richShare } = this.#world;
    timeline.at(REQUEST_PAUSE_MS * 2 * random.float(), undefined, { event: 'think' }, () => {
      if (isOver()) return;
      const node = nodes[random.int(nodes.length)];
      if (node?.serving === undefined) this.#think();
      else this.ask(node, random.float() < richShare ? this.#requests.rich() : this.#requests.next());
    });
  }

  ask(node: SimNode, request: Request | RichRequest): Operation {
    const { timeline, random, operations, network, lossRate, isOver } = this.#world;
    const operation = begun(this.#number, request, timeline.nowMs);
    operations.push(operation);
    this.#world.onAsk(operation);
    const note = `c${this.#number} ${describeRequest(request)}`;
    const latencyMs = (): number => 0.2 * (0.5 + random.float());
    const end = (outcome: Outcome, answer?: Answer): void => {
      if (isLost()) return;
      timeline.at(latencyMs(), undefined, { event: outcome, note }, () =>
        this.#end(operation, outcome, answer),
      );
    };
    const isLost = (): boolean => network.hidden.has(node.name) || (!isOver() && random.float() < lossRate);
    timeline.at(latencyMs(), node.run, { event: 'request', note }, () => {
      if (isLost()) return;
      if (node.serving === undefined) return end('refused');
      const asked = isRich(request) ? richCall(node.serving, request) : call(storeOf(node.serving), request);
      asked.then(
        (answer) => end('ok', answer),
        (err: unknown) => {
          if (err instanceof EtcdError) operation.reason = err.reason;
          end(isRefusal(err) ? 'refused' : 'unknown');
        },
      );
    });
    timeline.at(TIMEOUT_MS, undefined, { event: 'patience', note }, () => this.#end(operation, 'unknown'));
    return operation;
  }

  #end(operation: Operation, outcome: Outcome, answer?: Answer): void {
    if (operation.outcome !== 'pending') return;
    operation.outcome = outcome;
    operation.answer = answer;
    if (outcome !== 'unknown') operation.returnedMs = this.#world.timeline.nowMs;
    for (const { key, modRevision } of answer?.found ?? []) this.#requests.saw(key, modRevision);
    const { shared } = this.#world;
    shared.revision = Math.max(shared.revision, answer?.revision ?? 0);
    if (outcome === 'ok' && operation.request.type === 'grant') shared.leases.push(operation.request.lease);
    this.#world.onAnswer(operation);
    this.#think();
  }
}
