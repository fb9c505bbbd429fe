import { setTimeout as delay } from 'node:timers/promises';
import { ConfigMap, getCondition, lacksCniPlugin, Node } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { driverOf, LabFolder } from '@kubelab/lab';
import {
  claimOf,
  freePort,
  otherClaims,
  takeCreationLock,
  withOwnName,
  writeClaim,
  writeNodeFiles,
} from '@kubelab/lab/folder';
import { ifNoLink, networkNames, tryNode } from '@kubelab/lab/netns';
import {
  DRIVER_NAMES,
  type DriverName,
  describeDriver,
  freeNodeName,
  type Gap,
  gapsNotice,
  JOIN_CONFIG,
  type JoinedLab,
  type JoinInfo,
  parseToken,
  planJoined,
  withGaps,
} from '@kubelab/lab/plan';
import { failingWith, NOT_INSTALLED, run } from '@kubelab/lab/processes';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { apiClient } from '../cluster/clients.ts';
import { describeVersion } from '../cluster/running-version.ts';
import { COMMON, defineCommand } from '../command.ts';
import { oneOf } from '../core/flag-values.ts';
import { requireFeatures } from '../core/restrictions.ts';
import { discover } from '../join/discover.ts';
import { writeJoinedFiles } from '../join/joined-files.ts';
import { requireAddress, reserveLink } from '../join/reserve-link.ts';
import { tell, terminalReporter } from '../terminal.ts';
import { requireLimits } from '../up/choose-driver.ts';
import { requireCrio } from '../up/choose-runtime.ts';
import { requireProxyMode } from '../up/proxy-mode.ts';

const NODE_NAME = /^[a-z0-9]([a-z0-9-]{0,20}[a-z0-9])?$/;
const POLL_MS = 250;

export const join = defineCommand({
  usage: 'join <host:port> --token <token>',
  summary:
    'Adds a node to a running lab, also from another folder or machine. "kubelab token create" in that lab prints this command.',
  flags: {
    token: { type: 'string', required: true, description: 'a bootstrap token of the lab' },
    'discovery-token-ca-cert-hash': {
      type: 'string',
      description: "the hash of the lab's CA, sha256:…; a cluster with another CA is rejected",
    },
    'node-name': {
      type: 'string',
      description: 'the name of the node; default: joined-1, joined-2 and so on',
    },
    driver: {
      type: 'string',
      suggest: ['netns', 'hollow'],
      description: "the driver of the node: netns or hollow; default: the lab's",
    },
    timeout: { type: 'duration', default: 120_000, description: 'how long to wait for the node to be Ready' },
  },
  words: [1, 1],
  suggest: [],
  async run({ flags, words: [address = ''] }) {
    const server = address.replace(/^https:\/\//, '').replace(/\/$/, '');
    if (!/^[\w.-]+:\d+$/.test(server))
      throw new UsageError(`invalid address "${address}": expected host:port`);
    const token = parseToken(flags.token);
    if (token === undefined)
      throw new UsageError(
        'invalid bootstrap token',
        'expected six characters, a dot and sixteen characters, as in abcdef.0123456789abcdef',
      );
    const { ca, ownAddress, labAddress } = await discover(
      server,
      token,
      flags['discovery-token-ca-cert-hash'],
    );
    const url = `https://${server}`;
    const config = { servers: [url], ca, token: flags.token, serverName: 'kubernetes', userAgent: 'kubelab' };
    using client = await apiClient(config);
    const info = await readJoinInfo(client);
    const driver = usableDriver(flags.driver, info);
    const { hasContainers, hasMemberNetwork } = describeDriver(driver);
    const gaps = hasContainers ? await requireNamespaces() : [];
    requireFeatures(gaps, info);
    await requireLimits(gaps, terminalReporter());
    if (hasContainers && info.runtime === 'crio') await requireCrio(driver);
    if (gaps.length > 0) terminalReporter().warn(`warning: ${gapsNotice(gaps)}`);
    await requireProxyMode(
      { ...info, driver },
      { mayInstall: false, report: { ...terminalReporter(), info: () => undefined } },
    );
    const nodes = (await client.list(Node)).items;
    const name = nodeName(flags['node-name'], new Set(nodes.map(({ metadata }) => metadata.name)));
    const folderName = flags.name === COMMON.name.default ? name : flags.name;
    const folder = new LabFolder(folderName);
    await using _lock = await takeCreationLock(folder, tell);
    if (!(await folder.isVacant()))
      throw new UsageError(`${folder.path} already exists`, 'choose another --name');
    const addresses = nodes.flatMap(({ status }) => (status?.addresses ?? []).map((each) => each.address));
    const { memberCidr } = info;
    const link =
      !hasMemberNetwork || (await hasNetworkOf(info))
        ? undefined
        : await reserveLink(client, { node: name, machine: ownAddress, memberCidr, taken: addresses });
    const place = hasMemberNetwork
      ? { ...(link ?? requireAddress(memberCidr, new Set(addresses))), kubeletPort: 10_250 }
      : { address: ownAddress, index: 1, kubeletPort: await freePort() };
    const joined: JoinedLab = {
      ...info,
      // With the netns driver, use the API server's internal address, because the node cannot reach the
      // host's loopback interface.
      server: hasMemberNetwork ? info.internalServer : url,
      ...(link === undefined ? {} : { link: { vni: link.vni, remote: labAddress } }),
    };
    const others = await otherClaims(folder.path);
    const plan = withOwnName(withGaps(planJoined(joined, { name, folderName, driver }, place), gaps), others);
    const state = { version: 1, plan, down: [] } as const;
    await folder.create(state);
    await writeClaim(claimOf(folder.path, plan));
    const files = {
      config: folder.config(name),
      server: joined.server,
      ca,
      token: flags.token,
      hasContainers,
    };
    await writeJoinedFiles(client, files);
    const lab = { folder, state, plan, driver: await driverOf(driver) };
    await writeNodeFiles(lab);
    await lab.driver.prepare(lab, () => undefined);
    await lab.driver.start(lab, plan.members);
    await untilReady(client, name, flags.timeout, folderName);
    process.stdout.write(
      `${name} has joined lab "${joined.lab}". Run "kubelab down --name ${folderName}" to stop it on this machine, ` +
        `or "kubelab remove ${name}" to remove it from the lab.\n`,
    );
  },
});

async function readJoinInfo(client: KubeClient): Promise<JoinInfo> {
  const config = await client.get(ConfigMap, { namespace: 'kube-system', name: JOIN_CONFIG });
  const { version = '', ...info } = JSON.parse(config.data?.['lab.json'] ?? '{}') as JoinInfo & {
    version?: string;
  };
  if (version === KUBELAB_VERSION) return info;

  throw new UsageError(
    `the lab's token is from ${describeVersion(version)}, and this is kubelab ${KUBELAB_VERSION}`,
    'install the same version on both machines, and run "kubelab start" and "kubelab token create" for the lab',
  );
}

function usableDriver(wanted: string | undefined, joined: JoinInfo): DriverName {
  const driver =
    oneOf('driver', wanted ?? joined.driver, DRIVER_NAMES, 'use netns or hollow') ?? joined.driver;
  const [node, lab] = [describeDriver(driver), describeDriver(joined.driver)];
  if (!node.hasContainers) return driver;
  if (node.needsEngine && !lab.needsEngine)
    throw new UsageError(
      'a node cannot join with the docker driver, because a Docker container cannot reach the network of the lab',
      'use "--driver netns", or "--driver hollow" for a node that runs no containers',
    );
  if (!lab.hasBridge)
    throw new UsageError(
      `nodes that run containers cannot join a lab that uses the ${joined.driver} driver`,
      'run "kubelab up --nodes N" in that lab to add nodes, or use "--driver hollow" to join a node that runs no containers',
    );
  return driver;
}

async function requireNamespaces(): Promise<readonly Gap[]> {
  const probe = await tryNode();
  if (!probe.ok)
    throw new UsageError(
      `this machine cannot run nodes with containers: ${probe.why}`,
      'use "--driver hollow" to join a node that runs no containers',
    );
  return probe.gaps ?? [];
}

/** Reports whether the joined lab's network is on this machine. */
async function hasNetworkOf(joined: JoinInfo): Promise<boolean> {
  const { switch: bridge, uplink } = networkNames({ ...joined, name: joined.lab });
  const namespaces = (await run(['ip', 'netns', 'list']).catch(failingWith(NOT_INSTALLED))) ?? '';
  return (
    namespaces.split('\n').some((line) => line.split(' ')[0] === bridge) &&
    (await run(['ip', 'link', 'show', uplink]).catch(ifNoLink)) !== undefined
  );
}

function nodeName(wanted: string | undefined, taken: ReadonlySet<string>): string {
  if (wanted === undefined) return freeNodeName(taken);
  if (!NODE_NAME.test(wanted))
    throw new UsageError(
      `"${wanted}" is not a valid node name`,
      'use up to 22 lowercase letters, digits and "-"',
    );
  if (taken.has(wanted))
    throw new UsageError(`the lab already has a node named "${wanted}"`, 'choose another --node-name');
  return wanted;
}

async function untilReady(
  client: KubeClient,
  name: string,
  timeoutMs: number,
  folder: string,
): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  for (let last = 'the kubelet has not registered the node'; ; await delay(POLL_MS)) {
    try {
      const conditions = (await client.get(Node, { name })).status?.conditions;
      const ready = getCondition(conditions, 'Ready');
      if (ready?.status === 'True' || lacksCniPlugin(conditions)) return;
      last = ready?.message ?? last;
    } catch (error) {
      last = errorMessage(error);
    }
    if (performance.now() > endMs)
      throw new Error(`${name} is not Ready: ${last} (see "kubelab logs ${name} --name ${folder}")`);
  }
}
