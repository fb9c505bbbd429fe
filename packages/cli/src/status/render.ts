import { styleText } from 'node:util';
import { isPodReady, type Pod } from '@kubelab/api';
import { summarizePod } from '@kubelab/api/pod-status';
import { describeGracePeriod, type LongerGracePeriod } from '@kubelab/api/grace-period';
import { listNames } from '@kubelab/lab/plan';
import { counted } from '../core/text.ts';
import { forCompose } from '../terminal.ts';
import type { LabView, MemberReport, NodeReport } from './gather.ts';

/** The colours for each kind of status. The plain palette returns text unchanged. */
type Palette = typeof PLAIN;

const plain = (text: string) => text;
export const PLAIN = { good: plain, bad: plain, busy: plain, faint: plain, strong: plain };
// The caller has already decided that the output takes colours.
const styled = (style: Parameters<typeof styleText>[0]) => (text: string) =>
  styleText(style, text, { validateStream: false });
export const COLOUR: Palette = {
  good: styled('green'),
  bad: styled('red'),
  busy: styled('yellow'),
  faint: styled('dim'),
  strong: styled('bold'),
};

/** If the lab has more nodes than this, nodes in the same state share a line. */
const SINGLE_NODES_MAX = 20;
const GRACE_PERIODS_MAX = 3;

/** Renders the lab's status as text: members with their role, term and index, and nodes with their pods. */
export function renderView(view: LabView, palette: Palette): string {
  const { status, nodes, apiError } = view;
  const lines = [palette.strong(`Lab ${status.name} (${status.driver})`), ''];
  const width = Math.max(...status.members.map(({ name }) => name.length)) + 2;
  const nodeMembers = status.members.filter(({ kind }) => kind === 'node');
  const isLarge = nodeMembers.length > SINGLE_NODES_MAX;
  for (const member of status.members.filter(({ kind }) => !isLarge || kind !== 'node'))
    lines.push(`  ${member.name.padEnd(width)}${memberText(member, palette)}`);
  for (const [text, alike] of Map.groupBy(isLarge ? nodeMembers : [], (node) => memberText(node, palette)))
    lines.push(`  ${counted(alike.length, 'node').padEnd(width)}${text}  ${palette.faint(namesText(alike))}`);
  lines.push('');
  if (apiError !== undefined) lines.push(palette.bad(`  The API is not responding: ${apiError}`));
  if (isLarge)
    for (const [state, alike] of Map.groupBy(nodes, (node) => node.status))
      lines.push(summaryLine(state, alike, palette));
  else for (const node of nodes) lines.push(...nodeLines(node, palette));
  for (const problem of status.problems ?? []) lines.push(palette.bad(`  ${forCompose(problem)}`));
  for (const line of gracePeriodLines(status.longerGracePeriods)) lines.push(palette.busy(`  ${line}`));
  const { watchLines = [] } = view;
  if (watchLines.length > 0) lines.push('', ...watchLines.map((line) => palette.bad(`  ${line}`)));
  return `${lines.join('\n')}\n`;
}

/** Describes the first few periods: the one for all nodes, and then the longest. */
function gracePeriodLines(periods: readonly LongerGracePeriod[] = []): string[] {
  const lines = periods.slice(0, GRACE_PERIODS_MAX).map(describeGracePeriod);
  return periods.length > lines.length ? [...lines, 'More nodes have a longer grace period'] : lines;
}

function memberText(member: MemberReport, palette: Palette): string {
  if (member.crashLoop !== undefined) {
    const { process, restarts, lastError } = member.crashLoop;
    const count = restarts === undefined ? undefined : counted(restarts, 'restart');
    const details = [process, count, `last error: ${lastError}`].filter(Boolean).join(', ');
    return `${palette.bad('crash-looping')}  ${details}`;
  }

  const isCut = member.isCut === true && member.state === 'running';
  const state = (isCut ? 'cut off' : member.state).padEnd(12);
  const colour =
    member.state === 'down'
      ? palette.bad
      : member.state === 'running' && !isCut
        ? palette.good
        : palette.busy;
  const role = (member.role ?? '').padEnd(10);
  const progress = [
    ...(member.term === undefined ? [] : [`term ${member.term}  index ${member.index}`]),
    ...(member.program === undefined ? [] : [member.program]),
  ].join('  ');
  return `${colour(state)}${member.role === 'leader' ? palette.strong(role) : role}${palette.faint(progress)}`.trimEnd();
}

function summaryLine(status: string, nodes: readonly NodeReport[], palette: Palette): string {
  const colour = status === 'Ready' ? palette.good : palette.bad;
  const pods = nodes.flatMap((node) => node.pods);
  const ready = pods.filter((pod) => isPodReady(pod) && pod.metadata.deletionTimestamp === undefined);
  const counts = `${pods.length} pods, ${ready.length} of them ready`;
  return `  ${palette.strong(counted(nodes.length, 'node'))}  ${colour(status)}  ${counts}  ${palette.faint(namesText(nodes))}`;
}

function namesText(nodes: readonly { readonly name: string }[]): string {
  return listNames(
    nodes.map(({ name }) => name).toSorted(new Intl.Collator('en', { numeric: true }).compare),
  );
}

function nodeLines(node: NodeReport, palette: Palette): string[] {
  const colour = node.status === 'Ready' ? palette.good : palette.bad;
  const note = node.note === undefined ? '' : `  ${palette.faint(`(${node.note})`)}`;
  const pods = node.pods.toSorted((a, b) => podKey(a).localeCompare(podKey(b)));
  return [
    `  ${palette.strong(node.name)}  ${colour(node.status)}  ${pods.length} pods${note}`,
    ...pods.map((pod) => `    ${podText(pod, palette)}`),
  ];
}

function podText(pod: Pod, palette: Palette): string {
  const isTerminating = pod.metadata.deletionTimestamp !== undefined;
  const mark = isTerminating ? palette.faint('◌') : isPodReady(pod) ? palette.good('●') : palette.busy('○');
  return `${mark} ${podKey(pod)}  ${palette.faint(summarizePod(pod).reason)}`;
}

function podKey({ metadata }: Pod): string {
  return `${metadata.namespace}/${metadata.name}`;
}
