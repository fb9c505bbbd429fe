import type { LabPlan } from '../core/plan.ts';
import { jsonManifests } from './json-manifests.ts';
import { kindExtras } from './kind-extras.ts';
import { madeFolders } from './made-folders.ts';
import type { Migration } from './migration.ts';
import { missingPorts } from './missing-ports.ts';
import { purposeAndRuntime } from './purpose-and-runtime.ts';
import { removedSettings } from './removed-settings.ts';
import { stopMarks } from './stop-marks.ts';

/** `lab.json` records how many of these steps a lab has had, so only ever append to the list. */
export const MIGRATIONS: readonly Migration[] = [
  kindExtras,
  missingPorts,
  purposeAndRuntime,
  madeFolders,
  jsonManifests,
  removedSettings,
  stopMarks,
];

/** Applies the pure steps after the first `applied` ones to a stored plan. */
export function migratePlan(stored: LabPlan, applied = 0): LabPlan {
  return MIGRATIONS.slice(applied).reduce((plan, { onRead }) => onRead?.(plan) ?? plan, stored);
}
