/** Describes the requested changes to an existing lab. The result is only used for messages. Pure. */
import {
  isChangeable,
  type LabPlan,
  listNames,
  type MemberPlan,
  membersOf,
  SETTING_LIST,
} from '@kubelab/lab/plan';

/**
 * Returns the lines to print. `starting` lists the members that the user had stopped and that will now start.
 * Labels and taints are left out, because they are reported when they are applied.
 */
export function describeChanges(before: LabPlan, plan: LabPlan, starting: readonly MemberPlan[]): string[] {
  const earlier = new Map(before.members.map((member) => [member.name, member]));
  const differ = (a: unknown, b: unknown) => JSON.stringify(a ?? []) !== JSON.stringify(b ?? []);
  const line = (verb: string, members: readonly MemberPlan[]) =>
    members.length === 0 ? [] : [`${verb} ${listNames(members.map(({ name }) => name))}`];

  const valueOf = (source: LabPlan, name: string): unknown =>
    new Map(Object.entries(source.extraArgs ?? {})).get(name.replace(/-args$/, '')) ??
    source[name as keyof LabPlan];
  const settings = SETTING_LIST.filter(
    (setting) => isChangeable(setting) && differ(valueOf(before, setting.name), valueOf(plan, setting.name)),
  ).map(({ flag, key, name }) => (flag === undefined ? (key ?? name) : `--${flag}`));

  const existing = membersOf(plan, 'node').filter(({ name }) => earlier.has(name));
  const ofNodes = (['mounts', 'ports'] as const).flatMap((key) =>
    line(
      `Changing the ${key} of`,
      existing.filter(({ name, node }) => differ(earlier.get(name)?.node?.[key], node?.[key])),
    ),
  );

  return [
    ...(settings.length === 0 ? [] : [`Changing ${settings.join(', ')}`]),
    ...ofNodes,
    ...line(
      'Adding',
      plan.members.filter(({ name }) => !earlier.has(name)),
    ),
    ...line('Starting', starting.length < before.members.length ? starting : []).map(
      (text) => `${text}, which you had stopped`,
    ),
  ];
}
