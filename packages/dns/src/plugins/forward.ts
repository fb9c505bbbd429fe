import { domainsOfZone } from '@kubelab/api/corefile';
import { isServerAddress } from '@kubelab/api/corefile-check';
import type { Line } from '@kubelab/api/corefile-syntax';
import { counter, histogram } from '@kubelab/component-base';
import { isHostName } from '@kubelab/component-base/host-address';
import {
  AUTHENTIC_DATA,
  CHECKING_DISABLED,
  DNSSEC_OK,
  type Packet,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
} from 'dns-packet';
import {
  codeName,
  ednsOf,
  FORMERR,
  failure,
  NOTIMP,
  type Query,
  REFUSED,
  type Reply,
  SERVFAIL,
} from '../core/query.ts';
import { encodeWithQuestion, readSections } from '../core/records.ts';
import { domainOf, integerOf, optionOf, optionsOf } from '../core/server-blocks.ts';
import { answerHostName } from '../host-names.ts';
import { serverWithPort, Upstream } from '../upstream.ts';
import type { Plugin, Setup } from './plugin.ts';
import { TIME_BUCKETS } from './prometheus.ts';

const DURATION = histogram(
  'coredns_proxy_request_duration_seconds',
  'The time that an upstream server took to answer.',
  ['proxy_name', 'to', 'rcode'],
  TIME_BUCKETS,
);
const REJECTS = counter(
  'coredns_forward_max_concurrent_rejects_total',
  'Queries that exceeded max_concurrent.',
);

/** The largest datagram that fits every link without fragmentation. */
const EDNS_BYTES = 1232;
/** The header's flags AA, TC, RA and AD. */
const REPLY_FLAGS = 0x06a0;

/** Asks other servers: `forward FROM TO…`, where each TO is an address or a resolv.conf file. */
export const forward: Plugin = {
  name: 'forward',
  async setUp(lines, setup) {
    setup.metrics.add(REJECTS, {}, 0);
    const rules = await Promise.all(lines.map((line) => ruleOf(line, setup)));

    return (query, next) => {
      const rule = rules.find(({ covers }) => covers(query.name));
      if (rule === undefined) return next(query);
      return setup.gateway !== undefined && isHostName(query.name)
        ? answerHostName(query, rule.ask, setup.gateway, setup.clock)
        : rule.ask(query);
    };
  },
};

async function ruleOf(line: Line, setup: Setup) {
  const { clock, random, metrics } = setup;
  const [, from = '.', ...to] = line.words;
  const words = to.map((word) => word.replace(/^dns:\/\//, ''));
  // CoreDNS also listens on loopback, but a node's server does not, so such queries stay in the process.
  const ownPorts = words.map((word) =>
    setup.ports.find((port) => [`127.0.0.1:${port}`, `[::1]:${port}`].includes(serverWithPort(word))),
  );
  const ownPort = ownPorts.find((port) => port !== undefined);
  const others = ownPort === undefined ? words : words.slice(0, ownPorts.indexOf(ownPort));
  const servers = await Promise.all(
    others.map(async (word) => (isServerAddress(word) ? word : setup.serversIn(word))),
  );
  const upstream = new Upstream(servers.flat());
  const domains = domainsOfZone(from);
  const excepted = optionsOf(line, 'except').flat().flatMap(domainsOfZone);
  const most =
    integerOf(optionOf(line, 'max_concurrent')?.[0] ?? '0', 'max_concurrent', 0, 2 ** 31) || Infinity;
  const forced = optionOf(line, 'force_tcp') ? 'tcp' : optionOf(line, 'prefer_udp') ? 'udp' : undefined;
  /**
   * Clients that ask the same question share one query, which also keeps a forwarding loop from multiplying.
   */
  const inFlight = new Map<string, Promise<Reply>>();

  async function exchange(packet: Packet, transport: Query['transport']): Promise<Reply> {
    const startMs = clock.monotonic();
    const found = await upstream.ask(encodeWithQuestion({ ...packet, id: random.int(2 ** 16) }), transport);
    if (found === undefined) return failure(SERVFAIL, 'no upstream server answered');
    const flags = found.message.readUInt16BE(2);
    const code = flags & 0xf;
    const labels = { proxy_name: 'forward', to: serverWithPort(found.server), rcode: codeName(code) };
    metrics.observe(DURATION, labels, (clock.monotonic() - startMs) / 1000);

    // A server that does not implement EDNS rejects the query (RFC 6891 §7).
    if ((code === FORMERR || code === NOTIMP) && ednsOf(packet) !== undefined)
      return exchange({ ...packet, additionals: [] }, transport);
    if ((flags & TRUNCATED_RESPONSE) !== 0 && transport === 'udp') {
      const whole = await exchange(packet, 'tcp');
      if (whole.error === undefined) return whole;
    }

    try {
      return { code, flags: flags & REPLY_FLAGS, ...readSections(found.message) };
    } catch {
      // The client is told with SERVFAIL, and the `errors` plugin logs the cause.
      return failure(SERVFAIL, `invalid response from ${found.server}`);
    }
  }

  function askOthers(query: Query): Reply | Promise<Reply> {
    const packet = upstreamQuery(query);
    const key = JSON.stringify(packet);
    const running = inFlight.get(key);
    if (running !== undefined) return running;
    if (inFlight.size >= most) {
      metrics.add(REJECTS, {});
      return failure(REFUSED, `concurrent queries exceeded maximum ${most}`);
    }
    const asking = exchange(packet, forced ?? query.transport).finally(() => inFlight.delete(key));
    inFlight.set(key, asking);
    return asking;
  }

  async function ask(query: Query): Promise<Reply> {
    const reply = await askOthers(query);
    if (ownPort === undefined || reply.error === undefined) return reply;

    const client = { address: '127.0.0.1', port: 0 };
    return setup.resolve({
      ...query,
      packet: upstreamQuery(query),
      client,
      port: ownPort,
      depth: query.depth + 1,
    });
  }

  return { ask, covers: (name: string) => domainOf(name, domains) && !domainOf(name, excepted) };
}

/**
 * Uses EDNS only if the client does. Leaves out the client's EDNS options, such as its cookie, because the
 * reply may be shared and cached.
 */
function upstreamQuery({ packet, name, type }: Query): Packet {
  const [question] = packet.questions ?? [];
  const isSecure = ednsOf(packet)?.flag_do === true;
  const edns = {
    udpPayloadSize: EDNS_BYTES,
    extendedRcode: 0,
    ednsVersion: 0,
    options: [],
    flag_do: isSecure,
  };
  return {
    type: 'query',
    flags: (packet.flags ?? 0) & (RECURSION_DESIRED | AUTHENTIC_DATA | CHECKING_DISABLED),
    questions: [{ ...question, name, type: type as 'A' }],
    additionals: ednsOf(packet) ? [{ ...edns, type: 'OPT', name: '.', flags: isSecure ? DNSSEC_OK : 0 }] : [],
  };
}
