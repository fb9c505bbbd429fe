import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { LabIpFamily } from '../core/settings.ts';
import { composeCommand } from '../core/compose-command.ts';
import { memberCommand } from '../core/member-command.ts';
import { apiAddress, findMember } from '../core/plan.ts';
import { CONTAINER_PATHS } from '../drivers/docker/containers.ts';
import { COMPOSE_LABELS } from '../drivers/docker/objects.ts';
import { LabFolder } from '../folder/folder.ts';
import { onlyPrograms } from '../testing/programs.ts';
import { composePlan } from './plan.ts';
import { planOfContainers, portMappingsOf, type ServiceContainer, storedPlan } from './stored-plan.ts';

interface Made {
  readonly family?: LabIpFamily;
  readonly isRunning?: boolean;
  readonly extraNodes?: readonly string[];
  readonly day?: number;
}

/** Returns the containers of a Compose project whose host ports are all 1000 above the defaults. */
function project(
  name: string,
  { family, isRunning = true, day = 10, extraNodes }: Made = {},
): ServiceContainer[] {
  const plan = composePlan(undefined, family, extraNodes);
  return plan.members.map((member) => ({
    Id: member.name,
    Name: `/${name}-${member.name}-1`,
    Created: `2025-01-${day}T00:00:00Z`,
    State: { Running: isRunning },
    Config: {
      Labels: { [COMPOSE_LABELS.project]: name, [COMPOSE_LABELS.service]: member.name },
      Cmd: memberCommand(plan, member, CONTAINER_PATHS),
    },
    HostConfig: {
      NetworkMode: `${name}_default`,
      PortBindings: Object.fromEntries(
        Object.entries(member.published).map(([port, host]) => [
          `${member.ports[port]}/tcp`,
          [{ HostPort: String(host + 1000) }],
        ]),
      ),
    },
  }));
}

test("a lab plan built from a Compose project has the project's container names and published ports", () => {
  const plan = planOfContainers(project('shop'));
  assert.ok(plan);
  assert.equal(plan.compose?.containers['node-2'], 'shop-node-2-1');
  assert.equal(plan.compose.network, 'shop_default');
  assert.equal(apiAddress(plan), '127.0.0.1:7443');
  assert.deepEqual(findMember(plan, 'dashboard-1')?.published, { http: 7480 });
});

test('the plan is stored, and read from the engine again only if the project has other containers', async (t) => {
  const folder = onlyPrograms(t, { docker: 'cat containers' });
  const open = (containers: ServiceContainer[], answers = containers) => {
    writeFileSync(join(folder, 'containers'), answers.map((each) => JSON.stringify(each)).join('\n'));
    return storedPlan(
      folder,
      containers.map(({ Id, Name }) => ({ id: Id, name: Name, projectFolder: '' })),
    );
  };

  assert.equal(apiAddress((await open(project('shop'))) ?? assert.fail()), '127.0.0.1:7443');
  assert.equal((await open(project('shop'), []))?.compose?.project, 'shop');
  assert.ok(findMember((await open(project('shop', { extraNodes: ['node-4'] }))) ?? assert.fail(), 'node-4'));
  assert.equal(await open([]), undefined);

  // The engine already lists node-5, but cannot inspect it yet.
  const grown = project('shop', { extraNodes: ['node-5'] });
  await open(grown, project('shop'));
  assert.ok(findMember((await open(grown)) ?? assert.fail(), 'node-5'));
});

test('the plan has only the extra nodes that have a container', () => {
  const nodes = (extraNodes: string[]) =>
    planOfContainers(project('shop', { extraNodes }))?.members.flatMap(({ kind, name }) =>
      kind === 'node' ? name : [],
    );
  assert.deepEqual(nodes([]), ['node-1', 'node-2', 'node-3']);
  assert.deepEqual(nodes(['node-5']), ['node-1', 'node-2', 'node-3', 'node-5']);
});

test('the ports of a stopped container stay reserved', () => {
  const stopped = project('shop', { isRunning: false }).filter(({ Name }) => Name.includes('dashboard'));
  assert.deepEqual(portMappingsOf(stopped), [{ hostPort: 7480, containerPort: 6480 }]);
});

test('the plan uses the IP family of the Compose project', () => {
  for (const family of ['ipv4', 'dual', 'ipv6'] as const)
    assert.equal(planOfContainers(project('shop', { family }))?.ipFamily ?? 'ipv4', family);
});

test('hints name the files that the lab was last started with', () => {
  const command = (files: string) => {
    const containers = project('shop');
    const [first] = containers;
    assert.ok(first);
    const Labels = {
      ...first.Config.Labels,
      [COMPOSE_LABELS.service]: 'init',
      [COMPOSE_LABELS.files]: files,
    };
    return composeCommand(
      planOfContainers([...containers, { ...first, Config: { Labels, Cmd: [] } }])?.compose,
    );
  };
  assert.equal(command('/a/docker-compose.yml'), 'docker compose -p shop');
  assert.equal(
    command('/a, b/docker-compose.yml,/a, b/docker-compose.ipv6.yml'),
    "docker compose -p shop -f '/a, b/docker-compose.yml' -f '/a, b/docker-compose.ipv6.yml'",
  );
});

test('of several Compose projects, a running one is chosen, or else the newest', () => {
  const chosen = (...projects: ServiceContainer[][]) => planOfContainers(projects.flat())?.compose?.project;
  const stopped = project('new', { isRunning: false, day: 20 });
  assert.equal(chosen(stopped, project('old')), 'old');
  assert.equal(chosen(project('old', { isRunning: false }), stopped), 'new');
  assert.equal(chosen(), undefined);
});

test("refuses to create a lab in the Compose lab's folder, so that kubelab can never delete that folder", async (t) => {
  const clone = mkdtempSync(join(tmpdir(), 'kubelab-clone-'));
  t.after(() => rmSync(clone, { recursive: true }));
  mkdirSync(join(clone, 'lab'));
  for (const file of ['docker-compose.yml', 'lab/kubeconfig']) writeFileSync(join(clone, file), '');
  const state = { version: 1, plan: composePlan(), down: [] } as const;
  await assert.rejects(new LabFolder('lab', clone).create(state), /is the folder of the Compose lab/);
});
