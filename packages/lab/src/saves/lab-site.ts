import { pathExists } from '@kubelab/component-base/path-exists';
import { describeLab, requireCapability } from '../core/description.ts';
import { describeMarksChange, marksOf, withMarks } from '../core/node-marks.ts';
import { MEMBER_KINDS, type MemberPlan, membersOf } from '../core/plan.ts';
import type { NodeSettings } from '../core/settings.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { recordedMarks, writeNodeFiles } from '../folder/node-files.ts';
import { completePki } from '../folder/pki.ts';
import { gatewayAccess } from '../folder/store-access.ts';
import { inTurns, setDown } from '../operate.ts';
import { cnisOf } from './node-cni.ts';
import { configurationsOf } from './node-configuration.ts';
import { SaveFolder } from './save-folder.ts';
import type { Revived, Site } from './site.ts';

/** Returns the lab's `Site`. Throws a usage error if the lab cannot be saved. */
export function labSite(
  lab: OpenLab,
  onHold?: (members: readonly MemberPlan[]) => Promise<Disposable | undefined>,
): Site {
  const { plan, driver } = lab;
  requireCapability(plan, 'canBeSaved');
  return {
    saves: new SaveFolder(lab.folder.images),
    access: () => gatewayAccess(lab),
    nodes: () => appliedSettings(lab),
    places: () => driver.volumePlaces(lab),
    configurations: () => configurationsOf(lab),
    cnis: () => cnisOf(lab),
    revive: (except = []) => revive(lab, except),
    async hold(kinds) {
      const members = plan.members.filter(({ kind }) => kinds.includes(kind));
      const guard = await onHold?.(members);
      const release = await driver.hold(lab, members);
      return () => release().finally(() => guard?.[Symbol.dispose]());
    },
  };
}

/**
 * Returns the nodes' settings with the labels and taints that they have got. After an interrupted `up`, the
 * plan has others.
 */
async function appliedSettings({ folder, plan }: OpenLab): Promise<Record<string, NodeSettings>> {
  const applied = new Map(Object.entries(await recordedMarks(folder.images)));
  const settingsOf = (member: MemberPlan) => {
    const marks = applied.get(member.name);
    const isApplied = marks === undefined || describeMarksChange(marks, marksOf(plan, member)) === '';
    return isApplied ? (member.node ?? {}) : withMarks(member.node, marks);
  };
  return Object.fromEntries(membersOf(plan, 'node').map((member) => [member.name, settingsOf(member)]));
}

async function revive(lab: OpenLab, except: readonly string[]): Promise<Revived[]> {
  const { plan, driver } = lab;
  const { managesMembers, hasSupervisor } = describeLab(plan);
  const states = await driver.status(lab);
  const stateOf = (name: string) => states.get(name)?.state ?? 'down';
  const members = MEMBER_KINDS.flatMap((kind) => membersOf(plan, kind)).filter(
    ({ name }) => !except.includes(name),
  );
  const paused = members.filter(({ name }) => stateOf(name) === 'paused');
  const down = members.filter(({ name }) => stateOf(name) === 'down' || stateOf(name) === 'restarting');
  const cut = members.filter(
    ({ name }) => states.get(name)?.isCut === true || pathExists(lab.folder.cutFile(name)),
  );
  const reconnect = () => inTurns(cut, (member) => driver.reconnect(lab, member));
  await inTurns(paused, (member) => driver.resume(lab, member));
  if (lab.state.down.length > 0) await setDown(lab, (names) => names.filter((name) => except.includes(name)));
  if (down.length > 0) await driver.clearLeftovers(lab);
  // Prepare certificates, files and networks again, because a node may be new or the machine may have been
  // restarted.
  if (managesMembers && down.some(({ kind }) => kind === 'node')) {
    await completePki(lab);
    await writeNodeFiles(lab);
    await driver.prepare(lab, () => undefined);
  }
  // Members that run as processes are reconnected before `driver.start`, because the reconnect signal would
  // kill a process that is still starting. Containers are reconnected after it, because they must be running.
  if (hasSupervisor) await reconnect();
  if (down.length > 0) await driver.start(lab, down);
  if (!hasSupervisor) await reconnect();
  return [...new Set([...down, ...paused, ...cut])].map((member) => ({
    name: member.name,
    wasDown: down.includes(member),
  }));
}
