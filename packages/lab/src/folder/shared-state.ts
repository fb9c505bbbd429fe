/**
 * The part of a container lab's state that its control service needs. It is kept in the images folder,
 * because the image server's container mounts that folder. It must not see the lab's own, which has the CA's
 * keys.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readJsonFile, replaceFile } from '@kubelab/component-base/durable-files';
import type { LabPlan } from '../core/plan.ts';

const PLAN_FILE = 'plan.json';
/** This is a separate file, so that the control service cannot undo a command's change of the plan. */
const DOWN_FILE = 'down.json';

export function readSharedPlan(images: string): Promise<LabPlan | undefined> {
  return readJsonFile<LabPlan>(join(images, PLAN_FILE));
}

/** Leaves the registries out, because they may contain a password, and backups include the images folder. */
export function sharePlan(images: string, plan: LabPlan): Promise<void> {
  return share(images, PLAN_FILE, { ...plan, registries: undefined });
}

/** Returns the members that a command or the dashboard has stopped. */
export function readSharedDown(images: string): Promise<readonly string[] | undefined> {
  return readJsonFile<string[]>(join(images, DOWN_FILE));
}

export function shareDown(images: string, down: readonly string[]): Promise<void> {
  return share(images, DOWN_FILE, down);
}

async function share(images: string, file: string, value: object): Promise<void> {
  await mkdir(images, { recursive: true, mode: 0o700 });
  await replaceFile(join(images, file), JSON.stringify(value));
}
