import { errorMessage, UsageError } from '@kubelab/component-base';
import { migrateFiles, type OpenLab, openLab, readMigrated } from '@kubelab/lab';
import { describeLab, hasIngressOff, runsInPods } from '@kubelab/lab/plan';
import { DATA_VERSION, FIRST_READY, labSite, resetLab, takeTurn, type UndoOptions } from '@kubelab/lab/saves';
import { adminClient } from '../cluster/clients.ts';
import { startIfInterrupted } from '../cluster/finisher.ts';
import { holdLab } from '../cluster/hold-lab.ts';
import { isInstalledKey, withInstalledObjects } from '../cluster/installed-objects.ts';
import type { Reporter } from '../reporter.ts';
import { WAITING } from './saves.ts';

export const RESET_MS = 180_000;

export interface ResetOptions {
  readonly save: string;
  /** If true, the reset recreates even the pods that have not changed. */
  readonly restartsPods?: boolean;
  readonly waitMs?: number;
  /** If set, the current state is saved first so that the reset can be undone. */
  readonly undo?: UndoOptions | undefined;
  /** Called when the reset begins to change the lab. */
  readonly onStart?: () => void;
  /** Called with a message for each repair that the reset performs, such as restarting components. */
  readonly onRepair?: (line: string) => void;
}

/** Restores a save, after any other save or reset of the lab has finished. */
export async function resetToSave(name: string, options: ResetOptions, { warn }: Reporter) {
  const { restartsPods = false, waitMs = RESET_MS, undo, onRepair = () => undefined } = options;
  if (options.save === '')
    throw new UsageError(
      'the save name is empty',
      `to return to the initial state, run "kubelab reset ${FIRST_READY}"`,
    );
  await using held = await holdLab(await openLab(name), 'resetting', warn);
  const opened = held.lab;
  const { saves } = labSite(opened);
  await using _turn = await takeTurn(saves.path, () => warn(WAITING));
  const save = await saves.read(options.save);
  // A reset starts a stopped lab, so it migrates it as `start` does.
  await readMigrated(opened.folder);
  // Open the lab again, because the migration may have changed the plan.
  const lab = await openLab(name);
  await migrateFiles(lab);
  options.onStart?.();

  const outcome = await resetLab(lab, save, {
    restartsPods,
    waitMs,
    undo,
    tell: onRepair,
    completion: { needs: isInstalledKey, complete: (saved, live) => withInstalledObjects(lab, saved, live) },
    onHold: (members) => startIfInterrupted(lab.folder, members),
  });
  const why =
    save.version < DATA_VERSION
      ? 'the save is from an earlier version that may not have recorded them'
      : 'they were there before any pod could write to the folder';
  if (outcome.left.length > 0)
    warn(`Files in ${outcome.left.join(', ')} were left as they are, because ${why}.`);
  await reapplySettings(lab).catch((cause: unknown) => {
    const problem = "the save was restored, but the lab's settings could not be applied to its add-ons";
    throw new Error(`${problem}: ${errorMessage(cause)}. Run the reset again`, { cause });
  });
  return outcome;
}

/**
 * A reset keeps the lab's settings, but the save may be from before an add-on was turned off or reconfigured.
 */
async function reapplySettings(lab: OpenLab): Promise<void> {
  const { plan } = lab;
  const hasProxyOptions = runsInPods(plan, 'kube-proxy') && plan.proxyMode !== undefined;
  const hasMinikubeAddons = describeLab(plan).isMinikubeProfile && plan.addons !== undefined;
  if (!hasIngressOff(plan) && !hasProxyOptions && !hasMinikubeAddons) return;

  using client = await adminClient(lab);
  if (hasIngressOff(plan))
    await (await import('../addons/turn-off.ts')).removeAddonObjects(client, plan.addons ?? {});
  if (hasMinikubeAddons) await (await import('../addons/minikube.ts')).syncMinikubeAddons(client, plan);
  if (hasProxyOptions) await (await import('../addons/install.ts')).updateProxy(client, plan);
}
