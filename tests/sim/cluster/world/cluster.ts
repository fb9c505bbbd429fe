import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiServer } from '@kubelab/apiserver';
import { apiserver } from '@kubelab/apiserver/member';
import { createClient, type KubeClient } from '@kubelab/client';
import { type ComponentOptions, type FlagSpecs, silentLogger } from '@kubelab/component-base';
import { controllerManager } from '@kubelab/controller-manager/member';
import {
  clocksOfLab,
  flagList,
  type FlagValues,
  inside,
  type MemberPlan,
  memberCommand,
  membersOf,
} from '@kubelab/lab/plan';
import { testPlan } from '@kubelab/lab/testing';
import { scheduler } from '@kubelab/scheduler/member';
import type { Peer } from '../../../../packages/apiserver/src/request/messages.ts';
import { KubeApiService } from '../../../../packages/apiserver/src/grpc/listener.ts';
import { ApiNetwork } from './api-connection.ts';
import { Etcd } from './etcd.ts';
import { Network } from './network.ts';
import { SimNode } from './node.ts';
import { type Process, supervise } from './process.ts';
import type { World } from './world.ts';

// Components import these modules on demand. Loading one takes real time, so it must happen before a run.
await import('../../../../packages/client/src/transport/grpc.ts');
await import('../../../../packages/apiserver/src/optional/bootstrap-token/bootstrap-token.ts');

export const NODE_CPUS = 2;
export type Timings = 'lab' | 'kubernetes';
export type Cluster = ReturnType<typeof startCluster>;

/** The API server requires a key, but hollow nodes request no tokens. */
const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const KUBECONFIG = {
  'current-context': 'sim',
  contexts: [{ name: 'sim', context: { cluster: 'sim' } }],
  clusters: [{ name: 'sim', cluster: {} }],
};

/** Starts three nodes and two replicas of each control plane component, with the flags that a lab passes. */
export function startCluster(world: World, timings: Timings, folder: string) {
  const plan = testPlan({ timings, nodes: 3, apiservers: 2 });
  const network = new Network(world);
  const api = new ApiNetwork(network);
  const etcd = new Etcd(world, network);
  const file = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const kubeconfig = file('kubeconfig', JSON.stringify(KUBECONFIG));
  const key = file('sa.key', String(privateKey.export({ type: 'pkcs8', format: 'pem' })));
  const ca = file('ca.crt', '');
  const urlOf = (member: MemberPlan) => `grpcs://${inside(member, 'grpc')}`;
  const command = (member: MemberPlan, own: FlagValues, keeps = /^--/) => {
    const words = memberCommand(plan, member, { config: 'NO-FILES', data: 'NO-FILES' });
    // Tokens are signed and verified in the thread pool, in an order that the seed does not control.
    const unwanted = /NO-FILES|--gateway-api|--use-service-account-credentials/;
    const kept = words.filter((word) => keeps.test(word) && !unwanted.test(word));
    return { name: member.name, argv: [...kept, ...flagList(own)] };
  };

  const apiservers = membersOf(plan, 'apiserver').map((member) => {
    const flags = {
      'client-ca-file': ca,
      'service-account-key-file': key,
      'service-account-signing-key-file': key,
      // Small ranges make it likely that two API servers choose the same address or port.
      'service-cluster-ip-range': '10.96.0.0/28',
      'service-node-port-range': '30000-30007',
      // Hollow kubelets have no port here, so there are no metrics to fetch.
      'built-in-metrics-api': false,
      tracing: world.chance(0.2),
    };
    return supervise(world, command(member, flags), apiserver, async (context, run) => {
      const server = await ApiServer.create(context.flags, { ...context, store: etcd.connect(run) });
      context.onStop(() => server.stop());
      const service = new KubeApiService({ ...context, pipeline: server.pipeline, peerAt });
      api.listeners.set(urlOf(member), { run, service });
      await server.load();
      await server.bootstrap();
    });
  });
  const replicas = <S extends FlagSpecs>(
    kind: MemberPlan['kind'],
    component: ComponentOptions<S>,
    own = {},
  ) =>
    membersOf(plan, kind).map((member) =>
      supervise(world, command(member, { kubeconfig, 'secure-port': 0, ...own }), component, (context, run) =>
        component.start(Object.assign(context, { dial: (url: string) => api.dial(run, url) })),
      ),
    );
  const schedulers = replicas('scheduler', scheduler);
  const managers = replicas('controller-manager', controllerManager, { 'orphaned-pod-quarantine': '5s' });
  const nodes = membersOf(plan, 'node').map((member) => {
    const flags = {
      kubeconfig,
      'client-ca-file': ca,
      'root-dir': join(folder, member.name),
      'shared-volumes-dir': join(folder, 'shared'),
      'node-capacity': `cpu=${NODE_CPUS},memory=4Gi,pods=110`,
      'manage-network': false,
      'hollow-pod-files': false,
      'hollow-progress': world.chance(0.4),
    };
    return new SimNode(world, api, command(member, flags, /^--(master|node-|cluster-d)/));
  });

  for (const server of apiservers) server.start();
  world.run.clock.setTimer(400, () => {
    for (const replica of [...schedulers, ...managers]) replica.start();
    for (const node of nodes) node.powerOn();
  });
  const user = world.spawn('user');
  const urls = membersOf(plan, 'apiserver').map(urlOf);
  /** The administrator's clients. Each prefers another API server. */
  const clients: KubeClient[] = [urls, urls.toReversed()].map((servers) =>
    createClient(
      { servers, userAgent: 'user' },
      { clock: user.clock, random: world.random, log: silentLogger, dial: (url) => api.dial(user, url) },
    ),
  );
  const processes: Process[] = [
    ...apiservers,
    ...schedulers,
    ...managers,
    ...nodes.map((node) => node.kubelet),
  ];
  return { clocks: clocksOfLab(plan), network, api, etcd, apiservers, nodes, processes, clients };
}

/**
 * Gives each process the identity of its certificate in a lab, so that RBAC and the Node authorizer apply.
 */
function peerAt(address: string): Peer {
  const [commonName = '', ...organizations] = address.startsWith('node-')
    ? [`system:node:${address}`, 'system:nodes']
    : address === 'user'
      ? ['admin', 'system:masters']
      : [`system:kube-${address.slice(0, -2)}`];
  return { address, certificate: { commonName, organizations, notAfterMs: Infinity } };
}
