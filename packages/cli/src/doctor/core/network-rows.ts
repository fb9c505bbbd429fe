/** The `doctor` checks for ports, firewalls and internet access. Pure. */
import {
  COMPOSE_PORTS,
  composeCommand,
  type DriverCapabilities,
  hasProxy,
  HIDDEN_LOGIN,
  hidePassword,
  isLoopbackUrl,
  nodeRegistries,
  OF_DESKTOP,
  proxiesOf,
  USUAL_MTU,
} from '@kubelab/lab/plan';
import { type Facts, fine, OUTSIDE_NAME, type Verdict } from './facts.ts';
import { vmOf } from './kernel-rows.ts';
import { isRootless } from './rootless-rows.ts';

export function ports({ takenPorts }: Facts): Verdict {
  const taken = COMPOSE_PORTS.filter(({ port }) => takenPorts.includes(port));
  if (taken.length === 0)
    return fine(`no other program uses ${COMPOSE_PORTS.map(({ port }) => port).join(', ')}`);
  const moves = taken.flatMap(({ port, variable }) =>
    variable === undefined ? [] : [`${variable}=${port + 10_000}`],
  );
  return {
    level: 'note',
    found: `in use: ${taken.map(({ port }) => port).join(', ')}`,
    problem: '"docker compose up" needs them; "kubelab up" picks other ports',
    mend:
      moves.length === taken.length
        ? `run "${moves.join(' ')} docker compose up"`
        : 'stop the programs that use them',
  };
}

/** These rules are appended, so they only accept packets that no earlier rule has dropped. */
const ACCEPT_PODMAN = [
  'sudo iptables -A FORWARD -i podman+ -j ACCEPT',
  'sudo iptables -A FORWARD -o podman+ -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT',
];

export function firewall(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  const { engine, host } = facts;
  if (host.platform !== 'linux' || vmOf(facts, driver) !== undefined) return undefined;
  const { active, forward = '' } = facts.firewall;
  const policy = /^-P FORWARD (\w+)/m.exec(forward)?.[1];
  const programs = active.length === 0 ? 'neither ufw nor firewalld' : active.join(' and ');
  const found = `${programs}; ${policy === undefined ? 'the FORWARD policy is unknown' : `FORWARD policy ${policy}`}`;
  // A rule that is not a lab's, or an engine, suggests that forwarding is on for a reason.
  const isUnfiltered = policy === 'ACCEPT' && active.length === 0 && !/^-A (?!.*kubelab)/im.test(forward);
  if (facts.firewall.isForwarding === true && isUnfiltered && engine.state !== 'running') {
    return {
      level: 'note',
      found,
      problem:
        'IP forwarding is on, which kubelab 0.8.0 may have caused, so this machine can route between its networks',
      mend: 'labs do not need it; unless another program does, run "sudo sysctl -w net.ipv4.ip_forward=0"',
    };
  }

  // Otherwise the firewall only matters for a rootful container engine. The netns driver adds its own
  // firewall rules, and a rootless engine has its own network namespace.
  if (!driver.needsEngine || engine.state !== 'running' || isRootless(facts, driver)) return fine(found);
  // Docker and ufw set the policy to DROP. podman's own nftables table cannot override it. With its iptables
  // backend, podman adds rules to this chain, but only when the first container starts.
  if (policy === 'DROP' && engine.isPodman === true && !/-j (NETAVARK|CNI)|-i podman/.test(forward)) {
    return {
      level: 'warning',
      found,
      problem: 'podman has no rules in that chain; if it uses nftables, nodes cannot reach the control plane',
      mend: `after each boot, run ${ACCEPT_PODMAN.map((command) => `"${command}"`).join(' and ')}`,
    };
  }
  const usesNftables = engine.info.FirewallBackend?.Driver?.startsWith('nftables') === true;
  const dropped = usesNftables ? droppedBesideNftables(policy, facts.firewall) : undefined;
  if (dropped !== undefined) return { found, ...dropped };
  if (policy === 'DROP' && engine.isPodman !== true && !usesNftables && !/-j (DOCKER|ACCEPT)/.test(forward)) {
    return {
      level: 'wrong',
      found,
      problem: 'Docker has no rules in that chain, so its containers cannot reach each other',
      mend: 'run "sudo systemctl restart docker"; if iptables is disabled in Docker, run "sudo iptables -P FORWARD ACCEPT"',
    };
  }
  if (engine.info.IPv4Forwarding !== false) return fine(found);
  const problem = 'IP forwarding is disabled, so nodes cannot reach registries';
  return { level: 'wrong', found, problem, mend: 'run "sudo sysctl -w net.ipv4.ip_forward=1"' };
}

/**
 * With its nftables backend, Docker has no rules in the iptables chain, whose policy still applies. After a
 * switch from iptables, the policy DROP and a jump to DOCKER-USER remain until a reboot.
 */
function droppedBesideNftables(policy: string | undefined, { active, forward = '' }: Facts['firewall']) {
  const hasUfw = active.includes('ufw');
  // DROP is ufw's default, and only root can read the policy.
  if ((policy ?? (hasUfw ? 'DROP' : undefined)) !== 'DROP') return undefined;
  if (/^-A FORWARD (-i br-\S+ )?-j ACCEPT$/m.test(forward)) return undefined;

  const isCertain = policy !== undefined && !/^-A FORWARD (?!-j DOCKER-USER$)/m.test(forward);
  const allow = hasUfw ? 'ufw default allow routed' : 'iptables -P FORWARD ACCEPT';
  return {
    level: isCertain ? 'wrong' : 'warning',
    problem: `Docker uses nftables, so a DROP policy in iptables ${isCertain ? 'blocks' : 'can block'} its containers' traffic`,
    mend: `run "sudo ${allow}", or switch Docker's firewall-backend to iptables`,
  } as const;
}

/** Checks the proxy that nodes will use, which is not always the one that the machine uses. */
export function proxy({ proxies, proxyFiles = {}, engine }: Facts, driver: DriverCapabilities): Verdict {
  const info = engine.state === 'running' ? engine.info : {};
  const ofEngine = info.HttpsProxy || info.HttpProxy || undefined;
  const shell = proxiesOf(proxies);
  const { lab, daemon, client } = proxyFiles;
  const others = [
    ["the lab's", lab?.httpsProxy ?? lab?.httpProxy],
    ["the engine's", ofEngine ?? daemon?.httpsProxy ?? daemon?.httpProxy],
    ["the Docker client's", client?.httpsProxy ?? client?.httpProxy],
  ] as const;
  const found = [
    ...Object.entries(proxies).map(([name, value]) => `${name}=${hidePassword(value)}`),
    ...others.flatMap(([whose, url]) => (url === undefined ? [] : `${whose} is ${hidePassword(url)}`)),
  ].join(', ');
  const given = nodeRegistries(shell, proxyFiles, driver.needsEngine ? info : {});
  const missed = [shell.httpsProxy ?? shell.httpProxy, ...others.map(([, url]) => url)].filter(
    (url) => url !== undefined && url !== given.httpProxy && !OF_DESKTOP.test(url),
  );
  // Only the HTTPS proxy matters, because images are pulled over HTTPS.
  if (given.httpsProxy === undefined && missed.length > 0) {
    const set = 'set HTTPS_PROXY to its URL when you run "kubelab up"';
    if (missed.some(isLoopbackUrl)) {
      const problem =
        "nodes cannot reach a proxy on this machine's loopback interface, so they pull images without it";
      return {
        level: 'warning',
        found,
        problem,
        mend: `make the proxy listen on another address, and ${set}`,
      };
    }
    const why = missed.some((url) => url?.includes(HIDDEN_LOGIN))
      ? ', because the engine hides the proxy credentials'
      : '';
    return { level: 'warning', found, problem: `nodes pull images without this proxy${why}`, mend: set };
  }
  if (!hasProxy(shell) || ofEngine !== undefined || !driver.needsEngine || engine.state !== 'running')
    return fine(found || 'none');
  return {
    level: 'warning',
    found,
    problem: "the engine itself has no proxy, so it may fail to pull kubelab's base image",
    mend: 'configure a proxy for Docker (https://docs.docker.com/engine/daemon/proxy/)',
  };
}

export function mtu(
  { uplink, engineMtu = USUAL_MTU, labMtu, composeLab, nameFlag = '' }: Facts,
  driver: DriverCapabilities,
): Verdict | undefined {
  const smallest = Math.min(uplink?.mtu ?? USUAL_MTU, engineMtu);
  const ofEngine = smallest < (uplink?.mtu ?? USUAL_MTU) && smallest < USUAL_MTU;
  const found = ofEngine ? `${engineMtu} in the engine` : uplink && `${uplink.mtu} on ${uplink.device}`;
  if (found === undefined) return undefined;
  if (smallest >= (composeLab?.mtu ?? USUAL_MTU) || !driver.needsEngine) return fine(found);
  if (labMtu !== undefined && labMtu > smallest) {
    const problem = `the lab's network has an MTU of ${labMtu}, so pulls and downloads can stall`;
    return {
      level: 'warning',
      found,
      problem,
      mend: `run "kubelab stop${nameFlag}" and "kubelab start${nameFlag}"`,
    };
  }
  const down = composeLab === undefined ? '' : `"${composeCommand(composeLab)} down" and `;
  return {
    level: 'note',
    found,
    problem: '"kubelab up" detects this MTU, but Compose does not',
    mend: `run ${down}"${composeCommand(composeLab, smallest)} up -d"`,
  };
}

function restartLab({ composeLab, nameFlag = '' }: Facts): string {
  return composeLab === undefined
    ? `run "kubelab stop${nameFlag}" and "kubelab start${nameFlag}"`
    : `run "${composeCommand(composeLab)} restart"`;
}

export function dns(facts: Facts): Verdict | undefined {
  if (facts.lookups === undefined) return undefined;
  const { host: resolvesHere, nodes } = facts.lookups;
  const where = (result: boolean | undefined) =>
    nodes.flatMap(({ name, resolves }) => (resolves === result ? name : [])).join(', ');
  const [failed, unknown] = [where(false), where(undefined)];
  if (failed === '' && unknown === '') return fine(`${OUTSIDE_NAME} resolves on every running node`);
  if (failed === '')
    return { level: 'note', found: `unknown, because the lookup could not be run on ${unknown}` };

  const found = `${OUTSIDE_NAME} does not resolve on ${failed}`;
  if (resolvesHere === undefined) return { level: 'note', found };
  if (!resolvesHere) {
    const problem = 'it does not resolve on this machine either, which may be offline or behind a proxy';
    return { level: 'note', found, problem };
  }
  return {
    level: 'warning',
    found,
    problem: 'it resolves on this machine; after a change of Wi-Fi or VPN, nodes can keep the old DNS server',
    mend: restartLab(facts),
  };
}

function coveredRoutes(facts: Facts): Verdict | undefined {
  const { coveredRanges = [] } = facts;
  const takenOver = coveredRanges.filter(({ isTakenOver }) => isTakenOver);
  const ranges = takenOver.length > 0 ? takenOver : coveredRanges;
  if (ranges.length === 0) return undefined;

  const cidrs = ranges.map(({ cidr }) => cidr).join(' and ');
  const found = `this machine has a route to ${[...new Set(ranges.map(({ route }) => route))].join(' and ')}`;
  if (takenOver.length > 0) {
    const problem = `a lab's routes to ${cidrs} take precedence, so hosts in that part of the network are unreachable`;
    return { level: 'warning', found, problem, mend: restartLab(facts) };
  }
  return {
    level: 'note',
    found,
    problem: `kubelab adds no route to ${cidrs}, so this machine cannot reach the pods or Services there`,
    mend: 'use an Ingress, or "kubelab open svc/<name>"',
  };
}

export function routes(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  if (vmOf(facts, driver) === undefined && !isRootless(facts, driver)) return coveredRoutes(facts);
  return {
    level: 'note',
    found: "the engine's networks are separate from this machine's",
    problem: 'the addresses of pods, Services and nodes are not reachable from this machine',
    mend: 'use an Ingress, or "kubelab open svc/<name>"',
  };
}
