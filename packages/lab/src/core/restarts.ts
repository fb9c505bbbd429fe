/**
 * Decides which members (nodes and components) of a lab have to restart. Like a controller's `plan.ts`, it
 * compares the desired state with the actual state, regardless of what caused the difference. Pure.
 * Invariants
 *   RESTART-1  a member restarts only if a setting that affects it has changed since it started
 */
import { isDeepStrictEqual } from 'node:util';
import { componentMounts } from './component-files.ts';
import { describeLab } from './description.ts';
import { memberCommand } from './member-command.ts';
import { type LabPlan, type MemberPlan, membersOf } from './plan.ts';
import { withoutCredentials } from './proxies.ts';
import { clocksOfLab } from './timings.ts';
import { SETTING_LIST } from './up-settings.ts';

type Values = Readonly<Record<string, unknown>>;

/**
 * The configuration that a member was started with. The supervisor records it for each process, and a
 * container has it in a label. Comparing command lines instead would cause needless restarts, because they
 * also change with the version of kubelab and with the lab's other members.
 */
export interface StartedWith {
  /** The fields of the plan that `up` can change and that are used to build command lines. */
  readonly settings: Values;
  /** Other values that the member reads only at startup, such as mounts. The keys appear in messages. */
  readonly inputs: Values;
}

export interface Restart {
  readonly member: MemberPlan;
  /** What differs, such as `--proxy-mode` or `mounts`. */
  readonly changes: readonly string[];
}

/** Returns the restarts needed to make the running members in `actual` match the lab's plan. */
export function planRestarts(plan: LabPlan, actual: ReadonlyMap<string, StartedWith>): Restart[] {
  return plan.members.flatMap((member) => {
    const has = actual.get(member.name);
    const changes = has === undefined ? [] : differences(plan, member, has);
    return changes.length === 0 ? [] : { member, changes };
  });
}

const PROGRAM = 'the binary';

const FIELDS = [
  // The registries may contain a password, so they are recorded as an input without it.
  ...SETTING_LIST.flatMap(({ name, onChange }) =>
    onChange === 'restarts' && name !== 'registries' ? name : [],
  ),
  'extraArgs',
  'componentMounts',
  'clusterCidr',
];

/** Returns the configuration that a member would get if it were started now. */
export function desiredState(plan: LabPlan, member: MemberPlan): StartedWith {
  const settings = Object.fromEntries(FIELDS.map((name) => [name, plan[name as keyof LabPlan]]));
  // The result is compared with copies that were stored as JSON, which has no `undefined`.
  return JSON.parse(JSON.stringify({ settings, inputs: inputsOf(plan, member) })) as StartedWith;
}

function inputsOf(plan: LabPlan, { kind, published, node = {} }: MemberPlan): Values {
  const { hasContainers, balancerForwardsNodePorts } = describeLab(plan);
  const address = { 'API address': [plan.listen, plan.certSans] };
  // A lab gets slower timings when it grows, and the nodes and the control plane have to agree on them.
  const timings = { timings: clocksOfLab(plan).nodeLease };
  // A proxy's password is left out, because others can read a container's labels.
  const registries = JSON.stringify(withoutCredentials(plan.registries ?? {}));
  const files = { mounts: componentMounts(plan, kind) };

  switch (kind) {
    case 'node': {
      const { mounts = [], ports = [] } = node;
      if (!hasContainers) return timings;
      return { ...timings, registries, mounts, ports: balancerForwardsNodePorts ? [] : ports };
    }
    case 'lb': {
      const nodes = balancerForwardsNodePorts ? membersOf(plan, 'node') : [];
      const forwards = nodes.flatMap(({ name, node }) => (node?.ports ?? []).map((port) => [name, port]));
      return { ...address, ports: [published, forwards] };
    }
    case 'apiserver':
      return { ...address, ...timings, ...files };
    case 'scheduler':
    case 'controller-manager':
      return { ...timings, ...files };
    case 'etcd':
    case 'addons':
      return files;
    case 'images':
      return { registries, ports: published };
    case 'dashboard':
      return { ports: membersOf(plan, 'lb')[0]?.published };
  }
}

/** Returns the names of a member's changed flags and inputs. */
function differences(plan: LabPlan, member: MemberPlan, has: StartedWith): string[] {
  const wants = desiredState(plan, member);
  const differing = (actual: Values, desired: Values) =>
    Object.keys({ ...actual, ...desired }).filter((name) => !isDeepStrictEqual(actual[name], desired[name]));
  const inputs = differing(has.inputs, wants.inputs);
  const settings = differing(has.settings, wants.settings);
  if (settings.length === 0) return inputs;

  // Build the command line with the old and the new values, to see whether the change affects this member.
  const wordsWith = (values: object) =>
    new Set(memberCommand({ ...plan, ...values }, member, { config: '', data: '' }));
  const actual = wordsWith(Object.fromEntries(settings.map((name) => [name, has.settings[name]])));
  const words = [...wordsWith({}).symmetricDifference(actual)];
  const flags = words.map((word) => /^--[^=]+/.exec(word)?.[0] ?? PROGRAM);
  return [...inputs, ...(flags.includes(PROGRAM) ? [PROGRAM] : new Set(flags))];
}
