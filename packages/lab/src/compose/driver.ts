import { dirname } from 'node:path';
import { UsageError } from '@kubelab/component-base';
import { composeCommand } from '../core/compose-command.ts';
import type { MemberPlan } from '../core/plan.ts';
import { containerName } from '../drivers/docker/containers.ts';
import { DockerDriver } from '../drivers/docker/driver.ts';
import { docker } from '../drivers/docker/engine.ts';
import { KEPT_FOLDERS, keptVolumeName } from '../drivers/docker/kept-folders.ts';
import { COMPOSE_LABELS, publisherContainers } from '../drivers/docker/objects.ts';
import type { DriverLab } from '../drivers/driver.ts';
import { changeEnvFile, withProfiles } from './env-file.ts';

/**
 * The driver for labs that run under Docker Compose. It only operates on existing containers, and leaves
 * creating containers, networks and volumes to Compose.
 */
export class ComposeDriver extends DockerDriver {
  override prepare(): Promise<void> {
    return Promise.resolve();
  }

  protected override async startContainers(lab: DriverLab, members: readonly MemberPlan[]): Promise<void> {
    const states = await this.status(lab);
    const missing = members.find(({ name }) => !states.has(name));
    if (missing !== undefined)
      throw new UsageError(
        `${missing.name} has no container`,
        `run "${composeCommand(lab.plan.compose)} up -d" to create it`,
      );
    const verbs: Readonly<Record<string, string>> = { down: 'start', paused: 'unpause' };
    await Promise.all(
      members.map(async (member) => {
        const verb = verbs[states.get(member.name)?.state ?? ''];
        if (verb !== undefined) await docker(verb, containerName(lab.plan, member));
      }),
    );
    await switchPublisher('start', lab);
  }

  /** Removes an extra node with its data. Its certificates stay, because `init` prepares all nodes. */
  override async discard(lab: DriverLab, member: MemberPlan): Promise<void> {
    const { plan, folder } = lab;
    await changeEnvFile(dirname(folder.path), (text) =>
      withProfiles(text, (profiles) => profiles.filter((name) => name !== member.name)),
    );
    if ((await this.status(lab)).has(member.name)) await docker('rm', '--force', containerName(plan, member));

    const data = `${plan.compose?.project}_${member.name}`;
    await docker('volume', 'rm', '--force', data, ...KEPT_FOLDERS.map((each) => keptVolumeName(data, each)));
  }

  override async stopAll(lab: DriverLab): Promise<void> {
    await switchPublisher('stop', lab);
    await super.stopAll(lab);
  }
}

async function switchPublisher(verb: 'start' | 'stop', { plan }: DriverLab): Promise<void> {
  const filter = ['--filter', `label=${COMPOSE_LABELS.project}=${plan.compose?.project}`];
  const ids = await publisherContainers(filter, '--all');
  if (ids.length > 0) await docker(verb, ...ids);
}
