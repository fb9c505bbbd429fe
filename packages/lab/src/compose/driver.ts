import { dirname } from 'node:path';
import type { MemberPlan } from '../core/plan.ts';
import { COMPOSE_PUBLISHER } from '../core/publishing.ts';
import { containerName } from '../drivers/docker/containers.ts';
import { DockerDriver } from '../drivers/docker/driver.ts';
import { docker } from '../drivers/docker/engine.ts';
import { KEPT_FOLDERS, keptVolumeName } from '../drivers/docker/kept-folders.ts';
import { COMPOSE_LABELS } from '../drivers/docker/objects.ts';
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

  override async start(lab: DriverLab, members: readonly MemberPlan[]): Promise<void> {
    await super.start(lab, members);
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

/** Compose labs from before 0.7.0 have no publisher. */
async function switchPublisher(verb: 'start' | 'stop', { plan }: DriverLab): Promise<void> {
  const labels = [
    `${COMPOSE_LABELS.project}=${plan.compose?.project}`,
    `${COMPOSE_LABELS.service}=${COMPOSE_PUBLISHER}`,
  ];
  const found = await docker('ps', '--all', '--quiet', ...labels.map((label) => `--filter=label=${label}`));
  const ids = found.split('\n').filter(Boolean);
  if (ids.length > 0) await docker(verb, ...ids);
}
