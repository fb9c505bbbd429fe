import assert from 'node:assert/strict';
import { test } from 'node:test';
import { membersOf } from '../../core/plan.ts';
import { type Allocator, planLab } from '../../core/planning.ts';
import { routeNode } from './host-routes.ts';
import { routeCommands } from './network.ts';

let port = 20_000;
const next = () => port++;
const allocate: Allocator = {
  port: next,
  apiPort: next,
  pagePort: next,
  webPorts: () => ({ web: next(), webTls: next() }),
  subnet: () => 7,
};
const size = { nodes: 1, etcd: 1, apiservers: 1, nodeCpu: '4', nodeMemory: '4Gi' };
const plan = planLab({ name: 'lab', driver: 'netns', timings: 'lab', ...size }, allocate);

test('the host reaches pods and Services through a node, never through its default route', () => {
  const routes = routeCommands(plan, membersOf(plan, 'node')[0], 'replace').map((words) => words.join(' '));
  assert.deepEqual(
    routes.map((route) => /replace (\S+) via 10\.89\.7\.101 dev kubelab7 /.exec(route)?.[1]),
    [plan.clusterCidr, plan.serviceCidr],
  );
});

test('host routes keep their gateway node while it is up, and fail over to another node when it goes down', () => {
  const nodes = membersOf(
    planLab({ name: 'lab', driver: 'netns', timings: 'lab', ...size, nodes: 3 }, allocate),
    'node',
  );
  const choose = (via: string, ...down: readonly string[]) =>
    routeNode(nodes, via, ({ name }) => !down.includes(name))?.name;
  assert.equal(choose(''), 'node-1');
  assert.equal(choose('node-1', 'node-1'), 'node-2');
  assert.equal(choose('node-2'), 'node-2');
  assert.equal(choose('node-2', 'node-1', 'node-2', 'node-3'), undefined);
});
